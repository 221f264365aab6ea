//! SQL of pull requests, their workspaces and their commands.

pub(super) mod dependencies;
pub(super) mod directories;
pub(super) mod dropped_approvals;
pub(super) mod heads;
pub(super) mod identities;
pub(super) mod leases;
pub(super) mod merges;
pub(super) mod proposals;
pub(super) mod replans;
pub(super) mod replies;
pub(super) mod reports;
pub(super) mod reverts;
pub(super) mod reviews;
pub(super) mod run_list;
pub(super) mod syncs;
mod workspaces;

use chrono::{DateTime, Utc};
use serde_json::Value;

use super::model::{Automation, PullRequest};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId};
use crate::platform::db::{DbError, Param, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;
use crate::targets::changes::ImportWarning;
use crate::targets::forges::ForgePullRequest;

pub(super) use workspaces::*;

/// A pull request with the progress of its syncs and reports.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) repository_id: RepositoryId,
    pub(crate) number: i64,
    /// Without its workspaces; `None` until the forge has been read.
    pub(crate) shown: Option<PullRequest>,
    pub(crate) queue_commit_sha: Option<String>,
    pub(crate) is_landed: bool,
    pub(crate) is_unplanned: bool,
    pub(crate) import_warnings: Vec<ImportWarning>,
    pub(crate) sync_version: i64,
    pub(crate) comment_id: Option<i64>,
    pub(crate) published: Value,
    pub(crate) reported_at: Option<DateTime<Utc>>,
    pub(crate) progress_reports: i32,
    /// The database's time when the row was read.
    pub(crate) now: DateTime<Utc>,
}

macro_rules! select {
    ($rest:literal) => {
        concat!("SELECT id, business_unit_id, repository_id, number, status, title, url, author, is_draft, is_fork, head_branch, head_sha,
                    base_branch, merge_commit_sha, queue_commit_sha, notice, is_landed, is_unplanned, sync_version, comment_id,
                    published, reported_at, report_error, progress_reports, import_warnings, plumbline_now() AS now
             FROM pull_requests WHERE ($1::uuid IS NULL OR business_unit_id = $1) ", $rest)
    };
}

fn stored(row: &Row) -> Stored {
    let shown = row.get::<_, Option<&str>>("status").and_then(PullRequestStatus::parse).map(|status| {
        from_row!(PullRequest {
            id,
            business_unit_id,
            repository_id,
            number,
            status: status,
            title,
            url,
            author,
            is_draft,
            is_fork,
            head_branch,
            head_sha,
            base_branch,
            merge_commit_sha,
            notice,
            report_error,
            workspaces: Vec::new(),
            ..row
        })
    });
    from_row!(Stored {
        repository_id,
        number,
        shown: shown,
        queue_commit_sha,
        is_landed,
        is_unplanned,
        import_warnings: serde_json::from_value(row.get("import_warnings")).unwrap_or_default(),
        sync_version,
        comment_id,
        published,
        reported_at,
        progress_reports,
        now,
        ..row
    })
}

const FIND: &str = select!("AND id = $2");
const LOCK: &str = select!("AND id = $2 FOR NO KEY UPDATE");
const LIST: &str = select!(
    "AND status IS NOT NULL AND ($2::uuid IS NULL OR repository_id = $2) AND ($3::text IS NULL OR status = $3)
     AND ($4::uuid IS NULL OR id < $4) ORDER BY id DESC LIMIT $5"
);

pub(crate) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: PullRequestId,
) -> Result<Option<Stored>, DbError> {
    Ok(query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(stored))
}

pub(crate) async fn lock(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: PullRequestId,
) -> Result<Option<Stored>, DbError> {
    Ok(tx.query_opt(LOCK, &[&unit, &id]).await?.as_ref().map(stored))
}

pub(crate) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    (repository, status): (Option<RepositoryId>, Option<PullRequestStatus>),
    page: PageRequest,
) -> Result<Vec<PullRequest>, DbError> {
    let status = status.map(PullRequestStatus::as_str);
    let rows = query.query(LIST, &[&unit, &repository, &status, &page.cursor, &(page.limit + 1)]).await?;
    Ok(rows.iter().filter_map(|row| stored(row).shown).collect())
}

const SYNCED: &str = "
    UPDATE pull_requests
    SET status = $2, title = left($3, 500), url = $4, author = $5, author_account = $6, is_draft = $7, is_fork = $8,
        head_branch = $9, head_sha = $10, base_branch = $11, merge_commit_sha = $12, notice = $13, needs_sync = false,
        sync_version = sync_version + 1, synced_at = plumbline_now()
    WHERE id = $1";

pub(crate) async fn synced(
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

const SET_NOTICE: &str = "UPDATE pull_requests SET notice = $2 WHERE id = $1";

pub(crate) async fn set_notice(tx: &Tx<'_>, id: PullRequestId, notice: &str) -> Result<(), DbError> {
    tx.execute(SET_NOTICE, &[&id, &notice]).await.map(drop)
}

const SYNC_FAILED: &str = "UPDATE pull_requests SET needs_sync = $2, report_error = $3 WHERE id = $1";

pub(crate) async fn sync_failed(
    tx: &Tx<'_>,
    id: PullRequestId,
    retries: bool,
    why: &str,
) -> Result<(), DbError> {
    tx.execute(SYNC_FAILED, &[&id, &retries, &why]).await.map(drop)
}

const AUTOMATION: &str = "
    SELECT r.count_reviews_since, r.auto_merge, p.merge_refusal, r.required_checks_only, r.atlantis_commands
    FROM pull_requests p JOIN repositories r ON r.id = p.repository_id WHERE p.id = $1";

pub(crate) async fn automation(query: &impl Query, id: PullRequestId) -> Result<Automation, DbError> {
    let row = query.query_one(AUTOMATION, &[&id]).await?;
    Ok(Automation {
        reviews_since: row.get(0),
        merges: row.get(1),
        merge_refusal: row.get(2),
        required_checks_only: row.get(3),
        atlantis_commands: row.get(4),
    })
}
