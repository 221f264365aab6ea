//! SQL of automatic merges and of merged pull requests.

use crate::formats::ids::{PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx};

/// Whether a merge waits for its retry. Any change of the pull request may have removed the reason.
pub(crate) async fn is_refused(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(super::automation(query, id).await?.merge_refusal.is_some())
}

// The pause before a poll retries doubles from a minute to about an hour. A merge that may still happen keeps
// `merging_sha`, so that it is audited when it is seen.
const REFUSED: &str = "
    UPDATE pull_requests
    SET merge_refusal = $2, merging_sha = CASE WHEN $3 THEN NULL ELSE merging_sha END,
        merge_attempts = least(merge_attempts + 1, 6),
        merge_retry_at = plumbline_now() + interval '1 minute' * (1 << merge_attempts)
    WHERE id = $1";

pub(crate) async fn set_refusal(
    query: &impl Query,
    id: PullRequestId,
    why: &str,
    has_failed: bool,
) -> Result<(), DbError> {
    query.execute(REFUSED, &[&id, &why, &has_failed]).await.map(drop)
}

const RESET: &str =
    "UPDATE pull_requests SET merge_refusal = NULL, merge_attempts = 0, merge_retry_at = NULL WHERE id = $1";

pub(crate) async fn clear_refusal(query: &impl Query, id: PullRequestId) -> Result<(), DbError> {
    query.execute(RESET, &[&id]).await.map(drop)
}

const MERGING: &str = "UPDATE pull_requests SET merging_sha = $2 WHERE id = $1";

pub(crate) async fn begin_merging(query: &impl Query, id: PullRequestId, head: &str) -> Result<(), DbError> {
    query.execute(MERGING, &[&id, &head]).await.map(drop)
}

const END_MERGING: &str = "UPDATE pull_requests SET merging_sha = NULL WHERE id = $1 AND merging_sha = $2";

/// False unless a merge of this head was requested.
pub(crate) async fn end_merging(tx: &Tx<'_>, id: PullRequestId, head: &str) -> Result<bool, DbError> {
    Ok(tx.execute(END_MERGING, &[&id, &head]).await? > 0)
}

const MERGED: &str = "SELECT id, base_branch FROM pull_requests WHERE repository_id = $1 AND status = 'merged' AND NOT is_landed";

