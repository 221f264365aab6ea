//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::tasks::{Delivery, open_outgoing};
use crate::Deps;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};

/// The message of a task, and where it goes now. `Ok(Err(_))` says in a sentence why it goes nowhere: what the unit had set
/// up is gone, or cannot be used.
pub async fn open(deps: &Deps, task: &ClaimedTask) -> Result<Result<Delivery, String>, FailedAttempt> {
    Ok(open_outgoing(deps, task).await?.map(|outgoing| outgoing.delivery))
}
