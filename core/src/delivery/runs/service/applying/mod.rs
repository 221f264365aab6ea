//! The apply of an approved plan, from its first change to its end.

mod helm_applies;
pub mod releases;
pub mod touched;

use std::time::Duration;

use serde_json::json;

use crate::Deps;
use crate::delivery::runs::service::ending::{self, Ending};
use crate::delivery::runs::service::records::doubts::record_changed_inputs;
use crate::delivery::runs::service::records::leases::{self, lock_both};
use crate::delivery::runs::service::records::{self, external};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{RunError, RunStatus, rules};
use crate::formats::protocol::{ApplyBegun, ApplyDone};
use crate::platform::access::Actor;
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::audit::{self, Action};
use crate::platform::db::Tx;
use crate::platform::tasks::{self, FinishedOutcome};
use crate::targets::workspaces::{Workspace, WorkspaceKind};

/// Marks the apply as begun: from here on it is never repeated. The caller has asked the decision again.
pub(crate) async fn begin(
    tx: &Tx<'_>,
    deps: &Deps,
    caller: &ExecutorCaller,
    run: &StoredRun,
    workspace: &Workspace,
    begun: &ApplyBegun,
) -> Result<(), RunError> {
    if workspace.kind == WorkspaceKind::Helm {
        releases::claim(tx, deps, &run.run).await?;
    }
    // An executor that is to be stopped must not begin: the sweep would end it in the middle.
    if attempts::is_to_stop(tx, caller.executor_id).await?
        || !store::plans::begin_apply(tx, caller.run_id).await?
    {
        return Err(RunError::LeaseLost);
    }
    external::apply_begun(tx, run).await?;
    // Last, so that a lease that was lost meanwhile undoes all of it.
    tasks::service::lock_held(tx, caller.lease).await?;
    let details = json!({"plan_sha256": begun.plan_sha256, "executor_id": caller.executor_id});
    Ok(audit::service::record(tx, &records::entry(&run.run, Actor::System, Action::RunApplyBegin, details))
        .await?)
}

/// The apply is over and all of its state writes are committed.
#[plumbline_macros::boxed]
pub async fn apply_done(deps: &Deps, caller: &ExecutorCaller, done: &ApplyDone) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (run, workspace) = lock_both(&tx, caller).await?;
    if run.apply_begun_at.is_none() {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Applied });
    }
    store::steps::close_phase(&tx, caller.run_id, leases::step_phase(caller.phase)).await?;
    if workspace.is_some_and(|workspace| workspace.kind == WorkspaceKind::Helm) {
        helm_applies::record(&tx, &run.run, done.summary.as_ref()).await?;
    }
    record_changed_inputs(&tx, deps, &run.run).await?;
    // An apply that is over is not refused for what it tells about itself.
    let summary = done.summary.clone().map(helm_applies::without_objects).filter(rules::fits_a_row);
    tasks::service::finish(&tx, caller.lease, FinishedOutcome::Done, None, summary.as_ref()).await?;
    let ending = Ending {
        to: RunStatus::Applied,
        reason: None,
        error: None,
        actor: Actor::System,
        action: Action::RunEnd,
    };
    ending::end(&tx, deps.ids, &run, &ending).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}
