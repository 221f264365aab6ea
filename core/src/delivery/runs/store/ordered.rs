//! SQL of runs that the task of an instance has ordered.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::delivery::runs::Run;
use crate::formats::catalog::Module;
use crate::formats::ids::{InstanceId, RunId, TaskId};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::ClaimedTask;

const INSERT: &str = "
    INSERT INTO ordered_runs (run_id, business_unit_id, instance_id, position, task_id, attempt, module)
    SELECT $1, $2, $3, coalesce(max(position), 0) + 1, $4, $5, $6 FROM ordered_runs WHERE instance_id = $3";

pub(crate) async fn insert(
    tx: &Tx<'_>,
    run: &Run,
    task: &ClaimedTask,
    module: &Module,
) -> Result<(), DbError> {
    tx.execute(
        INSERT,
        &[
            &run.id,
            &run.business_unit_id,
            &task.subject_id,
            &task.lease.task_id,
            &task.attempts,
            &json!(module),
        ],
    )
    .await?;
    Ok(())
}

/// Who ordered a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Orderer {
    pub(crate) task_id: TaskId,
    pub(crate) attempt: i32,
    /// Whether the task is still in the queue.
    pub(crate) is_live: bool,
}

const NEWEST: &str = "
    SELECT run_id, task_id, attempt, EXISTS (SELECT 1 FROM tasks t WHERE t.id = task_id)
    FROM ordered_runs WHERE instance_id = $1 ORDER BY position DESC LIMIT 1";

pub(crate) async fn newest(
    query: &impl Query,
    instance: InstanceId,
) -> Result<Option<(RunId, Orderer)>, DbError> {
    let row = query.query_opt(NEWEST, &[&instance]).await?;
    Ok(row.map(|row| (row.get(0), Orderer { task_id: row.get(1), attempt: row.get(2), is_live: row.get(3) })))
}

const LAST_APPLIED: &str = "
    SELECT o.module, o.run_id FROM ordered_runs o JOIN runs r ON r.id = o.run_id
    WHERE o.instance_id = $1 AND r.apply_begun_at IS NOT NULL ORDER BY o.position DESC LIMIT 1";

/// What has changed an instance's resources last, whether or not it came to its end.
pub(crate) async fn last_applied(
    query: &impl Query,
    instance: InstanceId,
) -> Result<Option<(Module, RunId)>, DbError> {
    query
        .query_opt(LAST_APPLIED, &[&instance])
        .await?
        .map(|row| Ok((decode(row.get(0))?, row.get(1))))
        .transpose()
}

const WAS_DESTROYING: &str = "
    SELECT r.command = 'destroy' FROM ordered_runs o JOIN runs r ON r.id = o.run_id
    WHERE o.instance_id = $1 AND r.apply_begun_at IS NOT NULL AND (r.command = 'destroy' OR r.status = 'applied')
    ORDER BY o.position DESC LIMIT 1";

/// Whether a destroy has begun since the last successful apply.
pub(crate) async fn was_destroying(query: &impl Query, instance: InstanceId) -> Result<bool, DbError> {
    Ok(query.query_opt(WAS_DESTROYING, &[&instance]).await?.is_some_and(|row| row.get(0)))
}

const MODULE: &str = "SELECT module FROM ordered_runs WHERE run_id = $1";

/// The module and values that a run was ordered with.
pub(crate) async fn module(query: &impl Query, run: RunId) -> Result<Module, DbError> {
    decode(query.query_one(MODULE, &[&run]).await?.get(0))
}

fn decode(module: Value) -> Result<Module, DbError> {
    serde_json::from_value(module)
        .map_err(|error| DbError::Row(["invalid ordered_runs.module: ", &error.to_string()].concat()))
}

const ORDER: &str =
    "SELECT instance_id, coalesce(module -> 'values', '{}') FROM ordered_runs WHERE run_id = $1";

/// The instance that a run is for, and its variables.
pub(crate) async fn get(query: &impl Query, run: RunId) -> Result<(Uuid, Value), DbError> {
    let row = query.query_one(ORDER, &[&run]).await?;
    Ok((row.get(0), row.get(1)))
}

const ADOPT: &str = "UPDATE ordered_runs SET attempt = $2 WHERE run_id = $1 AND attempt <> $2";

/// However the run ends, that is this attempt's end.
pub(crate) async fn adopt(tx: &Tx<'_>, run: RunId, attempt: i32) -> Result<(), DbError> {
    tx.execute(ADOPT, &[&run, &attempt]).await?;
    Ok(())
}

const ANNOUNCE: &str = "UPDATE ordered_runs SET is_announced = true WHERE run_id = $1 AND NOT is_announced";

/// `false` if it was before.
pub(crate) async fn mark_announced(tx: &Tx<'_>, run: RunId) -> Result<bool, DbError> {
    Ok(tx.execute(ANNOUNCE, &[&run]).await? == 1)
}
