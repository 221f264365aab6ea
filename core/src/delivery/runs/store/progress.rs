//! SQL of how far a run's apply has got.

use serde::de::DeserializeOwned;
use serde_json::json;

use crate::formats::ids::RunId;
use crate::formats::progress::{ApplyResult, RESOURCES_MAX, ResourceReport};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Param, Query};

/// What is recorded about an apply as a whole.
pub(crate) struct StoredApply {
    pub(crate) has_started: bool,
    /// The default until the executor reports a result.
    pub(crate) result: ApplyResult,
    pub(crate) is_helm: bool,
    pub(crate) has_written_state: bool,
}

const BEGUN: &str = "SELECT apply_begun_at IS NOT NULL FROM runs WHERE id = $1";

/// Whether a run's apply has begun to change things.
pub async fn has_begun_apply(query: &impl Query, id: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(BEGUN, &[&id]).await?.is_some_and(|row| row.get(0)))
}

// An address can be too long for an index. The resources that are already there do not count against the limit.
const PUT: &str = "
    INSERT INTO apply_progress AS old (business_unit_id, run_id, address_sha256, revision, report)
    SELECT $1, $2, sha256(r.address), r.revision, r.report
    FROM unnest($3::bytea[], $4::integer[], $5::text[]) AS r (address, revision, report)
    WHERE EXISTS (SELECT FROM runs WHERE id = $2 AND business_unit_id = $1 AND apply_begun_at IS NOT NULL)
      AND ((SELECT count(*) FROM apply_progress WHERE run_id = $2) < $6
           OR EXISTS (SELECT FROM apply_progress WHERE run_id = $2 AND address_sha256 = sha256(r.address)))
    ON CONFLICT (run_id, address_sha256) DO UPDATE SET revision = excluded.revision, report = excluded.report
    WHERE excluded.revision > old.revision";

/// Stores each report that is newer than the stored one. Each comes with its JSON, and no address may repeat.
pub(crate) async fn put(
    query: &impl Query,
    caller: &ExecutorCaller,
    resources: &[(&ResourceReport, String)],
) -> Result<(), DbError> {
    let addresses: Vec<&[u8]> = resources.iter().map(|(resource, _)| resource.address.as_bytes()).collect();
    let revisions: Vec<i32> = resources.iter().map(|(resource, _)| resource.revision.into()).collect();
    let reports: Vec<&str> = resources.iter().map(|(_, json)| json.as_str()).collect();
    let limit = i64::try_from(RESOURCES_MAX).unwrap_or(i64::MAX);
    let params: [&dyn Param; 6] =
        [&caller.business_unit_id, &caller.run_id, &addresses, &revisions, &reports, &limit];
    query.execute(PUT, &params).await.map(drop)
}

const SET_RESULT: &str = "
    UPDATE runs SET apply_result = $3
    WHERE id = $2 AND business_unit_id = $1 AND apply_begun_at IS NOT NULL AND apply_result IS NULL";

/// Stores the result, unless the apply has one.
pub(crate) async fn set_result(
    query: &impl Query,
    caller: &ExecutorCaller,
    result: &ApplyResult,
) -> Result<(), DbError> {
    let result = json!(result).to_string();
    query.execute(SET_RESULT, &[&caller.business_unit_id, &caller.run_id, &result]).await.map(drop)
}

const APPLY: &str = "
    SELECT r.apply_begun_at IS NOT NULL AS has_started, r.apply_result, w.kind = 'helm' AS is_helm,
           EXISTS (SELECT FROM state_versions v WHERE v.workspace_id = r.workspace_id AND v.run_id = r.id) AS has_state
    FROM runs r LEFT JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = $1";

pub(crate) async fn find_apply(query: &impl Query, run: RunId) -> Result<Option<StoredApply>, DbError> {
    let Some(row) = query.query_opt(APPLY, &[&run]).await? else { return Ok(None) };
    Ok(Some(StoredApply {
        has_started: row.get("has_started"),
        result: row.get::<_, Option<&str>>("apply_result").map(parse).transpose()?.unwrap_or_default(),
        is_helm: row.get::<_, Option<bool>>("is_helm") == Some(true),
        has_written_state: row.get("has_state"),
    }))
}

const REPORTS: &str = "SELECT report FROM apply_progress WHERE run_id = $1";

pub(crate) async fn reports(query: &impl Query, run: RunId) -> Result<Vec<ResourceReport>, DbError> {
    query.query(REPORTS, &[&run]).await?.iter().map(|row| parse(row.get("report"))).collect()
}

pub(crate) fn parse<T: DeserializeOwned>(json: &str) -> Result<T, DbError> {
    serde_json::from_str(json).map_err(|error| DbError::Row(format!("apply progress: {error}")))
}
