//! SQL of the lease that lets one task at a time write the comment and the statuses of a pull request.

use super::Stored;
use crate::formats::ids::{PullRequestId, TaskId};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::ClaimedTask;

// Taken before the row is read, so that it has the digests and the lease that the previous report left.
const SERIALIZE: &str = "
    SELECT pg_advisory_xact_lock(hashtextextended('forge_report:' || repository_id::text, 0)) FROM pull_requests WHERE id = $1";

pub(crate) async fn serialize(tx: &Tx<'_>, id: PullRequestId) -> Result<(), DbError> {
    tx.execute(SERIALIZE, &[&id]).await.map(drop)
}

// Two reports at once could each create a comment, or write statuses out of order. A lease ends with its holder's attempt.
const TAKE: &str = "
    UPDATE pull_requests p SET reporting_task_id = $2, reporting_sha = head_sha
    WHERE id = $1 AND NOT EXISTS (
        SELECT 1 FROM pull_requests o JOIN tasks t ON t.id = o.reporting_task_id
        WHERE o.repository_id = p.repository_id AND (o.id = p.id OR o.reporting_sha = p.head_sha)
          AND t.id <> $2 AND t.status = 'running')";

pub(crate) async fn take(tx: &Tx<'_>, id: PullRequestId, holder: TaskId) -> Result<bool, DbError> {
    Ok(tx.execute(TAKE, &[&id, &holder]).await? > 0)
}

const TAKE_HEAD: &str = "
    UPDATE pull_requests p SET reporting_task_id = $2, reporting_sha = $4
    WHERE repository_id = $3 AND (id = $1 OR (head_sha = $4 AND status IS NOT NULL)) AND NOT EXISTS (
        SELECT 1 FROM pull_requests o JOIN tasks t ON t.id = o.reporting_task_id
        WHERE o.repository_id = $3 AND (o.id = $1 OR $4 IN (o.head_sha, o.reporting_sha))
          AND t.id <> $2 AND t.status = 'running')";

/// Gives a sync the leases of its pull request and of the others with `head`, until its task ends. False if one of them is
/// taken, or if another sync has completed since `stored` was read.
pub(crate) async fn take_head(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    stored: &Stored,
    head: &str,
) -> Result<bool, DbError> {
    let (id, holder) = (PullRequestId(task.subject_id), task.lease.task_id);
    serialize(tx, id).await?;
    let now = super::lock(tx, task.business_unit_id, id).await?;
    Ok(now.is_some_and(|now| now.sync_version == stored.sync_version)
        && tx.execute(TAKE_HEAD, &[&id, &holder, &stored.repository_id, &head]).await? > 0)
}

// The lease of an earlier attempt would otherwise let two retried reports wait for each other.
const GIVE_UP: &str =
    "UPDATE pull_requests SET reporting_task_id = NULL WHERE id = $1 AND reporting_task_id = $2";

pub(crate) async fn give_up(tx: &Tx<'_>, id: PullRequestId, holder: TaskId) -> Result<(), DbError> {
    tx.execute(GIVE_UP, &[&id, &holder]).await.map(drop)
}

const IS_BUSY: &str = "
    SELECT 1 FROM pull_request_workspaces l JOIN runs r ON r.id IN (l.plan_run_id, l.apply_run_id)
    WHERE l.pull_request_id = $1 AND r.completed_at IS NULL AND r.status <> 'awaiting_approval' AND NOT r.waiting LIMIT 1";

pub(crate) async fn is_busy(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_BUSY, &[&id]).await?.is_some())
}

// The `apply` status may be green only because of a change that a revert can undo at any time.
const IS_URGENT: &str = "
    SELECT 1 FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
    LEFT JOIN runs plan ON plan.id = l.plan_run_id
    WHERE p.id = $1 AND p.status = 'open' AND l.released_at IS NOT NULL
      AND (l.released_at > p.reported_at OR NOT plan.has_changes) LIMIT 1";

pub(crate) async fn is_urgent(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_URGENT, &[&id]).await?.is_some())
}

/// How a report ended.
pub(crate) struct Ending<'a> {
    pub(crate) error: Option<&'a str>,
    pub(crate) has_written: bool,
    pub(crate) is_rejected: bool,
    pub(crate) is_busy: bool,
}

const SAVE: &str = "
    UPDATE pull_requests
    SET comment_id = $3, published = $4, report_error = $5, is_status_rejected = $7, reporting_task_id = NULL,
        reported_at = CASE WHEN $6 THEN plumbline_now() ELSE reported_at END,
        progress_reports = CASE WHEN NOT $8 THEN 0 WHEN $6 THEN progress_reports + 1 ELSE progress_reports END
    WHERE id = $1 AND reporting_task_id = $2";

pub(crate) async fn end(
    query: &impl Query,
    id: PullRequestId,
    holder: TaskId,
    stored: &Stored,
    ending: Ending<'_>,
) -> Result<(), DbError> {
    let Ending { error, has_written, is_rejected, is_busy } = ending;
    let Stored { comment_id, published, .. } = stored;
    query
        .execute(SAVE, &[&id, &holder, comment_id, published, &error, &has_written, &is_rejected, &is_busy])
        .await
        .map(drop)
}

const HASTEN: &str = "
    UPDATE pull_requests SET progress_reports = 0, reported_at = CASE WHEN NOT $2 THEN reported_at END WHERE id = $1";

/// Returns to the shortest gap. With `has_new_code` there is none, because the commit may be green from before.
pub(crate) async fn hasten(tx: &Tx<'_>, id: PullRequestId, has_new_code: bool) -> Result<(), DbError> {
    tx.execute(HASTEN, &[&id, &has_new_code]).await.map(drop)
}
