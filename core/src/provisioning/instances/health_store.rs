//! SQL of instance health.

use chrono::{DateTime, Utc};

use super::observations::Observed;
use super::{InstanceHealth, rules};
use crate::formats::ids::{ClusterId, InstanceId, RunId};
use crate::formats::protocol::instance_checks::Health;
use crate::platform::db::{DbError, Query, Row, Tx};

const SET: &str = "
    UPDATE instances i
    SET health = $4, health_reason = $2, health_checked_at = coalesce($3, plumbline_now()), failed_check_id = NULL,
        down_since = CASE WHEN $4 = 'down' AND i.health = 'down' THEN i.down_since WHEN $4 = 'down' THEN coalesce($3, plumbline_now()) END
    FROM instances earlier WHERE i.id = $1 AND earlier.id = i.id
    RETURNING earlier.health = 'down'";

/// Sets the health of a locked instance. Returns whether it was down before.
pub(super) async fn set(
    tx: &Tx<'_>,
    id: InstanceId,
    health: InstanceHealth,
    reason: Option<&str>,
    checked_at: Option<DateTime<Utc>>,
) -> Result<bool, DbError> {
    Ok(tx.query_one(SET, &[&id, &reason, &checked_at, &health.as_str()]).await?.get(0))
}

const SET_FAILED_CHECK: &str = "UPDATE instances SET failed_check_id = $2 WHERE id = $1";

/// Lasts until the next [`set`].
pub(super) async fn set_failed_check(tx: &Tx<'_>, id: InstanceId, check: RunId) -> Result<(), DbError> {
    tx.execute(SET_FAILED_CHECK, &[&id, &check]).await.map(drop)
}

const NOTE_DOWN_NOTIFICATION: &str = "
    UPDATE instances SET down_notified_at = plumbline_now()
    WHERE id = $1 AND (down_notified_at IS NULL OR down_notified_at <= plumbline_now() - interval '1 hour')";

/// Records a notification that the instance is down. Returns false instead if there was one in the last hour.
pub(super) async fn note_down_notification(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.execute(NOTE_DOWN_NOTIFICATION, &[&id]).await? == 1)
}

const OUTSIDE_RUN: &str = concat!(
    "SELECT r.id FROM workspaces w, LATERAL (",
    include_str!("sql/outside_run.sql"),
    ") r WHERE w.instance_id = $1"
);

pub(super) async fn find_outside_run(query: &impl Query, id: InstanceId) -> Result<Option<RunId>, DbError> {
    Ok(query.query_opt(OUTSIDE_RUN, &[&id]).await?.map(|row| row.get(0)))
}

const FOLLOW_RUNS: &str = concat!("
    WITH ended AS MATERIALIZED (
        SELECT i.id, r.id AS run_id FROM instances i JOIN workspaces w ON w.instance_id = i.id, LATERAL (", include_str!("sql/outside_run.sql"), ") r
        WHERE i.status = 'ready' AND i.refresh_at IS NULL AND r.completed_at IS NOT NULL AND r.id IS DISTINCT FROM i.seen_run_id
        FOR NO KEY UPDATE OF i SKIP LOCKED)
    UPDATE instances i SET refresh_at = plumbline_now(), seen_run_id = ended.run_id FROM ended WHERE i.id = ended.id");

/// Requests a refresh of each Terraform instance whose workspace has a new drift check or manual apply.
pub(super) async fn follow_runs(query: &impl Query) -> Result<(), DbError> {
    query.execute(FOLLOW_RUNS, &[]).await.map(drop)
}

const FORGET: &str = "
    UPDATE instances SET health = 'unknown', health_reason = NULL, degraded = NULL
    WHERE id IN (SELECT id FROM instances
                 WHERE cluster_id = $1 AND status = 'ready' AND health <> 'unknown' AND health_checked_at < $2
                 FOR NO KEY UPDATE SKIP LOCKED)";

pub(super) async fn forget(tx: &Tx<'_>, cluster: ClusterId, began_at: DateTime<Utc>) -> Result<(), DbError> {
    tx.execute(FORGET, &[&cluster, &began_at]).await?;
    Ok(())
}

/// Stores a scan's result for the instances that neither went down nor recovered. Returns the others, each with its health.
pub(super) async fn confirm(
    query: &impl Query,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    observed: &Observed,
    checked: Option<Vec<String>>,
    limit: i64,
) -> Result<Vec<(InstanceId, Health)>, DbError> {
    let releases: Vec<&str> = observed.unready.keys().map(String::as_str).collect();
    let reasons: Vec<String> = observed.unready.values().map(|why| rules::health_reason(why)).collect();
    let wanting: Vec<&str> = observed.wanting_pods.iter().map(String::as_str).collect();
    let sql = include_str!("sql/confirm_health.sql");
    let rows =
        query.query(sql, &[&cluster, &began_at, &releases, &reasons, &limit, &wanting, &checked]).await?;
    let health = |row: &Row| match row.get("reason") {
        Some(reason) => Health::Down(reason),
        None if row.get("is_checked") => Health::Healthy,
        None => Health::Unknown,
    };
    Ok(rows.iter().map(|row| (row.get("id"), health(row))).collect())
}
