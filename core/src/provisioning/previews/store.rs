//! SQL of previews.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use super::samples::SERVICE;
use super::{InstancePreview, Preview, PreviewFinding, PreviewGroup, Shape};
use crate::formats::ids::{BusinessUnitId, ClusterId, InstanceId, PreviewId};
use crate::platform::db::{DbError, Query, Tx, from_row};
use crate::provisioning::catalog::store::Sizes;
use crate::provisioning::catalog::{AcceptedFindings, Target, Upgrade};

const BEGIN: &str = "INSERT INTO previews (id, accepted_findings) VALUES ($1, $2)";

pub(super) async fn begin(tx: &Tx<'_>, id: PreviewId, accepted: Option<Value>) -> Result<(), DbError> {
    tx.execute(BEGIN, &[&id, &accepted]).await.map(drop)
}

// Targets only of services with an instance to look at: a preview that has shown nothing of one must not hold it to nothing.
const INSERT: &str = "
    WITH size AS (
        SELECT * FROM unnest($2::text[], $3::text[], $4::jsonb[], $5::bytea[]) AS size (service, name, target, digest)
    ), behind AS (
        SELECT * FROM unnest($6::uuid[], $7::text[], $8::jsonb[]) AS behind (id, service, inputs)
    ), targets AS (
        INSERT INTO preview_targets (preview_id, service, size, target, digest, is_binding)
        -- The preview of another service's edit must not halt a rollout that is running without one.
        SELECT $1, service, name, target, digest, NOT EXISTS (
            SELECT 1 FROM service_sizes z JOIN services s ON s.name = z.service
            WHERE (z.service, z.digest) = (size.service, size.digest) AND s.rollout_state = 'rolling' AND NOT EXISTS (
                SELECT 1 FROM preview_targets t WHERE (t.service, t.digest) = (z.service, z.digest) AND t.is_binding))
        FROM size WHERE service IN (SELECT service FROM behind)
    )
    INSERT INTO preview_results (preview_id, instance_id, service, inputs) SELECT $1, id, service, inputs FROM behind";

/// Adds the preview of a catalog file.
pub(super) async fn insert(
    tx: &Tx<'_>,
    id: PreviewId,
    sizes: &Sizes<'_>,
    upgrades: &[Upgrade],
) -> Result<(), DbError> {
    let (ids, services, inputs): (Vec<InstanceId>, Vec<&str>, Vec<Value>) =
        upgrades.iter().map(|it| (it.id, it.service.as_str(), json!(it.inputs))).collect();
    tx.execute(
        INSERT,
        &[&id, &sizes.services, &sizes.names, &sizes.targets, &sizes.digests, &ids, &services, &inputs],
    )
    .await
    .map(drop)
}

const INSERT_RESULT: &str = "
    INSERT INTO preview_results (preview_id, instance_id, service, inputs, target) VALUES ($1, $2, $3, $4, $5)";

/// Adds a tenant's update or a sample.
pub(super) async fn insert_result(
    tx: &Tx<'_>,
    id: PreviewId,
    update: &Upgrade,
    target: &Target,
) -> Result<(), DbError> {
    tx.execute(INSERT_RESULT, &[&id, &update.id, &update.service, &json!(update.inputs), &json!(target)])
        .await
        .map(drop)
}

// The results of a catalog file have no target, or are of a sample. They are not for tenants.
const FIND_OWN: &str = "
    SELECT r.target ->> 'version' AS version, r.inputs, r.shape, r.error, r.findings, EXISTS (
        SELECT 1 FROM tasks t WHERE t.subject_id = r.instance_id AND t.payload ->> 'preview' = r.preview_id::text
    ) AS is_pending
    FROM preview_results r JOIN instances i ON i.id = r.instance_id
    WHERE r.preview_id = $1 AND i.id = $2 AND r.target IS NOT NULL AND i.service = r.service
      AND ($3::uuid IS NULL OR i.business_unit_id = $3)";

pub(super) async fn find_own(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    instance: InstanceId,
    id: PreviewId,
) -> Result<Option<InstancePreview>, DbError> {
    let Some(row) = query.query_opt(FIND_OWN, &[&id, &instance, &unit]).await? else { return Ok(None) };
    let (changes, is_pending): (Option<Vec<String>>, bool) =
        (decode(row.get("shape"))?, row.get("is_pending"));
    let dropped = (changes.is_none() && !is_pending).then(|| "the instance is no longer ready".to_owned());
    Ok(Some(from_row!(InstancePreview {
        id: id,
        is_pending: is_pending,
        version,
        inputs,
        changes: changes.unwrap_or_default(),
        error: row.get::<_, Option<String>>("error").or(dropped),
        findings,
        ..row
    })))
}

