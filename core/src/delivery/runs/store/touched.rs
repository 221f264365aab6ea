//! SQL of the resources that an apply has touched.

use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::TouchedResource;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Param, Query};

const REPORT: &str = include_str!("../sql/report_touched.sql");

/// Stores the resources, unless the run has `kept_max` already. No address may repeat.
pub(crate) async fn put(
    query: &impl Query,
    caller: &ExecutorCaller,
    resources: &[&TouchedResource],
    kept_max: i64,
) -> Result<(), DbError> {
    let addresses: Vec<&str> = resources.iter().map(|resource| resource.address.as_str()).collect();
    let actions: Vec<&str> = resources.iter().map(|resource| resource.action.as_str()).collect();
    let ids: Vec<Option<&str>> = resources.iter().map(|resource| resource.id.as_deref()).collect();
    let params: [&dyn Param; 6] =
        [&caller.business_unit_id, &caller.run_id, &addresses, &actions, &ids, &kept_max];
    query.execute(REPORT, &params).await.map(drop)
}

const CREATED: &str = "
    SELECT address, resource_id FROM touched_resources WHERE run_id = $1 AND action = 'create' ORDER BY address";

/// The addresses that the apply created or began to create, in order and with their IDs.
pub(crate) async fn created(
    query: &impl Query,
    run: RunId,
) -> Result<Vec<(String, Option<String>)>, DbError> {
    let rows = query.query(CREATED, &[&run]).await?;
    Ok(rows.iter().map(|row| (row.get("address"), row.get("resource_id"))).collect())
}

const SET_UNKNOWN: &str = "UPDATE runs SET is_apply_unknown = true WHERE id = $1";

/// Records that the apply may have changed more than it reported.
pub(crate) async fn set_unknown(query: &impl Query, run: RunId) -> Result<(), DbError> {
    query.execute(SET_UNKNOWN, &[&run]).await.map(drop)
}

const IS_UNKNOWN: &str = "SELECT 1 FROM runs WHERE id = $1 AND is_apply_unknown";

pub(crate) async fn is_unknown(query: &impl Query, run: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_UNKNOWN, &[&run]).await?.is_some())
}

const IS_COMPARED: &str =
    "SELECT 1 FROM workspaces WHERE id = $1 AND compared_server_at = pg_postmaster_start_time()";

/// Whether the workspace was compared with the object store since Postgres started.
pub(crate) async fn is_compared(query: &impl Query, id: WorkspaceId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_COMPARED, &[&id]).await?.is_some())
}
