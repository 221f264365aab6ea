//! The row of a new run. Its first attempt adds the steps.

use crate::delivery::runs::RunOptions;
use crate::delivery::runs::origin::Source;
use crate::formats::ids::{ApiKeyId, BusinessUnitId, RunId, ScheduleId, SourceUploadId, UserId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::formats::runs::RunSelection;
use crate::platform::db::{DbError, Query};

const INSERT: &str = include_str!("../sql/insert.sql");

/// What a new row needs beyond its defaults.
pub(crate) struct InsertRun<'a> {
    pub(crate) id: RunId,
    pub(crate) unit: BusinessUnitId,
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) command: RunCommand,
    pub(crate) waiting: bool,
    pub(crate) branch: &'a str,
    pub(crate) message: Option<&'a str>,
    pub(crate) variables_sealed: Option<&'a str>,
    pub(crate) auto_approve_if_no_changes: bool,
    pub(crate) auto_approve_skip_apply: bool,
    pub(crate) allow_destroy: bool,
    pub(crate) triggered_by: Option<UserId>,
    pub(crate) triggered_by_key: Option<ApiKeyId>,
    pub(crate) source: Source,
    pub(crate) promoted_from: Option<RunId>,
    pub(crate) traceparent: Option<&'a str>,
    pub(crate) break_glass: Option<&'a str>,
    pub(crate) options: &'a RunOptions,
    pub(crate) selection: &'a RunSelection,
    /// Known from the beginning only if an earlier run was at it.
    pub(crate) commit: Option<&'a str>,
    pub(crate) upload: Option<SourceUploadId>,
    /// See the column `runs.authors`. It also inherits those of `promoted_from`.
    pub(crate) authors: Vec<String>,
    pub(crate) plan_priority: i32,
}

pub(crate) async fn insert(query: &impl Query, new: &InsertRun<'_>) -> Result<(), DbError> {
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
                &new.source.as_str(),
                &new.promoted_from,
                &new.traceparent,
                &new.break_glass,
                &super::options::write(new.options, new.selection),
                &new.commit,
                &new.authors,
                &new.triggered_by_key,
                &new.upload,
                &new.plan_priority,
            ],
        )
        .await?;
    Ok(())
}

const SCHEDULE_EDITORS: &str = "SELECT created_by, updated_by, command_set_by FROM schedules WHERE id = $1";

/// A schedule's creator, its last editor, and the user who last changed its command.
pub(crate) async fn schedule_editors(
    query: &impl Query,
    id: ScheduleId,
) -> Result<[Option<UserId>; 3], DbError> {
    let row = query.query_opt(SCHEDULE_EDITORS, &[&id]).await?;
    Ok(row.map_or([None; 3], |row| [row.get(0), row.get(1), row.get(2)]))
}

const IS_CHECK_WORKSPACE: &str = "SELECT 1 FROM workspaces WHERE id = $1 AND instance_id = id";

pub(crate) async fn is_check_workspace(query: &impl Query, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_CHECK_WORKSPACE, &[&id]).await?.is_some())
}
