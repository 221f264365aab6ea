//! Runs that nobody asks for at the moment: a schedule or a fleet-wide drift check does.

use serde_json::json;

use super::{Asker, Origin, create_in};
use crate::Deps;
use crate::delivery::runs::origin::{Source, author};
use crate::delivery::runs::service::decision::windows;
use crate::delivery::runs::service::ending::cancellation;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, NewRun, RunError, RunStatus};
use crate::formats::ids::{BusinessUnitId, RunId, ScheduleId};
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::workspaces::Workspace;

/// What a schedule asks for.
pub struct Scheduled<'a> {
    /// The id that the run gets.
    pub run_id: RunId,
    /// The schedule.
    pub schedule_id: ScheduleId,
    /// What people call it.
    pub name: &'a str,
    /// What for.
    pub command: RunCommand,
}

/// Asks for a run as Plumbline itself, in the caller's transaction. The caller has locked the workspace, whose unit is in
/// use. Wake the worker after the commit.
pub async fn trigger(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    scheduled: &Scheduled<'_>,
) -> Result<(), RunError> {
    start(tx, deps, workspace, scheduled, false).await
}

/// [`trigger`] for a schedule that may approve its own runs.
pub(crate) async fn start(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    scheduled: &Scheduled<'_>,
    approves: bool,
) -> Result<(), RunError> {
    let skips_empty = approves || scheduled.command == RunCommand::Apply;
    let new = NewRun {
        message: Some(format!("schedule {}", scheduled.name)),
        auto_approve_if_no_changes: skips_empty,
        auto_approve_skip_apply: skips_empty,
        allow_destroy: scheduled.command == RunCommand::Destroy,
        ..NewRun::new(workspace.id, scheduled.command)
    };
    let asker = Asker {
        run_id: scheduled.run_id,
        actor: Actor::System,
        traceparent: None,
        details: json!({ "schedule": { "id": scheduled.schedule_id, "name": scheduled.name } }),
        authors: authors(tx, scheduled.schedule_id).await?,
    };
    let origin = Origin::new(Source::Schedule);
    let replaced = if approves { lock_replaced(tx, workspace).await? } else { None };
    create_in(tx, deps, workspace, asker, &new, &origin).await?;
    let Some(replaced) = replaced else { return Ok(()) };
    let why = format!("replaced by run {} of schedule {}", scheduled.run_id, scheduled.name);
    cancellation::cancel_in(tx, deps, &replaced, Actor::System, EndReason::Superseded, Some(&why)).await
}

/// A plan of the tracked branch that awaits approval, such as that of a push while the workspace was destroyed. It would keep
/// the schedule's run waiting. Under an approval rule it stays, because the schedule could not approve its own run either.
async fn lock_replaced(tx: &Tx<'_>, workspace: &Workspace) -> Result<Option<StoredRun>, DbError> {
    let Some(active) = workspace.active_run_id else { return Ok(None) };
    let is_waiting = |StoredRun { run, .. }: &StoredRun| {
        run.status == RunStatus::AwaitingApproval && matches!(run.source(), Source::Push | Source::Dependency)
    };
    let Some(run) = store::lock(tx, None, active).await?.filter(is_waiting) else { return Ok(None) };
    Ok(windows::rules_of(tx, &run.run, workspace).await?.0.is_empty().then_some(run))
}

/// Starts a background drift check as Plumbline itself. The caller has locked the workspace, whose unit is in use.
pub(crate) async fn trigger_drift_check(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
) -> Result<(), RunError> {
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: Actor::System,
        traceparent: None,
        details: json!({}),
        authors: Vec::new(),
    };
    let origin = Origin::new(Source::DriftScan);
    create_in(tx, deps, workspace, asker, &NewRun::new(workspace.id, RunCommand::Drift), &origin)
        .await
        .map(drop)
}

/// Whether a run has not ended. One that is gone has.
pub(crate) async fn is_under_way(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<bool, DbError> {
    let run = store::find(query, Some(unit), id).await?;
    Ok(run.is_some_and(|run| run.run.completed_at.is_none()))
}

/// An unknown creator is an unknown author. A schedule need not have been edited.
async fn authors(query: &impl Query, id: ScheduleId) -> Result<Vec<String>, DbError> {
    let [creator, editors @ ..] = store::insertion::schedule_editors(query, id).await?;
    Ok([creator].into_iter().chain(editors.into_iter().filter(Option::is_some)).map(author).collect())
}
