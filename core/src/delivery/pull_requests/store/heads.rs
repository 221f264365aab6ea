//! SQL of the pull requests that share a head commit, and of its statuses.

use chrono::{DateTime, Utc};

use crate::delivery::pull_requests::model::PullRequest;
use crate::formats::ids::{PullRequestId, RepositoryId};
use crate::platform::db::{DbError, Query};

const SHARING: &str = "
    SELECT id, number, status, base_branch FROM pull_requests
    WHERE repository_id = $1 AND head_sha = $2 AND status IS NOT NULL ORDER BY number";

/// The ID, number, status and base branch of each pull request with this head.
pub(crate) async fn sharing(
    query: &impl Query,
    pull: &PullRequest,
) -> Result<Vec<(PullRequestId, i64, String, String)>, DbError> {
    let rows = query.query(SHARING, &[&pull.repository_id, &pull.head_sha]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1), row.get(2), row.get(3))).collect())
}

const RELATED: &str = "
    SELECT o.id FROM pull_requests p JOIN pull_requests o ON o.repository_id = p.repository_id AND o.id <> p.id
    WHERE p.id = $1 AND o.head_sha IN (p.head_sha, $2) AND o.status IS NOT NULL";

/// The other pull requests whose statuses may depend on this one, or did so at its previous head.
pub(crate) async fn related(
    query: &impl Query,
    id: PullRequestId,
    previous_head: &str,
) -> Result<Vec<PullRequestId>, DbError> {
    Ok(query.query(RELATED, &[&id, &previous_head]).await?.iter().map(|row| row.get(0)).collect())
}

const FORGET: &str = "
    UPDATE pull_requests SET published = published || jsonb_build_object($2::text, NULL)
    WHERE repository_id = $1 AND published ->> $2::text IS NOT NULL";

/// Call this before a status is written: no pull request knows any longer what the forge shows under that key.
pub(crate) async fn forget(query: &impl Query, repository: RepositoryId, key: &str) -> Result<(), DbError> {
    query.execute(FORGET, &[&repository, &key]).await.map(drop)
}

// Pull requests that were open when the repository was connected get no sync until they are updated.
const AWAITS_SYNC: &str = "
    SELECT 1 FROM repositories r
    WHERE r.id = $1 AND (r.pull_requests_since <= $3
        OR EXISTS (SELECT 1 FROM pull_requests p WHERE p.repository_id = r.id AND p.number = $2 AND p.needs_sync))";

pub(crate) async fn awaits_sync(
    query: &impl Query,
    repository: RepositoryId,
    number: i64,
    updated_at: DateTime<Utc>,
) -> Result<bool, DbError> {
    Ok(query.query_opt(AWAITS_SYNC, &[&repository, &number, &updated_at]).await?.is_some())
}

// A new commit has no status, and a request for every push would use up the forge's quota.
const MAY_HAVE_STATUS: &str = "
    SELECT 1 FROM pull_requests
    WHERE repository_id = $1 AND status IS NOT NULL AND (head_sha = $2 OR published ? $3) LIMIT 1";

pub(crate) async fn may_have_status(
    query: &impl Query,
    repository: RepositoryId,
    head: &str,
    key: &str,
) -> Result<bool, DbError> {
    Ok(query.query_opt(MAY_HAVE_STATUS, &[&repository, &head, &key]).await?.is_some())
}

// Every poll repeats a sync that has failed.
const IS_REVOKED: &str = "
    SELECT 1 FROM pull_requests
    WHERE id = $1 AND reporting_sha = $2 AND reporting_task_id IS NOT NULL AND report_error IS NOT NULL";

pub(crate) async fn is_revoked(query: &impl Query, id: PullRequestId, head: &str) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_REVOKED, &[&id, &head]).await?.is_some())
}
