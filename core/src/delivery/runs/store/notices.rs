//! SQL of a run's notices.

use serde_json::json;
use tokio_postgres::types::Json;

use crate::delivery::runs::StepPhase;
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::notices::{Notice, Notices};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Param, Query, Row};

const REPLACE: &str = "
    UPDATE runs SET notices = $3::jsonb || (
        SELECT coalesce(jsonb_agg(list ORDER BY number), '[]') FROM jsonb_array_elements(notices) WITH ORDINALITY AS added (list, number)
        WHERE NOT jsonb_path_query_array(list, '$.notices[*].code') ?| $2)
    WHERE id = $1 AND ($3 <> '[]' OR jsonb_path_query_array(notices, '$[*].notices[*].code') ?| $2)";

/// Replaces the server's lists that include one of the codes.
pub(crate) async fn replace(
    query: &impl Query,
    run: RunId,
    codes: &[&str],
    with: &[Notice],
) -> Result<(), DbError> {
    let lists = Vec::from_iter((!with.is_empty()).then(|| Notices::from_iter(with.iter().cloned())));
    query.execute(REPLACE, &[&run, &codes, &json!(lists)]).await.map(drop)
}

const SET_OF_STEP: &str = "
    UPDATE run_steps s SET notices = $4
    FROM tasks t
    WHERE s.run_id = $1 AND s.position = $2 AND s.phase = $3
      AND t.id = $5 AND t.lease_token = $6 AND t.status = 'running'";

/// Replaces the notices of a step. `false` if the phase has no such step, or the lease is lost.
pub(crate) async fn set_of_step(
    query: &impl Query,
    caller: &ExecutorCaller,
    phase: StepPhase,
    position: i16,
    notices: &Notices,
) -> Result<bool, DbError> {
    let (phase, lease, list) = (phase.as_str(), caller.lease, json!(notices));
    let params: [&dyn Param; 6] = [&caller.run_id, &position, &phase, &list, &lease.task_id, &lease.token];
    Ok(query.execute(SET_OF_STEP, &params).await? > 0)
}

const ADD: &str = "UPDATE runs SET notices = notices || $2 WHERE id = $1 AND NOT notices @> $2";

/// Adds notices of the server to a run, whose row this locks. Adding the same notices again changes nothing. They are
/// not redacted, so they must not hold values.
pub async fn add(query: &impl Query, run: RunId, notices: &[Notice]) -> Result<(), DbError> {
    if !notices.is_empty() {
        let lists = json!([Notices::from_iter(notices.iter().cloned())]);
        query.execute(ADD, &[&run, &lists]).await?;
    }
    Ok(())
}

/// The notices of one step, or those that the server added together.
pub(crate) struct StoredList {
    /// The step's position. `None` for the server.
    pub(crate) position: Option<i16>,
    pub(crate) list: Notices,
}

const STORED: &str = "
    SELECT run_id, position, 0 AS number, notices FROM run_steps WHERE run_id = ANY ($1) AND notices IS NOT NULL
    UNION ALL
    SELECT id, NULL, added.number, added.list
    FROM runs, jsonb_array_elements(notices) WITH ORDINALITY AS added (list, number) WHERE id = ANY ($1)
    ORDER BY number, position";

/// The lists of the runs: those of steps first, then the server's.
pub(crate) async fn of_runs(
    query: &impl Query,
    runs: Vec<RunId>,
) -> Result<Vec<(RunId, StoredList)>, DbError> {
    query
        .query(STORED, &[&runs])
        .await?
        .iter()
        .map(|row| Ok((row.get("run_id"), stored_list(row)?)))
        .collect()
}

const OF_PHASE: &str = "
    SELECT position, 0 AS number, notices FROM run_steps WHERE run_id = $1 AND phase = $2 AND notices IS NOT NULL
    UNION ALL
    SELECT NULL, added.number, added.list
    FROM runs, jsonb_array_elements(notices) WITH ORDINALITY AS added (list, number) WHERE id = $1
    ORDER BY number, position";

/// The lists of a phase's steps, then all of the server's.
pub(crate) async fn of_phase(
    query: &impl Query,
    run: RunId,
    phase: StepPhase,
) -> Result<Vec<StoredList>, DbError> {
    query.query(OF_PHASE, &[&run, &phase.as_str()]).await?.iter().map(stored_list).collect()
}

const ORIGIN: &str = "SELECT workspace_id, pull_request_id IS NOT NULL FROM runs WHERE id = $1";

/// A run's workspace, and whether the run belongs to a pull request.
pub(crate) async fn find_origin(query: &impl Query, run: RunId) -> Result<(WorkspaceId, bool), DbError> {
    let row = query.query_one(ORIGIN, &[&run]).await?;
    Ok((row.get(0), row.get(1)))
}

fn stored_list(row: &Row) -> Result<StoredList, DbError> {
    Ok(StoredList { position: row.get("position"), list: row.try_get::<_, Json<Notices>>("notices")?.0 })
}
