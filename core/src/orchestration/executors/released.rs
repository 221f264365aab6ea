//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::ExecutorError;
use super::trade::redeem;
use crate::Deps;
use crate::formats::protocol::self_tests::Traded;
use crate::formats::protocol::{Assignment, TradeRequest};

/// Trades a ticket for its bundle. Who does not prove to be its task learns nothing of it. The same ticket with the same
/// nonce gives the same token again.
pub async fn trade(deps: &Deps, request: &TradeRequest) -> Result<Assignment, ExecutorError> {
    match redeem(deps, request, &[]).await? {
        Traded::Run(run) => Ok(Assignment::Run(Box::new(run.bundle))),
        Traded::Work(assignment) => Ok(assignment),
        // It requires a capability, and none was reported.
        Traded::SelfTest(_) => Err(ExecutorError::TicketVoid),
    }
}
