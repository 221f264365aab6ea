//! SQL of pull requests, their workspaces and their commands.

use chrono::{DateTime, Utc};
use serde_json::Value;

use super::{PullRequest, PullRequestWorkspace};
use crate::delivery::repositories::ApplyMode;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Param, Query, Row, Tx};
use crate::platform::page::PageRequest;
use crate::targets::changes::Impact;
use crate::targets::forges::ForgePullRequest;

/// A pull request with the progress of its syncs and reports.
#[derive(Clone, Debug)]
pub(super) struct Stored {
    pub(super) repository_id: RepositoryId,
    pub(super) number: i64,
    /// Without its workspaces; `None` until the forge has been read.
    pub(super) shown: Option<PullRequest>,
    pub(super) queue_commit_sha: Option<String>,
    pub(super) is_landed: bool,
    pub(super) is_unplanned: bool,
    pub(super) sync_version: i64,
    pub(super) comment_id: Option<i64>,
    pub(super) published: Value,
    pub(super) reported_at: Option<DateTime<Utc>>,
    pub(super) progress_reports: i32,
    /// The database's time when the row was read.
    pub(super) now: DateTime<Utc>,
}

macro_rules! select {
    ($rest:literal) => {
        concat!("SELECT id, business_unit_id, repository_id, number, status, title, url, author, is_draft, is_fork, head_branch, head_sha,
                    base_branch, merge_commit_sha, queue_commit_sha, notice, is_landed, is_unplanned, sync_version, comment_id,
                    published, reported_at, report_error, progress_reports, plumbline_now() AS now
             FROM pull_requests WHERE ($1::uuid IS NULL OR business_unit_id = $1) ", $rest)
    };
}

fn stored(row: &Row) -> Stored {
    let shown =
        row.get::<_, Option<&str>>("status").and_then(PullRequestStatus::parse).map(|status| PullRequest {
            id: row.get("id"),
            business_unit_id: row.get("business_unit_id"),
            repository_id: row.get("repository_id"),
            number: row.get("number"),
            status,
            title: row.get("title"),
            url: row.get("url"),
            author: row.get("author"),
            is_draft: row.get("is_draft"),
            is_fork: row.get("is_fork"),
            head_branch: row.get("head_branch"),
            head_sha: row.get("head_sha"),
            base_branch: row.get("base_branch"),
            merge_commit_sha: row.get("merge_commit_sha"),
            notice: row.get("notice"),
            report_error: row.get("report_error"),
            workspaces: Vec::new(),
        });
    Stored {
        repository_id: row.get("repository_id"),
        number: row.get("number"),
        shown,
        queue_commit_sha: row.get("queue_commit_sha"),
        is_landed: row.get("is_landed"),
        is_unplanned: row.get("is_unplanned"),
        sync_version: row.get("sync_version"),
        comment_id: row.get("comment_id"),
        published: row.get("published"),
        reported_at: row.get("reported_at"),
        progress_reports: row.get("progress_reports"),
        now: row.get("now"),
    }
}

const FIND: &str = select!("AND id = $2");
const LOCK: &str = select!("AND id = $2 FOR NO KEY UPDATE");
const LIST: &str = select!(
    "AND status IS NOT NULL AND ($2::uuid IS NULL OR repository_id = $2) AND ($3::text IS NULL OR status = $3)
     AND ($4::uuid IS NULL OR id < $4) ORDER BY id DESC LIMIT $5"
);

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: PullRequestId,
) -> Result<Option<Stored>, DbError> {
    Ok(query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(stored))
}

pub(super) async fn lock(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: PullRequestId,
) -> Result<Option<Stored>, DbError> {
    Ok(tx.query_opt(LOCK, &[&unit, &id]).await?.as_ref().map(stored))
}

pub(super) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    (repository, status): (Option<RepositoryId>, Option<PullRequestStatus>),
    page: PageRequest,
) -> Result<Vec<PullRequest>, DbError> {
    let status = status.map(PullRequestStatus::as_str);
    let rows = query.query(LIST, &[&unit, &repository, &status, &page.cursor, &(page.limit + 1)]).await?;
    Ok(rows.iter().filter_map(|row| stored(row).shown).collect())
}

const WORKSPACES: &str = concat!(
    include_str!("sql/workspaces.sql"),
    "LEFT JOIN LATERAL (",
    include_str!("sql/freshness.sql"),
    ") fresh ON true WHERE l.pull_request_id = ANY ($1) AND l.is_affected ORDER BY w.name, w.environment, w.id"
);

