//! Runs that nobody asks for at the moment: a schedule or a fleet-wide drift check does.

use serde_json::json;

use super::{Asker, Origin, create_in};
use crate::Deps;
use crate::delivery::runs::origin::{Source, author};
use crate::delivery::runs::{NewRun, RunError, RunOptions, store};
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
    let new = NewRun {
        workspace_id: workspace.id,
        command: scheduled.command,
        branch: None,
        message: Some(format!("schedule {}", scheduled.name)),
        variables: Vec::new(),
        auto_approve_if_no_changes: false,
        auto_approve_skip_apply: false,
        allow_destroy: scheduled.command == RunCommand::Destroy,
        break_glass: None,
        options: RunOptions::default(),
    };
    let asker = Asker {
        run_id: scheduled.run_id,
        actor: Actor::System,
        traceparent: None,
        details: json!({ "schedule": { "id": scheduled.schedule_id, "name": scheduled.name } }),
        authors: authors(tx, scheduled.schedule_id).await?,
    };
    let origin = Origin::new(Source::Schedule);
    create_in(tx, deps, workspace, asker, &new, &origin).await?;
    Ok(())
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
    create_in(tx, deps, workspace, asker, &NewRun::drift_check(workspace.id), &origin).await.map(drop)
}

/// Whether a run has not ended. One that is gone has.
pub async fn is_under_way(query: &impl Query, unit: BusinessUnitId, id: RunId) -> Result<bool, DbError> {
    let run = store::find(query, Some(unit), id).await?;
    Ok(run.is_some_and(|run| run.run.completed_at.is_none()))
}

/// An unknown creator is an unknown author. A schedule need not have been edited.
async fn authors(query: &impl Query, id: ScheduleId) -> Result<Vec<String>, DbError> {
    let [creator, editors @ ..] = store::insertion::schedule_editors(query, id).await?;
    Ok([creator].into_iter().chain(editors.into_iter().filter(Option::is_some)).map(author).collect())
}
