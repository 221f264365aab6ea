//! The row of a new run, with all of its steps.

use serde_json::json;

use super::{RunOptions, pipeline};
use crate::formats::ids::{BusinessUnitId, RunId, UserId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::WorkspaceKind;

const INSERT: &str = include_str!("sql/insert.sql");

/// What a new row needs beyond its defaults.
pub(super) struct InsertRun<'a> {
    pub(super) id: RunId,
    pub(super) unit: BusinessUnitId,
    pub(super) workspace_id: WorkspaceId,
    pub(super) kind: WorkspaceKind,
    pub(super) command: RunCommand,
    pub(super) waiting: bool,
    pub(super) branch: &'a str,
    pub(super) message: Option<&'a str>,
    pub(super) variables_sealed: Option<&'a str>,
    pub(super) auto_approve_if_no_changes: bool,
    pub(super) auto_approve_skip_apply: bool,
    pub(super) allow_destroy: bool,
    pub(super) triggered_by: Option<UserId>,
    pub(super) trigger_source: &'a str,
    pub(super) promoted_from: Option<RunId>,
    pub(super) traceparent: Option<&'a str>,
    pub(super) break_glass: Option<&'a str>,
    pub(super) options: &'a RunOptions,
    /// Known from the beginning only if an earlier run was at it.
    pub(super) commit: Option<&'a str>,
}

/// Inserts the run and all of its steps.
pub(super) async fn insert(query: &impl Query, new: &InsertRun<'_>) -> Result<(), DbError> {
    let steps = pipeline::steps_of(new.kind, new.command.mutates());
    let positions: Vec<i16> = steps.iter().map(|step| step.0).collect();
    let phases: Vec<&str> = steps.iter().map(|step| step.1.as_str()).collect();
    let names: Vec<&str> = steps.iter().map(|step| step.2).collect();
    query
        .execute(
            INSERT,
            &[
                &new.id,
                &new.unit,
                &new.workspace_id,
                &new.command.as_str(),
                &new.waiting,
                &new.branch,
                &new.message,
                &new.variables_sealed,
                &new.auto_approve_if_no_changes,
                &new.auto_approve_skip_apply,
                &new.allow_destroy,
                &new.triggered_by,
                &new.trigger_source,
                &new.promoted_from,
                &new.traceparent,
                &positions,
                &phases,
                &names,
                &new.break_glass,
                &json!(new.options),
                &new.commit,
            ],
        )
        .await?;
    Ok(())
}
