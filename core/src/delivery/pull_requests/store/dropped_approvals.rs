//! SQL that remembers why the plans of a pull request lost their approvals.

use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};

// Approvals that have led to an apply were used, not dropped.
const RECORD: &str = "
    UPDATE pull_requests SET dropped_approvals = dropped_approvals || lost.reasons
    FROM (
        SELECT jsonb_object_agg(l.workspace_id::text, $2::text) AS reasons FROM pull_request_workspaces l
        WHERE l.pull_request_id = $1 AND l.workspace_id = ANY ($3) AND l.released_at IS NULL
          AND EXISTS (SELECT 1 FROM run_approvals a WHERE a.run_id = l.plan_run_id)
          AND NOT EXISTS (SELECT 1 FROM runs r WHERE r.id = l.apply_run_id AND r.apply_begun_at IS NOT NULL)
    ) lost
    WHERE id = $1 AND lost.reasons IS NOT NULL";

/// Call this before the plans of these workspaces are deleted.
pub(crate) async fn record(
    tx: &Tx<'_>,
    id: PullRequestId,
    workspaces: Vec<WorkspaceId>,
    why: &str,
) -> Result<(), DbError> {
    tx.execute(RECORD, &[&id, &why, &workspaces]).await.map(drop)
}

const PASS_ON: &str = "
    UPDATE pull_requests p SET dropped_approvals = (p.dropped_approvals - $2::text) || coalesce((
        SELECT jsonb_object_agg(w.id::text, p.dropped_approvals -> $2::text)
        FROM pull_request_workspaces l JOIN workspaces w ON w.id = l.workspace_id
        WHERE l.pull_request_id = p.id AND w.tf_working_dir = $3 AND w.id <> $2), '{}')
    WHERE p.id = $1 AND p.dropped_approvals -> $2::text IS NOT NULL";

/// Moves the reason of a workspace that is being deleted to the pull request's other workspaces of its directory.
pub(crate) async fn pass_on(
    tx: &Tx<'_>,
    id: PullRequestId,
    from: WorkspaceId,
    directory: &str,
) -> Result<(), DbError> {
    tx.execute(PASS_ON, &[&id, &from, &directory]).await.map(drop)
}

const CURRENT: &str = "
    SELECT w.name, lost.value FROM pull_requests p
    CROSS JOIN jsonb_each_text(p.dropped_approvals) AS lost
    JOIN workspaces w ON w.id = lost.key::uuid
    WHERE p.id = $1 AND NOT EXISTS (
        SELECT 1 FROM pull_request_workspaces l JOIN run_approvals a ON a.run_id IN (l.plan_run_id, l.apply_run_id)
        WHERE l.pull_request_id = p.id AND l.workspace_id = w.id)
    ORDER BY w.name, w.id";

/// Names of the workspaces that have not been approved again, each with the reason.
pub(crate) async fn current(query: &impl Query, id: PullRequestId) -> Result<Vec<(String, String)>, DbError> {
    Ok(query.query(CURRENT, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}
