//! SQL of the workspaces upstream and downstream of a pull request's workspaces.

use crate::formats::ids::{BusinessUnitId, PullRequestId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row};

pub(crate) struct Upstream {
    pub(crate) downstream_id: WorkspaceId,
    pub(crate) id: WorkspaceId,
    pub(crate) plan: RunId,
    pub(crate) is_planned: bool,
    pub(crate) lacks_state: bool,
}

// An upstream workspace that was applied before the failed plan began cannot explain the failure.
const UPSTREAMS: &str = "
    WITH RECURSIVE upstream (workspace_id, id) AS (
        SELECT id, unnest(depends_on) FROM workspaces WHERE id = ANY ($2)
        UNION SELECT upstream.workspace_id, unnest(w.depends_on) FROM upstream JOIN workspaces w ON w.id = upstream.id)
    SELECT upstream.workspace_id, upstream.id, plan.id, plan.status = 'planned', plan.base_serial IS NULL
    FROM upstream
    JOIN pull_request_workspaces own ON own.pull_request_id = $1 AND own.workspace_id = upstream.workspace_id
    JOIN runs failed ON failed.id = own.plan_run_id
    JOIN pull_request_workspaces l ON l.pull_request_id = $1 AND l.workspace_id = upstream.id
    JOIN runs plan ON plan.id = l.plan_run_id
    WHERE NOT EXISTS (
        SELECT 1 FROM runs r WHERE r.id = l.apply_run_id AND r.status = 'applied' AND r.completed_at < failed.created_at)";

/// The unapplied workspaces of the pull request that those with a failed plan depend on.
pub(crate) async fn upstreams(
    query: &impl Query,
    id: PullRequestId,
    failed: Vec<WorkspaceId>,
) -> Result<Vec<Upstream>, DbError> {
    let rows = query.query(UPSTREAMS, &[&id, &failed]).await?;
    let read = |row: &Row| Upstream {
        downstream_id: row.get(0),
        id: row.get(1),
        plan: row.get(2),
        is_planned: row.get(3),
        lacks_state: row.get(4),
    };
    Ok(rows.iter().map(read).collect())
}

pub(crate) struct Downstream {
    pub(crate) upstream_id: WorkspaceId,
    pub(crate) name: String,
    pub(crate) is_affected: bool,
}

const DEPENDENTS: &str = "
    SELECT upstream.id, w.name, coalesce(l.is_affected, false)
    FROM workspaces upstream JOIN workspaces w ON w.business_unit_id = upstream.business_unit_id
    LEFT JOIN pull_request_workspaces l ON l.pull_request_id = $1 AND l.workspace_id = w.id
    WHERE upstream.id = ANY ($2) AND NOT coalesce(l.is_affected AND l.is_removed, false)
      AND (upstream.id = ANY (w.depends_on)
           OR w.id IN (SELECT c.consumer_id FROM state_consumers c WHERE c.workspace_id = upstream.id))
    ORDER BY 3, w.name, w.id";

pub(crate) async fn dependents(
    query: &impl Query,
    id: PullRequestId,
    upstreams: Vec<WorkspaceId>,
) -> Result<Vec<Downstream>, DbError> {
    let rows = query.query(DEPENDENTS, &[&id, &upstreams]).await?;
    let read = |row: &Row| Downstream { upstream_id: row.get(0), name: row.get(1), is_affected: row.get(2) };
    Ok(rows.iter().map(read).collect())
}

pub(crate) struct Follower {
    pub(crate) id: WorkspaceId,
    pub(crate) name: String,
    pub(crate) is_queued: bool,
    pub(crate) run_id: Option<RunId>,
}

/// The workspaces that are planned again after a change of outputs.
pub(crate) async fn followers(
    query: &impl Query,
    unit: BusinessUnitId,
    applied: Vec<RunId>,
    changing: Vec<WorkspaceId>,
    id: PullRequestId,
) -> Result<Vec<Follower>, DbError> {
    let rows = query.query(include_str!("../sql/dependents.sql"), &[&unit, &applied, &changing, &id]).await?;
    let read =
        |row: &Row| Follower { id: row.get(0), name: row.get(1), is_queued: row.get(2), run_id: row.get(3) };
    Ok(rows.iter().map(read).collect())
}
