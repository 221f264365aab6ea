//! Plans a pull request again when its target branch, the state, variables or upstream outputs have changed.
//!
//! A sweep requests the plan once the workspace is quiet, and the next sync starts it. Only a finished plan is replaced, so a
//! workspace has at most one unfinished plan per pull request.

use std::time::Duration;

use super::requests;
use crate::Deps;
use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks;

/// How long a workspace must be quiet, as a multiple of the gap between two reports.
const QUIET_GAPS: f64 = 3.0;

macro_rules! replanned {
    () => {
        concat!(
            " FROM pull_requests p JOIN pull_request_workspaces l ON l.pull_request_id = p.id
              JOIN workspaces w ON w.id = l.workspace_id CROSS JOIN LATERAL (",
            include_str!("sql/freshness.sql"),
            ") fresh WHERE fresh.is_replanned "
        )
    };
}

// A plan made during another pull request's hold would undo that pull request.
const REQUEST: &str = concat!(
    "WITH due AS MATERIALIZED (SELECT p.id, l.workspace_id, fresh.cause",
    replanned!(),
    "AND NOT l.is_replan_requested AND nullif(w.held_by_pull_request_id, p.id) IS NULL
        AND EXISTS (SELECT 1 FROM business_units u WHERE u.id = p.business_unit_id AND u.archived_at IS NULL)
        AND NOT EXISTS (
            SELECT 1 FROM runs r WHERE r.id IN (w.active_run_id, w.push_run_id)
              AND (r.id = w.active_run_id AND r.status <> 'awaiting_approval'
                   OR greatest(r.created_at, r.planned_at, r.completed_at) > plumbline_now() - make_interval(secs => $1)))
        LIMIT 1000 FOR NO KEY UPDATE OF p, l SKIP LOCKED
    ), requested AS (
        UPDATE pull_request_workspaces l SET is_replan_requested = true, replanned_for = due.cause
        FROM due WHERE l.pull_request_id = due.id AND l.workspace_id = due.workspace_id)
    UPDATE pull_requests SET needs_sync = true WHERE id IN (SELECT id FROM due) RETURNING id, business_unit_id"
);

/// Requests the plans that are due. Returns the number of pull requests.
pub(crate) async fn sweep(deps: &Deps) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let due = tx.query(REQUEST, &[&(deps.limits.forge_report_gap.as_secs_f64() * QUIET_GAPS)]).await?;
    if due.is_empty() {
        return Ok(0);
    }
    let mut syncs = Vec::from_iter(due.iter().map(|row| requests::sync_task(row.get(1), row.get(0))));
    syncs.sort_by_key(|task| task.subject_id);
    tasks::service::enqueue_all(&tx, deps.ids, &syncs).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(due.len())
}

const EXPECTED: &str = concat!("SELECT w.id", replanned!(), "AND p.id = $1");

/// The workspaces that will be planned again without a command.
pub(super) async fn expected(query: &impl Query, id: PullRequestId) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(EXPECTED, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}

const IS_REQUESTED: &str =
    "SELECT 1 FROM pull_request_workspaces WHERE pull_request_id = $1 AND is_replan_requested LIMIT 1";

pub(super) async fn is_requested(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_REQUESTED, &[&id]).await?.is_some())
}

const TAKE: &str = concat!(
    "WITH taken AS (UPDATE pull_request_workspaces SET is_replan_requested = false WHERE pull_request_id = $1 AND is_replan_requested)
     SELECT w.id",
    replanned!(),
    "AND p.id = $1 AND l.is_replan_requested"
);

/// Clears the requests, and returns the workspaces that still need their plan.
pub(super) async fn take(tx: &Tx<'_>, id: PullRequestId) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(tx.query(TAKE, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}