/// The affected workspaces of pull requests, by name.
pub(super) async fn workspaces(
    query: &impl Query,
    ids: Vec<PullRequestId>,
) -> Result<Vec<(PullRequestId, PullRequestWorkspace)>, DbError> {
    let read = |row: &Row| {
        let mode = ApplyMode::parse(row.get("apply_mode"));
        let workspace = PullRequestWorkspace {
            workspace_id: row.get("workspace_id"),
            name: row.get("name"),
            environment: row.get("environment"),
            apply_mode: mode
                .ok_or_else(|| DbError::Row("workspaces.apply_mode has an unknown value".into()))?,
            plan_run_id: row.get("plan_run_id"),
            apply_run_id: row.get("apply_run_id"),
            is_removed: row.get("is_removed"),
            is_outdated: row.get("is_outdated"),
            is_provisional: row.get("is_provisional"),
            is_held: row.get("is_held"),
        };
        Ok((row.get("pull_request_id"), workspace))
    };
    query.query(WORKSPACES, &[&ids]).await?.iter().map(read).collect()
}

pub(super) async fn workspaces_of(
    query: &impl Query,
    id: PullRequestId,
) -> Result<Vec<PullRequestWorkspace>, DbError> {
    Ok(workspaces(query, vec![id]).await?.into_iter().map(|(_, workspace)| workspace).collect())
}

const SYNCED: &str = "
    UPDATE pull_requests
    SET status = $2, title = left($3, 500), url = $4, author = $5, author_account = $6, is_draft = $7, is_fork = $8,
        head_branch = $9, head_sha = $10, base_branch = $11, merge_commit_sha = $12, notice = $13, needs_sync = false,
        sync_version = sync_version + 1, synced_at = plumbline_now()
    WHERE id = $1";

pub(super) async fn synced(
    tx: &Tx<'_>,
    id: PullRequestId,
    pull: &ForgePullRequest,
    author_account: &str,
    notice: Option<&str>,
) -> Result<(), DbError> {
    let params: [&dyn Param; 13] = [
        &id,
        &pull.status.as_str(),
        &pull.title,
        &pull.url,
        &pull.author.login,
        &author_account,
        &pull.is_draft,
        &pull.is_fork,
        &pull.head_branch,
        &pull.head_sha,
        &pull.base_branch,
        &pull.merge_commit_sha,
        &notice,
    ];
    tx.execute(SYNCED, &params).await.map(drop)
}

const SYNC_FAILED: &str = "UPDATE pull_requests SET needs_sync = $2, report_error = $3 WHERE id = $1";

pub(super) async fn sync_failed(
    tx: &Tx<'_>,
    id: PullRequestId,
    retries: bool,
    why: &str,
) -> Result<(), DbError> {
    tx.execute(SYNC_FAILED, &[&id, &retries, &why]).await.map(drop)
}

const FORGET_PLANS: &str = "
    WITH pull AS (UPDATE pull_requests SET is_unplanned = true WHERE id = $1)
    UPDATE pull_request_workspaces SET plan_run_id = NULL WHERE pull_request_id = $1";

/// The pull request was merged or closed with a head that its plans and their approvals are not about.
pub(super) async fn forget_plans(tx: &Tx<'_>, id: PullRequestId) -> Result<(), DbError> {
    tx.execute(FORGET_PLANS, &[&id]).await.map(drop)
}

// A revert outlasts the head that it is about.
const CLEAR: &str = "
    WITH pull AS (UPDATE pull_requests SET is_unplanned = false WHERE id = $1 AND is_unplanned), kept AS (
        UPDATE pull_request_workspaces SET is_affected = false, plan_run_id = NULL, apply_run_id = NULL
        WHERE pull_request_id = $1 AND released_at IS NOT NULL AND ($2::uuid[] IS NULL OR workspace_id = ANY ($2)))
    DELETE FROM pull_request_workspaces
    WHERE pull_request_id = $1 AND released_at IS NULL AND ($2::uuid[] IS NULL OR workspace_id = ANY ($2))";
// A row with a plan keeps the base that the plan used.
const PUT: &str = "
    INSERT INTO pull_request_workspaces AS l (business_unit_id, pull_request_id, workspace_id, base_fingerprint, is_removed)
    SELECT $1, $2, new.* FROM unnest($3, $4, $5) AS new (workspace_id, base_fingerprint, is_removed)
    ON CONFLICT (pull_request_id, workspace_id) DO UPDATE SET is_removed = excluded.is_removed, is_affected = true,
        base_fingerprint = CASE WHEN l.plan_run_id IS NULL THEN excluded.base_fingerprint ELSE l.base_fingerprint END";

/// Removes all workspaces of an open pull request, or `only` some.
pub(super) async fn clear_workspaces(
    tx: &Tx<'_>,
    id: PullRequestId,
    only: Option<Vec<WorkspaceId>>,
) -> Result<(), DbError> {
    let only = only.map(|ids| Vec::from_iter(ids.iter().map(|id| id.0)));
    tx.execute(CLEAR, &[&id, &only]).await.map(drop)
}

