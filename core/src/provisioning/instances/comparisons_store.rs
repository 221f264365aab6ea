//! SQL of what operations left in a cluster, and of the differences from it.

use chrono::{DateTime, Utc};
use tokio_postgres::types::Json;

use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::releases::running::{Differences, Running};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

/// A ready instance as it was last compared.
pub(super) struct Known {
    pub(super) id: InstanceId,
    /// `namespace/release`.
    pub(super) release: String,
    pub(super) installation: Option<Running>,
    pub(super) differences: Differences,
}

const LIST: &str = "
    SELECT id, namespace || '/' || release_name AS release, installation, outdated_pods, changed_elsewhere, degraded
    FROM instances WHERE cluster_id = $1 AND status = 'ready'";

pub(super) async fn list(query: &impl Query, cluster: ClusterId) -> Result<Vec<Known>, DbError> {
    let known = |row: &Row| {
        Ok(from_row!(Known { id, release, installation: left(row)?, differences: differences(row), ..row }))
    };
    query.query(LIST, &[&cluster]).await?.iter().map(known).collect()
}

pub(super) fn differences(row: &Row) -> Differences {
    from_row!(Differences {
        outdated: row.get("outdated_pods"),
        changed: row.get("changed_elsewhere"),
        degraded,
        ..row
    })
}

fn left(row: &Row) -> Result<Option<Running>, DbError> {
    Ok(row.try_get::<_, Option<Json<Running>>>("installation")?.map(|Json(running)| running))
}

const INSTALLATION: &str = "SELECT installation FROM instances WHERE id = $1";

pub(super) async fn installation(query: &impl Query, id: InstanceId) -> Result<Option<Running>, DbError> {
    left(&query.query_one(INSTALLATION, &[&id]).await?)
}

// A refresh may record nothing, so it is requested only once a day.
const REQUEST_RECORDS: &str = "
    UPDATE instances SET refresh_at = plumbline_now() WHERE id IN (
        SELECT id FROM instances
        WHERE id = ANY ($1) AND refresh_at IS NULL AND (live_at IS NULL OR live_at < plumbline_now() - interval '1 day')
        FOR NO KEY UPDATE SKIP LOCKED)";

/// A refresh records the installation of an instance that has no such record.
pub(super) async fn request_records(query: &impl Query, ids: Vec<InstanceId>) -> Result<(), DbError> {
    query.execute(REQUEST_RECORDS, &[&ids]).await.map(drop)
}

const IS_CHANGED: &str = "SELECT 1 FROM instances WHERE id = $1 AND changed_elsewhere IS NOT NULL";

pub(super) async fn is_changed(query: &impl Query, id: InstanceId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_CHANGED, &[&id]).await?.is_some())
}

const SET_INSTALLATION: &str = "UPDATE instances SET installation = $2 WHERE id = $1";

pub(super) async fn set_installation(
    tx: &Tx<'_>,
    id: InstanceId,
    left: Option<&Running>,
) -> Result<(), DbError> {
    tx.execute(SET_INSTALLATION, &[&id, &left.map(|left| serde_json::json!(left))]).await.map(drop)
}

// An upgrade takes effect when its pods are replaced.
const SET: &str = "
    UPDATE instances SET outdated_pods = $2, changed_elsewhere = $3, degraded = $4,
        upgraded_at = CASE WHEN upgraded_at IS NOT NULL AND outdated_pods IS NOT NULL THEN plumbline_now() ELSE upgraded_at END
    WHERE id = $1";

pub(super) async fn set(tx: &Tx<'_>, id: InstanceId, found: &Differences) -> Result<(), DbError> {
    tx.execute(SET, &[&id, &found.outdated, &found.changed, &found.degraded]).await.map(drop)
}

const IS_IDLE_SINCE: &str = "
    SELECT 1 FROM instances i
    WHERE id = $1 AND status = 'ready' AND greatest(status_changed_at, live_at) < $2
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)";

/// Whether a scan that began at this time has the newest facts.
pub(super) async fn is_idle_since(tx: &Tx<'_>, id: InstanceId, at: DateTime<Utc>) -> Result<bool, DbError> {
    Ok(tx.query_opt(IS_IDLE_SINCE, &[&id, &at]).await?.is_some())
}
