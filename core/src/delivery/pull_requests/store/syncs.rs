//! SQL that records which pull requests need a sync.

use serde_json::json;

use crate::delivery::pull_requests::model::ListedPull;
use crate::formats::ids::{BusinessUnitId, PullRequestId, RepositoryId};
use crate::platform::db::{DbError, Query, Tx};

// The flag outlives a task that fails: the next poll queues another.
const MARK: &str = "
    INSERT INTO pull_requests (id, business_unit_id, repository_id, number) VALUES ($1, $2, $3, $4)
    ON CONFLICT (repository_id, number) DO UPDATE SET needs_sync = true RETURNING id";

/// Creates the pull request if it is unknown.
pub(crate) async fn request(
    tx: &Tx<'_>,
    new_id: PullRequestId,
    unit: BusinessUnitId,
    repository: RepositoryId,
    number: i64,
) -> Result<PullRequestId, DbError> {
    Ok(tx.query_one(MARK, &[&new_id, &unit, &repository, &number]).await?.get(0))
}

// An update time does not show a second update in the same second, or on GitLab in the same minute. So a pull request is read
// after each of the first three listings that show one time.
const NOTE_LISTING: &str = "
    INSERT INTO pull_requests AS p (id, business_unit_id, repository_id, number, head_sha, listed_update, listings)
    SELECT ($4::uuid[])[row_number() OVER ()], $1, $2, number, head_sha, updated_at, 1
    FROM jsonb_to_recordset($3) AS listed (number bigint, head_sha text, updated_at timestamptz)
    ON CONFLICT (repository_id, number) DO UPDATE SET listed_update = excluded.listed_update, needs_sync = true,
        listings = CASE WHEN p.listed_update = excluded.listed_update THEN p.listings + 1 ELSE 1 END
    WHERE p.listed_update IS DISTINCT FROM excluded.listed_update OR p.listings < 3
       OR (p.status = 'open' AND p.head_sha <> excluded.head_sha)";

pub(crate) async fn note_listing(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    repository: RepositoryId,
    listed: &[&ListedPull],
    new_ids: Vec<PullRequestId>,
) -> Result<(), DbError> {
    tx.execute(NOTE_LISTING, &[&unit, &repository, &json!(listed), &new_ids]).await.map(drop)
}

// A report that was killed has left its lease taken.
const UNFINISHED: &str = "
    SELECT id, needs_sync FROM pull_requests
    WHERE repository_id = $1 AND (needs_sync OR (
        ((report_error IS NOT NULL AND NOT is_status_rejected) OR reporting_task_id IS NOT NULL
            OR merge_retry_at <= plumbline_now())
        AND synced_at > plumbline_now() - interval '7 days'))
    ORDER BY id LIMIT 500";

/// The pull requests that need a sync (true) or only a report (false).
pub(crate) async fn unfinished(
    query: &impl Query,
    repository: RepositoryId,
) -> Result<Vec<(PullRequestId, bool)>, DbError> {
    Ok(query.query(UNFINISHED, &[&repository]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}
