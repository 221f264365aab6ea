//! The real `outbound` function as a dispatch target.

use async_trait::async_trait;
use plumbline_core::Deps;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_worker::Outbound;
use serde_json::Value;

/// The real `outbound` function, with its own dependencies.
pub struct OutboundFunction(pub Deps);

#[async_trait]
impl Outbound for OutboundFunction {
    async fn handle(&self, _worker: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        Box::pin(plumbline_outbound::handle(&self.0, task)).await
    }
}
