//! SQL of the upstream workspaces that runs wait for.

use crate::formats::ids::{RunId, TaskId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row};

/// The workspace that a run waits for.
pub(crate) struct Blocker {
    pub(crate) name: String,
    /// The status of `run_id`.
    pub(crate) status: Option<String>,
    /// `None` for a dependent workspace that has no destroy run.
    pub(crate) run_id: Option<RunId>,
    /// Whether the waiting run is a destroy, which waits for a dependent workspace.
    pub(crate) is_destroy: bool,
}

fn blocker(row: &Row) -> Option<Blocker> {
    Some(from_row!(Blocker { name: row.get::<_, Option<_>>("name")?, status, run_id, is_destroy, ..row }))
}

const BLOCKERS: &str = include_str!("../sql/blockers.sql");

/// Each held run of the workspaces, with its blocker. The dependency check `check` blocks nothing.
pub(crate) async fn list(
    query: &impl Query,
    ids: Vec<WorkspaceId>,
    check: Option<TaskId>,
) -> Result<Vec<(RunId, Option<Blocker>)>, DbError> {
    let rows = query.query(BLOCKERS, &[&ids, &check, &None::<RunId>]).await?;
    Ok(rows.iter().map(|row| (row.get("id"), blocker(row))).collect())
}

/// The blocker that a run would have if it were held.
pub(crate) async fn find(query: &impl Query, run: RunId) -> Result<Option<Blocker>, DbError> {
    let row = query.query_opt(BLOCKERS, &[&Vec::<WorkspaceId>::new(), &None::<TaskId>, &run]).await?;
    Ok(row.as_ref().and_then(blocker))
}