const EXISTS: &str = "SELECT 1 FROM previews WHERE id = $1";
const GROUPS: &str = "
    SELECT service, shape, error, is_pending, count(*) AS instances,
           (array_agg(instance_id ORDER BY instance_id))[:5] AS examples
    FROM (
        SELECT r.*, EXISTS (
            SELECT 1 FROM tasks t WHERE t.subject_id = r.instance_id AND t.payload ->> 'preview' = r.preview_id::text
        ) AS is_pending
        FROM preview_results r WHERE r.preview_id = $1
    ) result
    GROUP BY service, shape, error, is_pending ORDER BY service, instances DESC, examples";

pub(super) async fn find(query: &impl Query, id: PreviewId) -> Result<Option<Preview>, DbError> {
    if query.query_opt(EXISTS, &[&id]).await?.is_none() {
        return Ok(None);
    }
    let mut preview = Preview { id, pending: 0, groups: Vec::new() };
    for row in query.query(GROUPS, &[&id]).await? {
        let group = from_row!(PreviewGroup {
            service_type: row.get("service"),
            shape: decode(row.get("shape"))?,
            error,
            instances,
            examples,
            ..row
        });
        if row.get("is_pending") {
            preview.pending += group.instances;
        } else if group.shape.is_some() || group.error.is_some() {
            // The others are not ready any more: nothing upgrades them.
            preview.groups.push(group);
        }
    }
    Ok(Some(preview))
}

/// Distinct findings that one preview lists.
const FINDINGS_MAX: i64 = 1_000;
const FINDINGS: &str = "
    SELECT service, message, count(DISTINCT instance_id) AS instances
    FROM preview_results, unnest(findings) AS message WHERE preview_id = $1
    GROUP BY service, message ORDER BY service, message LIMIT $2";

pub(super) async fn list_findings(query: &impl Query, id: PreviewId) -> Result<Vec<PreviewFinding>, DbError> {
    let rows = query.query(FINDINGS, &[&id, &FINDINGS_MAX]).await?;
    let findings = rows
        .iter()
        .map(|row| from_row!(PreviewFinding { service_type: row.get("service"), message, instances, ..row }));
    Ok(findings.collect())
}

const SET_FINDINGS: &str =
    "UPDATE preview_results SET findings = $3 WHERE preview_id = $1 AND instance_id = $2";

pub(super) async fn set_findings(
    tx: &Tx<'_>,
    id: PreviewId,
    instance: InstanceId,
    findings: &[String],
) -> Result<(), DbError> {
    tx.execute(SET_FINDINGS, &[&id, &instance, &findings]).await?;
    Ok(())
}

const SET_UNACCEPTED: &str =
    "UPDATE preview_results SET unaccepted = $3 WHERE preview_id = $1 AND instance_id = $2";

pub(super) async fn set_unaccepted(
    tx: &Tx<'_>,
    id: PreviewId,
    instance: InstanceId,
    all: &Value,
) -> Result<(), DbError> {
    tx.execute(SET_UNACCEPTED, &[&id, &instance, all]).await.map(drop)
}

const UNACCEPTED: &str = "
    SELECT DISTINCT service, resource, rule
    FROM preview_results, jsonb_to_recordset(unaccepted) AS finding (rule text, resource text) WHERE preview_id = $1";

/// By service.
pub(super) async fn unaccepted(
    query: &impl Query,
    id: PreviewId,
) -> Result<BTreeMap<String, AcceptedFindings>, DbError> {
    let mut all = BTreeMap::<String, AcceptedFindings>::new();
    for row in query.query(UNACCEPTED, &[&id]).await? {
        all.entry(row.get("service"))
            .or_default()
            .entry(row.get("resource"))
            .or_default()
            .insert(row.get("rule"));
    }
    Ok(all)
}

const IS_OF_CATALOG: &str = "
    SELECT 1 FROM preview_results r JOIN instances i ON i.id = r.instance_id
    WHERE r.preview_id = $1 AND i.id = $2 AND (r.target IS NULL OR i.service <> r.service)";

/// Whether only superadmins can read the result.
pub(crate) async fn is_of_catalog(
    query: &impl Query,
    id: PreviewId,
    instance: InstanceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_OF_CATALOG, &[&id, &instance]).await?.is_some())
}

pub(super) struct Sample<'a> {
    pub(super) id: InstanceId,
    pub(super) unit: BusinessUnitId,
    pub(super) cluster: Option<ClusterId>,
    /// Identifies it among the samples.
    pub(super) key: &'a str,
    pub(super) release: &'a str,
    pub(super) namespace: Option<String>,
}

// Only the operator is read from the service's row. The update also serializes concurrent scans.
const ENSURE_SERVICE: &str = "
    WITH service AS (
        INSERT INTO services (name, definition, operator_id, is_offered) VALUES ($1, $2, $3, false)
        ON CONFLICT (name) DO UPDATE SET operator_id = $3)
    INSERT INTO service_sizes (service, name, target, digest, is_offered) VALUES ($1, '', $4, sha256(''), false)
    ON CONFLICT DO NOTHING";
