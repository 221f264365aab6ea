//! SQL of runs that the task of an instance has ordered.

use serde_json::{Value, json};
use tokio_postgres::types::Json;
use uuid::Uuid;

use crate::delivery::gates::terms::InstanceTerms;
use crate::delivery::runs::Run;
use crate::delivery::runs::origin::Source;
use crate::formats::catalog::Module;
use crate::formats::ids::{InstanceId, RunId, TaskId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::ClaimedTask;

const INSERT: &str = "
    INSERT INTO ordered_runs (run_id, business_unit_id, instance_id, position, task_id, attempt, module, gate_terms)
    SELECT $1, $2, $3, coalesce(max(position), 0) + 1, $4, $5, $6, $7 FROM ordered_runs WHERE instance_id = $3";

pub(crate) async fn insert(
    tx: &Tx<'_>,
    run: &Run,
    task: &ClaimedTask,
    module: &Module,
    terms: &InstanceTerms,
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
            &json!(terms),
        ],
    )
    .await?;
    Ok(())
}

const TERMS: &str = "SELECT gate_terms FROM ordered_runs WHERE run_id = $1 AND gate_terms IS NOT NULL";

/// The default for a run that no instance has ordered.
pub(crate) async fn gate_terms(query: &impl Query, run: &Run) -> Result<InstanceTerms, DbError> {
    if run.source() != Source::Instance {
        return Ok(InstanceTerms::default());
    }
    let Some(row) = query.query_opt(TERMS, &[&run.id]).await? else { return Ok(InstanceTerms::default()) };
    Ok(row.try_get::<_, Json<InstanceTerms>>(0)?.0)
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

const APPLIED_IN: &str = "
    SELECT o.module FROM workspaces w JOIN ordered_runs o USING (instance_id) JOIN runs r ON r.id = o.run_id
    WHERE w.id = $1 AND r.apply_begun_at IS NOT NULL ORDER BY o.position DESC LIMIT 1";

/// [`last_applied`] by workspace. Runs that the instance did not order use it, because the workspace itself has no values,
/// and can point to a version that was only planned.
pub(crate) async fn applied_in(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Option<Module>, DbError> {
    query.query_opt(APPLIED_IN, &[&workspace]).await?.map(|row| decode(row.get(0))).transpose()
}

const MAY_LACK_RESOURCES: &str = "
    SELECT removes FROM workspaces w JOIN runs r ON r.workspace_id = w.id,
        LATERAL (SELECT r.command = 'destroy' OR r.options @> '{\"refresh_only\": true}'
            OR (r.status <> 'applied' AND r.notices @? '$.**.code ? (@ == \"resource_loss\")')) AS run (removes)
    WHERE w.instance_id = $1 AND r.apply_begun_at IS NOT NULL AND (removes OR r.status = 'applied')
    ORDER BY r.apply_begun_at DESC LIMIT 1";

/// Whether a destroy, a refresh or an approved loss whose apply failed may have removed resources from the state since the last
/// successful apply.
pub(crate) async fn may_lack_resources(query: &impl Query, instance: InstanceId) -> Result<bool, DbError> {
    Ok(query.query_opt(MAY_LACK_RESOURCES, &[&instance]).await?.is_some_and(|row| row.get(0)))
}

const HAS_APPLIED: &str = "
    SELECT 1 FROM ordered_runs o JOIN runs r ON r.id = o.run_id
    WHERE o.instance_id = $1 AND o.task_id = $2 AND r.apply_begun_at IS NOT NULL LIMIT 1";

/// Whether any attempt of the task has begun an apply.
pub(crate) async fn has_applied(query: &impl Query, task: &ClaimedTask) -> Result<bool, DbError> {
    Ok(query.query_opt(HAS_APPLIED, &[&task.subject_id, &task.lease.task_id]).await?.is_some())
}

const INSTANCE_OF: &str = "SELECT instance_id FROM workspaces WHERE id = $1";

pub(crate) async fn instance_of(query: &impl Query, workspace: WorkspaceId) -> Result<Option<Uuid>, DbError> {
    Ok(query.query_one(INSTANCE_OF, &[&workspace]).await?.get(0))
}

const PROTECTED: &str = "
    SELECT u.slug || '/' || coalesce(i.name, i.release_name)
    FROM workspaces w JOIN instances i ON i.id = w.instance_id JOIN business_units u ON u.id = i.business_unit_id
    WHERE w.id = $1 AND i.is_protected AND i.status NOT IN ('deleting', 'deleted')";

/// `UNIT/NAME` of the workspace's instance, if that is protected from deletion.
pub(crate) async fn find_protected(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(PROTECTED, &[&workspace]).await?.map(|row| row.get(0)))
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
