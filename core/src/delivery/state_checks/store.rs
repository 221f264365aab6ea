//! SQL of state checks.

use std::time::Duration;

use serde::Deserialize;
use serde_json::json;
use tokio_postgres::types::Json;
use uuid::Uuid;

use crate::delivery::runs::Run;
use crate::formats::ids::{BusinessUnitId, RunId, TaskId};
use crate::formats::protocol::state_checks::{StateCheck, StateReport};
use crate::platform::db::{DbError, Query};
use crate::platform::tasks::TaskKind;
use crate::targets::discovery::CheckGroup;
use crate::targets::workspaces::NewWorkspace;

#[derive(Deserialize)]
pub(super) struct Discovery {
    pub(super) repo_url: String,
    #[serde(rename = "ref")]
    pub(super) reference: String,
    pub(super) commit_sha: String,
    pub(super) state_probes: Vec<CheckGroup>,
}

const DISCOVERY: &str = "
    SELECT result - 'candidates' FROM finished_tasks
    WHERE business_unit_id = $1 AND id = $2 AND kind = $3 AND result ? 'state_probes'";

pub(super) async fn find_discovery(
    query: &impl Query,
    unit: BusinessUnitId,
    id: TaskId,
) -> Result<Option<Discovery>, DbError> {
    let row = query.query_opt(DISCOVERY, &[&unit, &id, &TaskKind::RepositoryDiscover.as_str()]).await?;
    row.map(|row| Ok(row.try_get::<_, Json<_>>(0)?.0)).transpose()
}

const REGISTERED: &str = "
    SELECT (SELECT subscription_id FROM azure_subscriptions WHERE business_unit_id = $1 AND subscription_id = lower($2)),
           (SELECT project_id FROM gcp_projects WHERE business_unit_id = $1 AND project_id = $3)";

/// An import links only registered accounts too.
pub(super) async fn drop_unregistered(
    query: &impl Query,
    unit: BusinessUnitId,
    new: &mut NewWorkspace,
) -> Result<(), DbError> {
    let row = query.query_one(REGISTERED, &[&unit, &new.azure_subscription_id, &new.gcp_project_id]).await?;
    (new.azure_subscription_id, new.gcp_project_id) = (row.get(0), row.get(1));
    Ok(())
}

const INSERT: &str = "
    INSERT INTO state_checks (check_id, run_id, business_unit_id, repo_url, commit_sha, request) VALUES ($1, $2, $3, $4, $5, $6)";

pub(super) async fn insert(
    query: &impl Query,
    id: Uuid,
    run: &Run,
    of: &Discovery,
    check: &StateCheck,
) -> Result<(), DbError> {
    query
        .execute(INSERT, &[&id, &run.id, &run.business_unit_id, &of.repo_url, &of.commit_sha, &json!(check)])
        .await
        .map(drop)
}

const IS_FINISHED: &str = "
    SELECT bool_and(r.id IS NULL OR r.completed_at IS NOT NULL) FROM state_checks c LEFT JOIN runs r ON r.id = c.run_id
    WHERE ($1::uuid IS NULL OR c.business_unit_id = $1) AND c.check_id = $2";

pub(super) async fn is_finished(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: Uuid,
) -> Result<Option<bool>, DbError> {
    Ok(query.query_one(IS_FINISHED, &[&unit, &id]).await?.get(0))
}

const REQUEST: &str = "SELECT request FROM state_checks WHERE run_id = $1";

pub(super) async fn get_request(query: &impl Query, run: RunId) -> Result<StateCheck, DbError> {
    Ok(query.query_one(REQUEST, &[&run]).await?.try_get::<_, Json<_>>(0)?.0)
}

const SET_REPORT: &str = "UPDATE state_checks SET report = $2 WHERE run_id = $1";

pub(super) async fn set_report(query: &impl Query, run: RunId, report: &StateReport) -> Result<(), DbError> {
    query.execute(SET_REPORT, &[&run, &json!(report)]).await.map(drop)
}

const OVERDUE: &str = "
    SELECT r.id FROM state_checks c JOIN runs r ON r.id = c.run_id
    WHERE r.completed_at IS NULL AND r.cancel_requested_at IS NULL AND c.created_at < plumbline_now() - make_interval(secs => $1)";

pub(super) async fn list_overdue(query: &impl Query, limit: Duration) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(OVERDUE, &[&limit.as_secs_f64()]).await?.iter().map(|row| row.get(0)).collect())
}

// The minute lets the executor's exit be recorded.
const CLEAN_UP: &str = "
    WITH ended AS (
        UPDATE state_checks c SET error = r.error FROM runs r
        WHERE r.id = c.run_id AND r.completed_at < plumbline_now() - interval '1 minute' RETURNING r.workspace_id
    ), expired AS (
        DELETE FROM state_checks c
        WHERE created_at < plumbline_now() - make_interval(secs => $1) AND NOT EXISTS (SELECT FROM runs WHERE id = c.run_id)
    )
    SELECT delete_check_workspace(workspace_id) FROM ended";

/// Returns the number of deleted workspaces.
pub(super) async fn clean_up(query: &impl Query, retention: Duration) -> Result<usize, DbError> {
    Ok(query.query(CLEAN_UP, &[&retention.as_secs_f64()]).await?.len())
}
