//! Authorizes use cases of one run, by role or by a grant on its workspace.

use crate::delivery::runs::RunError;
use crate::delivery::runs::store::{self, StoredRun};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Query;
use crate::platform::grants::{self, Operation};

/// The operation of starting, scheduling or cancelling a run of the command.
pub fn operation_for(command: RunCommand) -> Operation {
    if command.mutates() { Operation::Apply } else { Operation::Plan }
}

/// Reads a run if the caller may perform the operation on its workspace.
pub(crate) async fn get(
    query: &impl Query,
    ctx: &Ctx,
    id: RunId,
    operation: Operation,
) -> Result<StoredRun, RunError> {
    let Some(run) = store::find(query, ctx.scope.unit(), id).await? else {
        // No grant applies without a workspace, and a refusal takes precedence over "not found".
        ctx.require(operation.permission())?;
        return Err(RunError::NotFound("run"));
    };
    grants::service::require::<RunError>(query, ctx, run.run.workspace_id, operation).await?;
    Ok(run)
}

/// What triggering a run of the command takes, and cancelling one.
pub(crate) fn permission_for(command: RunCommand) -> Permission {
    operation_for(command).permission()
}
