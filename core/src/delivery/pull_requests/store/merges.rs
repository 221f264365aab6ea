//! SQL of automatic merges and of merged pull requests.

use serde_json::{Value, json};

use crate::delivery::pull_requests::omissions::Omission;
use crate::formats::ids::{PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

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

// Opting a workspace out has removed its row.
const RESTORE_APPROVED: &str = "
    INSERT INTO pull_request_workspaces (business_unit_id, pull_request_id, workspace_id, plan_run_id)
    SELECT DISTINCT ON (p.id, w.id) p.business_unit_id, p.id, w.id, plan.id
    FROM pull_requests p
    JOIN runs plan ON plan.pull_request_id = p.id AND plan.commit_sha = p.head_sha AND plan.command = 'plan'
    JOIN workspaces w ON w.id = plan.workspace_id AND NOT w.webhook_enabled
    WHERE p.id = ANY ($1) AND plan.has_changes AND NOT plan.plans_destroy
      AND EXISTS (SELECT 1 FROM run_approvals WHERE run_id = plan.id)
    ORDER BY p.id, w.id, plan.id DESC
    ON CONFLICT (pull_request_id, workspace_id) DO NOTHING";

/// Lists the approved plans of workspaces that were opted out before the merge, so that they are reported as not applied.
pub(crate) async fn restore_approved(tx: &Tx<'_>, landed: Vec<PullRequestId>) -> Result<(), DbError> {
    tx.execute(RESTORE_APPROVED, &[&landed]).await.map(drop)
}

pub(crate) struct MergeRun {
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) id: RunId,
    pub(crate) awaits_approval: bool,
}

// If the inputs are still those of the plan's base, or are not tracked, the latest run is about something else.
const BIND: &str = "
    UPDATE pull_request_workspaces l SET apply_run_id = r.id, released_at = NULL
    FROM pull_requests p, workspaces w JOIN runs r ON r.id = w.push_run_id
    WHERE p.id = ANY ($1) AND l.pull_request_id = p.id AND l.workspace_id = w.id AND w.repo_ref = p.base_branch
      AND l.is_affected
      AND (r.commit_sha = p.merge_commit_sha OR w.webhook_enabled AND w.fingerprint IS DISTINCT FROM l.base_fingerprint)
    RETURNING w.id, r.id, r.status = 'awaiting_approval'";

/// Records the runs that apply the merges.
pub(crate) async fn bind(tx: &Tx<'_>, landed: Vec<PullRequestId>) -> Result<Vec<MergeRun>, DbError> {
    let read = |row: &Row| MergeRun { workspace_id: row.get(0), id: row.get(1), awaits_approval: row.get(2) };
    Ok(tx.query(BIND, &[&landed]).await?.iter().map(read).collect())
}

/// The newest plan of a pull request in one workspace.
pub(crate) struct NewestPlan {
    pub(crate) id: RunId,
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) merge_commit_sha: Option<String>,
    /// Whether it replaces resources, and was not applied before the merge.
    pub(crate) replaces: bool,
    /// Whether it was approved with `allow_destroy`.
    pub(crate) allows_destroy: bool,
    /// For a merged pull request, whether the push has started no run with the plan's code and options.
    pub(crate) needs_run: bool,
}

pub(crate) async fn newest_plans(tx: &Tx<'_>, pulls: Vec<PullRequestId>) -> Result<Vec<NewestPlan>, DbError> {
    let read = |row: &Row| {
        from_row!(NewestPlan {
            id,
            workspace_id,
            merge_commit_sha,
            replaces,
            allows_destroy,
            needs_run,
            ..row
        })
    };
    Ok(tx.query(include_str!("../sql/newest_plans.sql"), &[&pulls]).await?.iter().map(read).collect())
}

const BIND_NEW: &str = "
    WITH replacing AS (
        UPDATE runs r SET options = jsonb_build_object('replace', ARRAY(
            SELECT jsonb_array_elements(source.options -> 'replace') FROM runs source
            WHERE source.workspace_id = w.id AND source.id = ANY ($2 || r.id) ORDER BY source.id))
        FROM workspaces w
        WHERE w.id IN (SELECT workspace_id FROM runs WHERE id = ANY ($2)) AND r.id = w.push_run_id AND r.status = 'pending')
    UPDATE pull_request_workspaces l SET apply_run_id = r.id, released_at = NULL
    FROM runs plan JOIN workspaces w ON w.id = plan.workspace_id JOIN runs r ON r.id = w.push_run_id AND r.status = 'pending'
    WHERE plan.id = ANY ($1) AND l.pull_request_id = plan.pull_request_id AND l.workspace_id = w.id";

/// Records that the push runs which this transaction has created apply these plans, and gives them their replacements.
pub(crate) async fn bind_new(tx: &Tx<'_>, plans: &[NewestPlan]) -> Result<(), DbError> {
    let all = Vec::from_iter(plans.iter().map(|plan| plan.id));
    let replacing = Vec::from_iter(plans.iter().filter(|plan| plan.replaces).map(|plan| plan.id));
    tx.execute(BIND_NEW, &[&all, &replacing]).await.map(drop)
}

/// A workspace of a merged pull request whose plan has changes that the merge's own run has not applied.
pub(crate) struct Unapplied {
    pub(crate) pull_request_id: PullRequestId,
    pub(crate) workspace_id: WorkspaceId,
    /// The newest plan of the merged change.
    pub(crate) plan_run_id: RunId,
    /// The run of a later change that took the place of the merge's run, once it has a plan.
    pub(crate) later_run_id: Option<RunId>,
    /// Whether that run is not applied yet.
    pub(crate) is_pending: bool,
    /// The later run, and those that have applied changes between the plan and it.
    pub(crate) applies: Vec<RunId>,
    /// The stored result of comparing these with the plan.
    pub(crate) omission: Option<Omission>,
}

const NOT_APPLIED: &str = concat!(
    "WITH listed AS (",
    include_str!("../sql/workspaces.sql"),
    ") ",
    include_str!("../sql/not_applied.sql")
);

pub(crate) async fn not_applied(
    query: &impl Query,
    pulls: Vec<PullRequestId>,
) -> Result<Vec<Unapplied>, DbError> {
    let read = |row: &Row| {
        let stored = row.get::<_, Option<Value>>("omission").and_then(|one| serde_json::from_value(one).ok());
        from_row!(Unapplied {
            pull_request_id,
            workspace_id,
            plan_run_id,
            later_run_id,
            is_pending,
            applies,
            omission: stored,
            ..row
        })
    };
    Ok(query.query(NOT_APPLIED, &[&pulls]).await?.iter().map(read).collect())
}

const SET_OMISSION: &str = "UPDATE pull_request_workspaces SET compared_run_id = $3, omission = $4 WHERE pull_request_id = $1 AND workspace_id = $2";

pub(crate) async fn set_omission(
    query: &impl Query,
    (pull, workspace): (PullRequestId, WorkspaceId),
    later: RunId,
    omission: &Omission,
) -> Result<(), DbError> {
    query.execute(SET_OMISSION, &[&pull, &workspace, &later, &json!(omission)]).await.map(drop)
}
