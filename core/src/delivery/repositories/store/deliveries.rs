//! SQL of stored webhook deliveries. `delivery::webhooks` inserts them.

use chrono::{DateTime, Utc};

use crate::delivery::repositories::{Delivery, DeliveryVerdict};
use crate::formats::forges::ForgeKind;
use crate::formats::ids::{BusinessUnitId, RepositoryId};
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::platform::page::PageRequest;

const LIST: &str = "
    SELECT id, repository_id, forge, delivery_key, event, branch, commit_sha, pull_request_number, verdict, reason, created_at
    FROM deliveries
    WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR repository_id = $2)
      AND ($3::uuid IS NULL OR id < $3) AND created_at >= (SELECT plumbline_now()) - interval '30 days'
    ORDER BY id DESC LIMIT $4";

pub(in crate::delivery::repositories) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    repository: Option<RepositoryId>,
    page: PageRequest,
) -> Result<Vec<Delivery>, DbError> {
    query
        .query(LIST, &[&unit, &repository, &page.cursor, &(page.limit + 1)])
        .await?
        .iter()
        .map(delivery)
        .collect()
}

fn delivery(row: &Row) -> Result<Delivery, DbError> {
    let invalid = |column: &str| DbError::Row(format!("deliveries.{column} has an unknown value"));
    Ok(from_row!(Delivery {
        id,
        repository_id,
        forge: ForgeKind::parse(row.get("forge")).ok_or_else(|| invalid("forge"))?,
        delivery_key,
        event,
        branch,
        commit_sha,
        pull_request_number,
        verdict: DeliveryVerdict::parse(row.get("verdict")).ok_or_else(|| invalid("verdict"))?,
        reason,
        created_at,
        ..row
    }))
}

/// Selects deliveries by what they were about.
#[derive(Clone, Copy)]
pub(crate) enum Subject<'a> {
    Branch(&'a str),
    /// Everything but pull requests and these branches.
    Repository(&'a [&'a str]),
    PullRequest(i64),
}

const RESOLVE: &str = "
    UPDATE deliveries SET verdict = $5, reason = $6
    WHERE repository_id = $1 AND created_at <= $2 AND verdict IN ('queued', 'failed')
      AND ($3::text IS NULL OR branch = $3) AND pull_request_number IS NOT DISTINCT FROM $4
      AND coalesce(branch, '') <> ALL ($7)";

/// Records the result of a sync on the deliveries that arrived before it started.
pub(crate) async fn resolve(
    query: &impl Query,
    repository: RepositoryId,
    started_at: DateTime<Utc>,
    subject: Subject<'_>,
    (verdict, reason): (DeliveryVerdict, &str),
) -> Result<(), DbError> {
    let (branch, number, except): (_, _, &[&str]) = match subject {
        Subject::Branch(branch) => (Some(branch), None, &[]),
        Subject::Repository(except) => (None, None, except),
        Subject::PullRequest(number) => (None, Some(number), &[]),
    };
    let verdict = verdict.as_str();
    query
        .execute(RESOLVE, &[&repository, &started_at, &branch, &number, &verdict, &reason, &except])
        .await
        .map(drop)
}

const PUSHED: &str = "
    WITH pending AS (
        SELECT DISTINCT commit_sha, previous_sha FROM deliveries
        WHERE repository_id = $1 AND branch = $2 AND commit_sha IS NOT NULL AND created_at <= $3 AND verdict IN ('queued', 'failed')
        LIMIT 100)
    SELECT commit_sha FROM pending
    UNION
    SELECT p.previous_sha FROM pending p
    WHERE p.previous_sha <> $4
      AND NOT EXISTS (SELECT FROM deliveries d WHERE d.repository_id = $1 AND d.branch = $2 AND d.commit_sha = p.previous_sha)";

/// The commits of the pushes to a branch that no sync has handled. That includes a push whose delivery was lost, if a
/// later push started from its commit instead of `synced_tip`.
pub(crate) async fn pushed(
    query: &impl Query,
    repository: RepositoryId,
    branch: &str,
    synced_tip: Option<&str>,
    until: DateTime<Utc>,
) -> Result<Vec<String>, DbError> {
    let rows = query.query(PUSHED, &[&repository, &branch, &until, &synced_tip]).await?;
    Ok(rows.iter().map(|row| row.get(0)).collect())
}

// Approval rules need the pusher of a commit for as long as a run can contain, repeat or promote it.
const PURGE: &str = "
    DELETE FROM deliveries WHERE id IN (
        SELECT id FROM deliveries
        WHERE created_at < plumbline_now() - interval '30 days' AND sender_account IS NULL LIMIT 10000)";

pub(in crate::delivery::repositories) async fn purge(query: &impl Query) -> Result<u64, DbError> {
    query.execute(PURGE, &[]).await
}
