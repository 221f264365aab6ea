//! SQL of instance health.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};

use super::rules;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::platform::db::{DbError, Query, Tx};

const SET: &str = "
    UPDATE instances i
    SET health = CASE WHEN $2::text IS NULL THEN 'healthy' ELSE 'down' END, health_reason = $2,
        health_checked_at = coalesce($3, plumbline_now())
    FROM instances earlier WHERE i.id = $1 AND earlier.id = i.id
    RETURNING earlier.health = 'down'";

/// Sets the health of a locked instance. Returns whether it was down before.
pub(super) async fn set(
    tx: &Tx<'_>,
    id: InstanceId,
    reason: Option<&str>,
    checked_at: Option<DateTime<Utc>>,
) -> Result<bool, DbError> {
    Ok(tx.query_one(SET, &[&id, &reason, &checked_at]).await?.get(0))
}

/// Stores a scan's result for the instances that neither went down nor recovered. Returns the others, each with its reason.
pub(super) async fn confirm(
    query: &impl Query,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    unready: &BTreeMap<String, String>,
    limit: i64,
) -> Result<Vec<(InstanceId, Option<String>)>, DbError> {
    let releases: Vec<&str> = unready.keys().map(String::as_str).collect();
    let reasons: Vec<String> = unready.values().map(|why| rules::health_reason(why)).collect();
    let sql = include_str!("sql/confirm_health.sql");
    let rows = query.query(sql, &[&cluster, &began_at, &releases, &reasons, &limit]).await?;
    Ok(rows.iter().map(|row| (row.get("id"), row.get("reason"))).collect())
}