pub(super) async fn put_workspaces(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: PullRequestId,
    impacts: &[(WorkspaceId, Impact)],
) -> Result<(), DbError> {
    let ids = Vec::from_iter(impacts.iter().map(|(id, _)| *id));
    let bases = Vec::from_iter(
        impacts.iter().map(|(_, impact)| impact.base_fingerprint.map(|digest| digest.0.to_vec())),
    );
    let removed = Vec::from_iter(impacts.iter().map(|(_, impact)| impact.is_removed));
    tx.execute(PUT, &[&unit, &id, &ids, &bases, &removed]).await.map(drop)
}

// Automatic plans ($5) stop in a pull request that nobody works on.
const SET_PLANS: &str = "
    UPDATE pull_request_workspaces l SET plan_run_id = new.run_id, apply_run_id = NULL, base_fingerprint = new.base,
        replans_until = CASE WHEN $5 THEN replans_until ELSE plumbline_now() + interval '14 days' END
    FROM unnest($2, $3, $4) AS new (workspace_id, run_id, base)
    WHERE l.pull_request_id = $1 AND l.workspace_id = new.workspace_id";

pub(super) async fn set_plans(
    tx: &Tx<'_>,
    id: PullRequestId,
    plans: &[(WorkspaceId, RunId, Impact)],
    is_replan: bool,
) -> Result<(), DbError> {
    let (workspaces, runs): (Vec<_>, Vec<_>) =
        plans.iter().map(|(workspace, run, _)| (*workspace, *run)).unzip();
    let bases = Vec::from_iter(
        plans.iter().map(|(.., impact)| impact.base_fingerprint.map(|digest| digest.0.to_vec())),
    );
    tx.execute(SET_PLANS, &[&id, &workspaces, &runs, &bases, &is_replan]).await.map(drop)
}

const SET_APPLY: &str =
    "UPDATE pull_request_workspaces SET apply_run_id = $3 WHERE pull_request_id = $1 AND workspace_id = $2";

pub(super) async fn set_apply(
    tx: &Tx<'_>,
    id: PullRequestId,
    workspace: WorkspaceId,
    run: RunId,
) -> Result<(), DbError> {
    tx.execute(SET_APPLY, &[&id, &workspace, &run]).await.map(drop)
}

// The base branch may now undo the apply, so it must not satisfy a required status any longer.
const FORGET_APPLY: &str = "
    UPDATE pull_request_workspaces l SET apply_run_id = NULL FROM runs r
    WHERE l.pull_request_id = $1 AND l.workspace_id = $2 AND r.id = l.apply_run_id AND r.approved_at IS NOT NULL";

pub(super) async fn forget_apply(
    tx: &Tx<'_>,
    id: PullRequestId,
    workspace: WorkspaceId,
) -> Result<(), DbError> {
    tx.execute(FORGET_APPLY, &[&id, &workspace]).await.map(drop)
}

const INVOLVED: &str = "
    SELECT workspace_id FROM pull_request_workspaces WHERE pull_request_id = ANY ($1)
    UNION
    SELECT workspace_id FROM pull_request_runs WHERE pull_request_id = ANY ($1)
    UNION
    SELECT w.id FROM pull_requests p JOIN workspaces w ON w.repository_id = p.repository_id
    LEFT JOIN runs r ON r.id = w.push_run_id
    WHERE p.id = ANY ($1) AND (w.held_by_pull_request_id = p.id OR r.commit_sha = p.merge_commit_sha)";

/// The workspaces that pull requests affect, hold or list, or that run their merge commit.
pub(super) async fn involved(
    query: &impl Query,
    ids: Vec<PullRequestId>,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(INVOLVED, &[&ids]).await?.iter().map(|row| row.get(0)).collect())
}

const LOCK_RUNS: &str = "
    SELECT r.id, r.allow_destroy FROM pull_request_runs e JOIN runs r ON r.id = e.run_id
    WHERE e.pull_request_id = $1 AND e.workspace_id = ANY ($2) ORDER BY r.id FOR NO KEY UPDATE OF r";

/// Locks a pull request's runs in workspaces that the caller has locked, and returns those with `allow_destroy`.
pub(super) async fn lock_runs(
    tx: &Tx<'_>,
    id: PullRequestId,
    workspaces: Vec<WorkspaceId>,
) -> Result<Vec<RunId>, DbError> {
    let rows = tx.query(LOCK_RUNS, &[&id, &workspaces]).await?;
    Ok(rows.iter().filter(|row| row.get(1)).map(|row| row.get(0)).collect())
}

const HAS_VOTES: &str = "SELECT 1 FROM run_approvals WHERE run_id = $1 LIMIT 1";

pub(super) async fn has_votes(query: &impl Query, run: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(HAS_VOTES, &[&run]).await?.is_some())
}