/// The merged pull requests that have not landed, with their base branches.
pub(crate) async fn merged(
    query: &impl Query,
    id: RepositoryId,
) -> Result<Vec<(PullRequestId, String)>, DbError> {
    Ok(query.query(MERGED, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const LAND: &str =
    "UPDATE pull_requests SET is_landed = true WHERE id = ANY ($1) AND NOT is_landed RETURNING id";

/// Returns those that had not landed before.
pub(crate) async fn land(tx: &Tx<'_>, ids: Vec<PullRequestId>) -> Result<Vec<PullRequestId>, DbError> {
    Ok(tx.query(LAND, &[&ids]).await?.iter().map(|row| row.get(0)).collect())
}

const SET_QUEUED: &str = "
    UPDATE pull_requests p SET queue_commit_sha = queued.commit_sha FROM unnest($2, $3) AS queued (number, commit_sha)
    WHERE p.repository_id = $1 AND p.number = queued.number AND p.queue_commit_sha IS DISTINCT FROM queued.commit_sha
    RETURNING p.id";

/// Stores merge queue commits, and returns the pull requests whose commit has changed.
pub(crate) async fn set_queued(
    tx: &Tx<'_>,
    repository: RepositoryId,
    numbers: &[i64],
    commits: &[String],
) -> Result<Vec<PullRequestId>, DbError> {
    Ok(tx.query(SET_QUEUED, &[&repository, &numbers, &commits]).await?.iter().map(|row| row.get(0)).collect())
}

// For a pull request that was merged before its last head, or a stack that another one added, was compared.
const ADD_UNPLANNED: &str = "
    INSERT INTO pull_request_workspaces (business_unit_id, pull_request_id, workspace_id)
    SELECT p.business_unit_id, p.id, w.id
    FROM pull_requests p JOIN workspaces w ON w.repository_id = p.repository_id AND w.repo_ref = p.base_branch
    JOIN runs r ON r.id = w.push_run_id AND r.commit_sha = p.merge_commit_sha AND r.trigger_source = 'push'
    WHERE p.id = ANY ($1) AND w.id = ANY ($2) AND (p.is_unplanned OR (
        SELECT count(*) <> p.compared_additions AND bool_or(a.workspace_id = w.id)
        FROM merged_additions(p.repository_id, p.base_branch) a WHERE a.pull_request_id <> p.id))
    ON CONFLICT (pull_request_id, workspace_id) DO UPDATE SET is_affected = true";

pub(crate) async fn add_unplanned(
    tx: &Tx<'_>,
    landed: Vec<PullRequestId>,
    workspaces: Vec<WorkspaceId>,
) -> Result<(), DbError> {
    tx.execute(ADD_UNPLANNED, &[&landed, &workspaces]).await.map(drop)
}

pub(crate) struct MergeRun {
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) id: RunId,
    pub(crate) awaits_approval: bool,
    pub(crate) needs_allow_destroy: bool,
}

// If the inputs are still those of the plan's base, the merge changed nothing and the latest run is about something else.
const BIND: &str = "
    UPDATE pull_request_workspaces l SET apply_run_id = r.id, released_at = NULL
    FROM pull_requests p, workspaces w JOIN runs r ON r.id = w.push_run_id
    WHERE p.id = ANY ($1) AND l.pull_request_id = p.id AND l.workspace_id = w.id AND w.repo_ref = p.base_branch
      AND l.is_affected AND (r.commit_sha = p.merge_commit_sha OR w.fingerprint IS DISTINCT FROM l.base_fingerprint)
    RETURNING w.id, r.id, r.status = 'awaiting_approval',
        (NOT r.allow_destroy AND r.command = 'apply' AND (r.completed_at IS NULL OR r.status_reason = 'gate_closed')
        AND r.status <> 'applying' AND EXISTS (
            SELECT 1 FROM runs plan JOIN run_approvals a ON a.run_id = plan.id WHERE plan.id = l.plan_run_id AND plan.allow_destroy)) IS TRUE";

/// Records the runs that apply the merges.
pub(crate) async fn bind(tx: &Tx<'_>, landed: Vec<PullRequestId>) -> Result<Vec<MergeRun>, DbError> {
    let rows = tx.query(BIND, &[&landed]).await?;
    let read = |row: &Row| MergeRun {
        workspace_id: row.get(0),
        id: row.get(1),
        awaits_approval: row.get(2),
        needs_allow_destroy: row.get(3),
    };
    Ok(rows.iter().map(read).collect())
}

/// An unapplied plan that replaces resources.
pub(crate) struct Replacing {
    pub(crate) id: RunId,
    pub(crate) workspace_id: WorkspaceId,
    /// Whether it was approved with `allow_destroy`.
    pub(crate) allows_destroy: bool,
}

// The newest plan can be that of an earlier head, because not every push is planned.
const REPLACING: &str = "
    SELECT plan.id, plan.workspace_id, plan.allow_destroy AND EXISTS (SELECT 1 FROM run_approvals WHERE run_id = l.plan_run_id)
    FROM runs plan JOIN pull_request_workspaces l USING (pull_request_id, workspace_id)
    WHERE plan.pull_request_id = ANY ($1) AND plan.command = 'plan' AND plan.options ? 'replace' AND NOT l.is_removed
      AND (plan.status NOT IN ('failed', 'cancelled') OR plan.status_reason = 'superseded')
      AND NOT EXISTS (
          SELECT 1 FROM runs r WHERE r.workspace_id = l.workspace_id AND r.id > plan.id
            AND (r.pull_request_id = l.pull_request_id OR r.id = l.apply_run_id) AND (r.command = 'plan' OR r.status IN ('applying', 'applied')))";

pub(crate) async fn replacing(tx: &Tx<'_>, pulls: Vec<PullRequestId>) -> Result<Vec<Replacing>, DbError> {
    let read = |row: &Row| Replacing { id: row.get(0), workspace_id: row.get(1), allows_destroy: row.get(2) };
    Ok(tx.query(REPLACING, &[&pulls]).await?.iter().map(read).collect())
}

const PASS_OPTIONS: &str = "
    WITH passed AS (
        UPDATE runs r SET options = jsonb_build_object('replace', ARRAY(
            SELECT jsonb_array_elements(source.options -> 'replace') FROM runs source
            WHERE source.workspace_id = w.id AND source.id = ANY ($1 || r.id) ORDER BY source.id))
        FROM workspaces w
        WHERE w.id IN (SELECT workspace_id FROM runs WHERE id = ANY ($1)) AND r.id = w.push_run_id AND r.status = 'pending'
        RETURNING r.id, r.workspace_id)
    UPDATE pull_request_workspaces l SET apply_run_id = passed.id
    FROM passed JOIN runs plan USING (workspace_id)
    WHERE plan.id = ANY ($1) AND l.pull_request_id = plan.pull_request_id AND l.workspace_id = plan.workspace_id";

/// Gives the replacements of these plans to the push runs that this transaction has created.
pub(crate) async fn pass_options(tx: &Tx<'_>, plans: Vec<RunId>) -> Result<(), DbError> {
    tx.execute(PASS_OPTIONS, &[&plans]).await.map(drop)
}
