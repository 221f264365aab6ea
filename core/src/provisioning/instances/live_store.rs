//! SQL of the live state of releases. A scan says nothing about what was recorded after it began, or has a task.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::live::Watched;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::protocol::instance_checks::LiveState;
use crate::platform::db::{DbError, Query, Tx};

/// UIDs or resource versions by name.
type Versions = BTreeMap<String, String>;

const SET: &str = "UPDATE instances SET live = $2::jsonb - '{health,running,declared}'::text[], live_at = plumbline_now() WHERE id = $1";

pub(super) async fn set(tx: &Tx<'_>, id: InstanceId, live: &LiveState) -> Result<(), DbError> {
    tx.execute(SET, &[&id, &json!(live)]).await.map(drop)
}

const KINDS: &str = "
    SELECT kind, array_agg(i.namespace || '/' || i.release_name)
    FROM instances i, jsonb_array_elements(i.live -> 'kinds') AS kind
    WHERE i.cluster_id = $1 AND i.status = 'ready' GROUP BY kind ORDER BY kind";
const OBJECTS: &str = "
    SELECT namespace || '/' || release_name, live -> 'objects' FROM instances
    WHERE cluster_id = $1 AND status = 'ready' AND live ? 'objects'";
const HAS_SECRETS: &str = "
    SELECT EXISTS (SELECT 1 FROM instances WHERE cluster_id = $1 AND status = 'ready' AND secret_versions <> '{}')
        OR EXISTS (SELECT 1 FROM delivered_secrets d JOIN catalog_namespaces n ON n.id = d.namespace_id WHERE n.cluster_id = $1)";

pub(super) async fn watched(query: &impl Query, cluster: ClusterId) -> Result<Watched, DbError> {
    let rows = query.query(KINDS, &[&cluster]).await?;
    let kinds =
        rows.iter().map(|row| Ok((decode(row.get(0))?, row.get(1)))).collect::<Result<_, DbError>>()?;
    let rows = query.query(OBJECTS, &[&cluster]).await?;
    let objects =
        rows.iter().map(|row| Ok((row.get(0), decode(row.get(1))?))).collect::<Result<_, DbError>>()?;
    Ok(Watched { kinds, objects, has_secrets: query.query_one(HAS_SECRETS, &[&cluster]).await?.get(0) })
}

const LOST: &str = "
    SELECT i.id, jsonb_object_agg(claim.key, claim.value)
    FROM instances i, jsonb_each_text(i.live -> 'claims') AS claim
    WHERE i.cluster_id = $1 AND i.status = 'ready' AND i.live_at < $2
      AND $3::jsonb ->> (i.namespace || '/' || claim.key) IS DISTINCT FROM claim.value
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.subject_id = i.id)
    GROUP BY i.id ORDER BY i.id LIMIT $4";

pub(super) async fn list_lost(
    query: &impl Query,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    uids: &Versions,
    limit: i64,
) -> Result<Vec<(InstanceId, Versions)>, DbError> {
    let rows = query.query(LOST, &[&cluster, &began_at, &json!(uids), &limit]).await?;
    rows.iter().map(|row| Ok((row.get(0), decode(row.get(1))?))).collect()
}

// The claims leave the record, so that each loss is reported once.
const ADD_LOST: &str = "
    UPDATE instances SET lost_claims = ARRAY(SELECT DISTINCT unnest(lost_claims || $2) ORDER BY 1),
        live = jsonb_set(live, '{claims}', (live -> 'claims') - $2::text[])
    WHERE id = $1";

pub(super) async fn add_lost(tx: &Tx<'_>, id: InstanceId, claims: &[&str]) -> Result<(), DbError> {
    tx.execute(ADD_LOST, &[&id, &claims]).await.map(drop)
}

const ACCEPT_LOSS: &str = "UPDATE instances SET lost_claims = '{}' WHERE id = $1 AND lost_claims <> '{}'";

pub(super) async fn accept_loss(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(ACCEPT_LOSS, &[&id]).await.map(drop)
}

/// Returns whether anything became due.
pub(super) async fn request_changed(
    query: &impl Query,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    versions: &Versions,
) -> Result<bool, DbError> {
    let sql = include_str!("sql/request_changed.sql");
    Ok(query.query_one(sql, &[&cluster, &began_at, &json!(versions)]).await?.get(0))
}

fn decode<T: DeserializeOwned>(value: Value) -> Result<T, DbError> {
    serde_json::from_value(value).map_err(|error| DbError::Row(error.to_string()))
}
