//! SQL of outputs and their refresh.

use chrono::{DateTime, Utc};
use serde_json::json;

use super::outputs::Installed;
use super::sweeps_store::subject;
use super::wishes::{Cause, Subject};
use crate::formats::ids::InstanceId;
use crate::platform::db::{DbError, Query, Row, Tx};

const SET: &str = "
    UPDATE instances SET endpoint = $2, outputs_sealed = $3, secret_versions = $4, live_at = plumbline_now(), refresh_error = NULL,
        refresh_at = CASE WHEN refresh_at <= plumbline_now() THEN refresh_at END,
        module_outputs = coalesce(nullif($5::jsonb, 'null'), module_outputs)
    WHERE id = $1";

/// This also ends the retries of a failed refresh.
pub(super) async fn set(tx: &Tx<'_>, id: InstanceId, read: &Installed) -> Result<(), DbError> {
    tx.execute(
        SET,
        &[
            &id,
            &read.endpoint,
            &read.outputs_sealed,
            &json!(read.secret_versions),
            &json!(read.module_outputs),
        ],
    )
    .await
    .map(drop)
}

const REQUEST: &str = "UPDATE instances SET refresh_at = plumbline_now() WHERE id = $1";

pub(super) async fn request_refresh(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(REQUEST, &[&id]).await.map(drop)
}

const REFRESHED: &str = "
    UPDATE instances SET refresh_error = $3, refresh_at = CASE WHEN $3 IS NOT NULL
        THEN plumbline_now() + CASE WHEN refresh_error IS NULL THEN interval '1 minute' ELSE interval '1 hour' END END
    WHERE id = $1 AND refresh_at = $2";

/// Has no effect if another refresh was requested after the one that was due at `due_at`.
pub(super) async fn refreshed(
    tx: &Tx<'_>,
    id: InstanceId,
    due_at: DateTime<Utc>,
    error: Option<&str>,
) -> Result<(), DbError> {
    tx.execute(REFRESHED, &[&id, &due_at, &error]).await.map(drop)
}

const DUE: &str = concat!("
    SELECT i.id, i.business_unit_id, i.namespace IS NULL AS is_module, NULL::uuid AS secret, i.refresh_at AS due_at
    FROM instances i
    WHERE i.status = 'ready' AND i.refresh_at <= plumbline_now() AND ($1::uuid IS NULL OR i.id = $1)
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
    UNION ALL
    SELECT i.id, i.business_unit_id, i.namespace IS NULL, d.id, d.due_at
    FROM delivered_secrets d JOIN instances i ON i.id = d.instance_id
    WHERE ", include_str!("sql/is_deliverable.sql"), " AND ($1::uuid IS NULL OR i.id = $1)
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id AND t.payload -> 'deliver' ->> 'id' = d.id::text)
    ORDER BY due_at LIMIT $2");

/// The refreshes and deliveries that can start, of one instance or of all.
pub(super) async fn list_due(
    query: &impl Query,
    id: Option<InstanceId>,
    limit: i64,
) -> Result<Vec<(Subject, Cause)>, DbError> {
    let cause = |row: &Row| match (row.get("secret"), row.get("due_at")) {
        (Some(id), due_at) => Cause::Deliver { id, due_at },
        (None, due_at) => Cause::Refresh { due_at },
    };
    Ok(query.query(DUE, &[&id, &limit]).await?.iter().map(|row| (subject(row), cause(row))).collect())
}

const TRY_LOCK: &str = "SELECT 1 FROM instances WHERE id = $1 FOR UPDATE SKIP LOCKED";

pub(super) async fn try_lock(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.query_opt(TRY_LOCK, &[&id]).await?.is_some())
}
