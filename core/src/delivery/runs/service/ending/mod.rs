//! How a run ends, and how the next one begins: always in one transaction, with the workspace's row locked first.

pub(crate) mod cancellation;
pub(crate) mod drift;
pub(crate) mod failures;
pub mod retention;
pub mod sweeps;

use serde_json::json;

use crate::Deps;
use crate::delivery::module_usage;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::{self, followers};
use crate::delivery::runs::store::{self, StoredRun, waiting};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus, StepPhase, remote};
use crate::formats::ids::{IdSource, RunId, WorkspaceId};
use crate::formats::protocol::StepStatus;
use crate::platform::access::{Actor, Scope};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{self, Action};
use crate::platform::db::Tx;
use crate::platform::tasks::{self, FinishedOutcome, TaskKind};
use crate::state_backend::resources;
use crate::targets::workspaces;

/// How a run is to end.
pub(crate) struct Ending<'a> {
    /// A terminal status; `planned` for a plan-only run goes another way.
    pub(crate) to: RunStatus,
    /// One word for programs.
    pub(crate) reason: Option<EndReason>,
    /// One sentence for people.
    pub(crate) error: Option<&'a str>,
    /// Who made it end.
    pub(crate) actor: Actor,
    /// What goes into the audit log.
    pub(crate) action: Action,
}

impl<'a> Ending<'a> {
    /// Plumbline fails the run.
    pub(crate) fn failed(reason: EndReason, error: &'a str) -> Self {
        let (actor, action) = (Actor::System, Action::RunEnd);
        Self { to: RunStatus::Failed, reason: Some(reason), error: Some(error), actor, action }
    }
}

/// Ends a run, frees its workspace and starts the next waiting run. The caller has locked workspace and run, in this
/// order, and says what it read.
#[plumbline_macros::boxed]
pub(crate) async fn end(
    tx: &Tx<'_>,
    ids: IdSource,
    run: &StoredRun,
    ending: &Ending<'_>,
) -> Result<(), RunError> {
    let id = run.run.id;
    if !store::end(tx, id, ending.to, ending.reason, ending.error).await? {
        return Err(RunError::IllegalMove { from: run.run.status, to: ending.to });
    }
    let (running, approval) = match ending.to {
        RunStatus::Applied => (StepStatus::Succeeded, StepStatus::Succeeded),
        // An interrupted step did run. Executors report it as failed too.
        RunStatus::Cancelled => (StepStatus::Failed, StepStatus::Skipped),
        _ => (StepStatus::Failed, StepStatus::Failed),
    };
    store::steps::close_steps(tx, id, running, approval).await?;
    release_workspace(tx, ids, run.run.workspace_id, id).await?;
    followers::tell_orderer(tx, &run.run).await?;
    let notifies = Box::pin(drift::ended(tx, ids, run, ending.to)).await?;
    if ending.to == RunStatus::Applied && run.is_whole() {
        module_usage::service::make_current(tx, &run.run).await?;
    } else if ending.to == RunStatus::Applied || run.apply_begun_at.is_some() {
        module_usage::service::record_partial_apply(tx, &run.run).await?;
    }
    // A failed or cancelled apply can have changed the state too. Without this task, the index waits for a sweep.
    if ending.to == RunStatus::Applied || run.apply_begun_at.is_some() {
        let (unit, workspace_id) = (run.run.business_unit_id, run.run.workspace_id);
        resources::tasks::enqueue(tx, ids, unit, workspace_id).await?;
    }
    followers::ended(tx, ids, run, ending.to).await?;
    // Most saved plans expire, and nobody was asked to approve them.
    if notifies
        && !matches!(run.run.source(), Source::StateCheck | Source::Rehearsal)
        && !remote::is_unconfirmed(&run.run)
    {
        let news = News::Ended { to: ending.to, reason: ending.reason, error: ending.error };
        notifications::service::announce(tx, ids, &run.run, news).await?;
    }
    let details = json!({
        "from": run.run.status, "to": ending.to, "reason": ending.reason, "error": ending.error,
    });
    audit::service::record(tx, &records::entry(&run.run, ending.actor.clone(), ending.action, details))
        .await?;
    Ok(())
}

/// Frees the workspace if this run holds it, and gives it to the next waiting run.
pub(crate) async fn release_workspace(
    tx: &Tx<'_>,
    ids: IdSource,
    workspace_id: WorkspaceId,
    run_id: RunId,
) -> Result<(), RunError> {
    let Some(workspace) = workspaces::service::lock(tx, Scope::All, workspace_id).await? else {
        return Ok(());
    };
    if workspace.active_run_id.is_some_and(|active| active != run_id) {
        return Ok(());
    }
    workspaces::service::set_active_run(tx, workspace_id, None).await?;
    if workspace.blocked.is_none() && workspace.locked.is_none() {
        start_next_waiting(tx, ids, workspace_id).await?;
    }
    Ok(())
}

/// Gives a free workspace to the run that has waited longest. The caller has locked the workspace and knows that it
/// is free. Returns the run that was started.
pub(crate) async fn start_next_waiting(
    tx: &Tx<'_>,
    ids: IdSource,
    workspace_id: WorkspaceId,
) -> Result<Option<RunId>, RunError> {
    let Some(next) = waiting::lock_next_waiting(tx, workspace_id).await? else { return Ok(None) };
    waiting::stop_waiting(tx, next.id).await?;
    workspaces::service::set_active_run(tx, workspace_id, Some(next.id)).await?;
    let task = records::task(TaskKind::RunPlan, next.unit, next.id, next.priority, next.traceparent);
    tasks::service::enqueue(tx, ids, &task).await?;
    Ok(Some(next.id))
}

/// A blocked workspace was released: the next waiting run may begin. Call it in the transaction that unblocked.
#[plumbline_macros::boxed]
pub async fn start_waiting(tx: &Tx<'_>, deps: &Deps, workspace_id: WorkspaceId) -> Result<(), RunError> {
    let workspace = workspaces::service::lock(tx, Scope::All, workspace_id).await?;
    if workspace.is_some_and(|workspace| workspace.takes_next_run()) {
        start_next_waiting(tx, deps.ids, workspace_id).await?;
    }
    Ok(())
}

/// Closes the steps and the task of a run that became `planned` without keeping a plan.
pub(crate) async fn close_without_plan(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &Run,
) -> Result<(), RunError> {
    store::steps::close_phase(tx, run.id, StepPhase::Plan).await?;
    tasks::service::finish(tx, caller.lease, FinishedOutcome::Done, None, None).await?;
    let details = json!({ "status": RunStatus::Planned, "commit": run.commit_sha });
    audit::service::record(tx, &records::entry(run, Actor::System, Action::RunPlanned, details)).await?;
    Ok(())
}
