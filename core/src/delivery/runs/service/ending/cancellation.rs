//! Cancels runs.

use std::time::Duration;

use serde_json::json;

use super::Ending;
use crate::Deps;
use crate::delivery::runs::service::ending;
use crate::delivery::runs::service::records::access::{self, operation_for};
use crate::delivery::runs::service::records::{self, check_words, leases, reading};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus, rules};
use crate::formats::ids::RunId;
use crate::platform::access::{Actor, Ctx};
use crate::platform::audit::{self, Action};
use crate::platform::db::Tx;
use crate::platform::grants::{self, Operation};
use crate::platform::tasks::{self, FinishedOutcome, Lease, TaskError};
use crate::targets::workspaces;

/// Stops a run. Before its apply has begun it is over at once; a begun apply is asked to stop and ends as failed,
/// with the reason `cancelled`, when Terraform has put down what it holds.
#[plumbline_macros::boxed]
pub async fn cancel(deps: &Deps, ctx: &Ctx, id: RunId, reason: Option<&str>) -> Result<Run, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    cancel_by(&tx, deps, ctx, id, reason).await?;
    tx.commit().await?;
    // Given back before the next one is taken: a function has one connection.
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    reading::get(deps, ctx, id).await
}

/// [`cancel`] in the caller's transaction.
pub(crate) async fn cancel_by(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    reason: Option<&str>,
) -> Result<(), RunError> {
    check_words("reason", reason)?;
    let peek = access::get(tx, ctx, id, Operation::Plan).await?.run;
    grants::service::require::<RunError>(tx, ctx, peek.workspace_id, operation_for(peek.command)).await?;
    workspaces::service::lock(tx, ctx.scope, peek.workspace_id).await?;
    let run = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    check_cancellable(&run.run)?;
    cancel_in(tx, deps, &run, ctx.actor.clone(), EndReason::Cancelled, reason).await
}

/// Cancels a run of any unit for a caller that has authorized it. Returns `false` if the run has ended.
pub(crate) async fn cancel_unless_ended(
    tx: &Tx<'_>,
    deps: &Deps,
    actor: Actor,
    id: RunId,
    reason: &str,
) -> Result<bool, RunError> {
    leases::lock_subject(tx, id).await?;
    let run = store::find(tx, None, id).await?;
    let Some(run) = run.filter(|run| run.run.completed_at.is_none()) else { return Ok(false) };
    cancel_in(tx, deps, &run, actor, EndReason::Cancelled, Some(reason)).await?;
    Ok(true)
}

/// Stops a run that has not ended. The caller has locked workspace and run, in this order, and says what it read.
pub(crate) async fn cancel_in(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    actor: Actor,
    why: EndReason,
    sentence: Option<&str>,
) -> Result<(), RunError> {
    let id = run.run.id;
    store::request_cancel(tx, id, actor.user_id()).await?;
    let held = tasks::service::cancel_subject(tx, id.0).await?;
    if run.apply_begun_at.is_some() {
        let details = json!({"status": run.run.status, "asked_to_stop": true, "reason": sentence});
        let entry = records::entry(&run.run, actor, Action::RunCancel, details);
        audit::service::record(tx, &entry).await?;
        return Ok(());
    }
    finish_cancelled(tx, held).await?;
    let to = rules::cancelled_from(run.run.status);
    let ending = Ending { to, reason: Some(why), error: sentence, actor, action: Action::RunCancel };
    ending::end(tx, deps.ids, run, &ending).await
}

/// Finishes tasks that were cancelled while somebody held them. An executor learns of it at its next call, which is refused;
/// the sweep stops it in any case.
pub(crate) async fn finish_cancelled(tx: &Tx<'_>, held: Vec<Lease>) -> Result<(), RunError> {
    for lease in held {
        match tasks::service::finish(tx, lease, FinishedOutcome::Cancelled, None, None).await {
            Ok(()) | Err(TaskError::LeaseLost) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

pub(crate) fn check_cancellable(run: &Run) -> Result<(), RunError> {
    if run.completed_at.is_some() {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Cancelled });
    }
    Ok(())
}
