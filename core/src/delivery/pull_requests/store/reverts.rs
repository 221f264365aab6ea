//! SQL of changes that were applied from a pull request whose hold then ended without a merge.

use crate::delivery::pull_requests::model::{Leftover, Revert};
use crate::formats::ids::{PullRequestId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};

// The last head may no longer affect the workspace.
const MARK: &str = "
    INSERT INTO pull_request_workspaces (business_unit_id, pull_request_id, workspace_id, released_at, is_affected)
    SELECT p.business_unit_id, p.id, $2, plumbline_now(), false FROM pull_requests p WHERE p.id = $1
    ON CONFLICT (pull_request_id, workspace_id) DO UPDATE SET released_at = excluded.released_at";

/// Call this before the run that offers the revert is created.
pub(crate) async fn mark(tx: &Tx<'_>, id: PullRequestId, workspace: WorkspaceId) -> Result<(), DbError> {
    tx.execute(MARK, &[&id, &workspace]).await.map(drop)
}

const OF: &str = "
    SELECT l.workspace_id, w.push_run_id, (
        SELECT r.run_id FROM reverting_runs(w.id, l.released_at) r WHERE r.pull_request_id IS DISTINCT FROM $1
        ORDER BY r.run_id LIMIT 1)
    FROM pull_request_workspaces l JOIN workspaces w ON w.id = l.workspace_id
    WHERE l.pull_request_id = $1 AND l.released_at IS NOT NULL
      -- Nothing is to be reverted while the pull request is applied again.
      AND w.held_by_pull_request_id IS DISTINCT FROM $1
      AND NOT EXISTS (SELECT 1 FROM runs r WHERE r.id = l.apply_run_id AND r.completed_at IS NULL)";

pub(crate) async fn of(query: &impl Query, id: PullRequestId) -> Result<Vec<(WorkspaceId, Revert)>, DbError> {
    let rows = query.query(OF, &[&id]).await?;
    let reverts = rows.iter().map(|row| {
        let done: Option<RunId> = row.get(2);
        (row.get(0), done.map_or(Revert::Outstanding(row.get(1)), Revert::Done))
    });
    Ok(reverts.collect())
}

const LEFTOVERS: &str = "
    SELECT w.id, w.name, w.held_by_pull_request_id IS NOT DISTINCT FROM p.id
    FROM pull_requests p JOIN workspaces w ON w.repository_id = p.repository_id
    LEFT JOIN pull_request_workspaces l ON l.pull_request_id = p.id AND l.workspace_id = w.id
    WHERE p.id = $1 AND NOT coalesce(l.is_affected, w.held_by_pull_request_id IS DISTINCT FROM p.id)
    ORDER BY w.name, w.id";

/// The workspaces that still have a change that the pull request has dropped. `reverts` is the result of [`of`].
pub(crate) async fn leftovers(
    query: &impl Query,
    id: PullRequestId,
    reverts: &[(WorkspaceId, Revert)],
) -> Result<Vec<Leftover>, DbError> {
    let rows = query.query(LEFTOVERS, &[&id]).await?;
    let leftovers = rows.iter().filter_map(|row| {
        let (workspace, is_held): (WorkspaceId, bool) = (row.get(0), row.get(2));
        let revert = reverts.iter().find(|(id, _)| *id == workspace && !is_held).map(|(_, revert)| *revert);
        (is_held || matches!(revert, Some(Revert::Outstanding(_))))
            .then(|| Leftover { name: row.get(1), revert })
    });
    Ok(leftovers.collect())
}