const ENSURE_SAMPLE: &str = "
    WITH known AS (SELECT id FROM instances WHERE business_unit_id = $2 AND service = $7 AND name = $4), new AS (
        INSERT INTO instances (id, business_unit_id, cluster_id, name, release_name, namespace, service, size, inputs, status)
        SELECT $1, $2, $3, $4, $5, $6, $7, '', '{}', 'deleted' WHERE NOT EXISTS (SELECT 1 FROM known) RETURNING id)
    SELECT id FROM known UNION ALL SELECT id FROM new";

/// Returns the ID of the existing sample with that key, or of the new one.
pub(super) async fn ensure_sample(tx: &Tx<'_>, sample: &Sample<'_>) -> Result<InstanceId, DbError> {
    let Sample { id, unit, cluster, key, release, namespace } = sample;
    let module = json!({ "repo": "", "version": "" });
    let definition =
        json!({ "description": "Samples of scanned catalogs", "terraform": module, "sizes": {} });
    tx.execute(ENSURE_SERVICE, &[&SERVICE, &definition, unit, &module]).await?;
    Ok(tx.query_one(ENSURE_SAMPLE, &[id, unit, cluster, key, release, namespace, &SERVICE]).await?.get(0))
}

const TARGET: &str = "
    SELECT coalesce(r.target, t.target), coalesce(r.inputs, i.inputs)
    FROM preview_results r JOIN instances i ON i.id = r.instance_id
    LEFT JOIN preview_targets t ON (t.preview_id, t.service, t.size) = (r.preview_id, i.service, i.size)
    WHERE r.preview_id = $1 AND r.instance_id = $2";

pub(super) async fn find_target(
    query: &impl Query,
    id: PreviewId,
    instance: InstanceId,
) -> Result<Option<(Target, Map<String, Value>)>, DbError> {
    let Some(row) = query.query_opt(TARGET, &[&id, &instance]).await? else { return Ok(None) };
    Ok(decode(row.get(0))?.zip(decode(row.get(1))?))
}

const CONCLUDE: &str =
    "UPDATE preview_results SET shape = $3, error = $4 WHERE preview_id = $1 AND instance_id = $2";

pub(super) async fn conclude(
    tx: &Tx<'_>,
    id: PreviewId,
    instance: InstanceId,
    result: Result<&Shape, &str>,
) -> Result<(), DbError> {
    tx.execute(CONCLUDE, &[&id, &instance, &result.ok().map(|shape| json!(shape)), &result.err()]).await?;
    Ok(())
}

// A row without a shape counts: a preview that could show nothing allows nothing.
const SEEN: &str = "
    SELECT DISTINCT r.shape
    FROM instances i
    JOIN preview_targets t ON t.service = i.service AND t.digest = i.installing_digest AND t.is_binding
    JOIN preview_results r ON r.preview_id = t.preview_id AND r.service = t.service
    WHERE i.id = $1";

pub(super) async fn seen(query: &impl Query, instance: InstanceId) -> Result<Option<Vec<Shape>>, DbError> {
    let rows = query.query(SEEN, &[&instance]).await?;
    let shapes = rows.iter().filter_map(|row| decode(row.get(0)).transpose());
    (!rows.is_empty()).then(|| shapes.collect()).transpose()
}

const FORGET_REPLACED: &str = "
    DELETE FROM preview_targets t
    USING service_sizes z, unnest($1::text[], $2::text[], $3::bytea[]) AS next (service, name, digest)
    WHERE (t.service, t.size, t.digest) = (z.service, z.name, z.digest)
      AND (next.service, next.name) = (z.service, z.name) AND next.digest <> z.digest";

pub(super) async fn forget_replaced(tx: &Tx<'_>, next: &Sizes<'_>) -> Result<(), DbError> {
    tx.execute(FORGET_REPLACED, &[&next.services, &next.names, &next.digests]).await?;
    Ok(())
}

const FORGET_OLD: &str = "
    DELETE FROM previews p
    WHERE created_at < plumbline_now() - make_interval(days => $1) AND NOT EXISTS (
        SELECT 1 FROM preview_targets t JOIN service_sizes z ON (t.service, t.size, t.digest) = (z.service, z.name, z.digest)
        WHERE t.preview_id = p.id
    )";

/// Removes old previews that no rollout is held to.
pub(super) async fn forget_old(tx: &Tx<'_>, days: i32) -> Result<(), DbError> {
    tx.execute(FORGET_OLD, &[&days]).await?;
    Ok(())
}

fn decode<T: DeserializeOwned>(value: Option<Value>) -> Result<Option<T>, DbError> {
    value.map(serde_json::from_value).transpose().map_err(|error| DbError::Row(format!("preview: {error}")))
}
