//! SQL that adds tasks to the queue.

use serde_json::{Value, json};

use super::NewTask;
use crate::formats::ids::TaskId;
use crate::platform::access::TraceParent;
use crate::platform::db::{DbError, Query};

/// Adds a task, or finds the queued one with the same key and locks it. Returns the id of whichever it is.
pub(super) async fn insert(
    query: &impl Query,
    id: TaskId,
    task: &NewTask,
    attempts_max: i32,
    replay_of: Option<TaskId>,
) -> Result<TaskId, DbError> {
    let row = query
        .query_one(
            include_str!("sql/enqueue.sql"),
            &[
                &id,
                &task.business_unit_id,
                &task.class.as_str(),
                &task.kind.as_str(),
                &task.subject_id,
                &task.payload,
                &task.priority,
                &task.delay.as_secs_f64(),
                &attempts_max,
                &task.dedupe_key,
                &task.traceparent.as_ref().map(TraceParent::as_str).map(str::to_owned),
                &task.requested_by,
                &replay_of,
            ],
        )
        .await?;
    Ok(row.get("id"))
}

/// The same for many in one statement, each with its id and the most attempts that it gets.
pub(super) async fn insert_all(query: &impl Query, tasks: &[(TaskId, &NewTask, i32)]) -> Result<(), DbError> {
    let rows = Value::from_iter(tasks.iter().map(|(id, task, attempts_max)| {
        json!({
            "id": id, "business_unit_id": task.business_unit_id, "class": task.class.as_str(), "kind": task.kind.as_str(),
            "subject_id": task.subject_id, "payload": task.payload, "priority": task.priority,
            "delay_seconds": task.delay.as_secs_f64(), "attempts_max": attempts_max, "dedupe_key": task.dedupe_key,
            "traceparent": task.traceparent.as_ref().map(TraceParent::as_str), "requested_by": task.requested_by,
        })
    }));
    query.execute(include_str!("sql/enqueue_all.sql"), &[&rows]).await?;
    Ok(())
}

const RESCHEDULE: &str = "
    UPDATE tasks SET run_after = plumbline_now() + make_interval(secs => $2)
    WHERE subject_id = $1 AND status = 'queued' AND class <> 'short'";

pub(super) async fn reschedule(
    query: &impl Query,
    subject_id: uuid::Uuid,
    delay_seconds: f64,
) -> Result<(), DbError> {
    query.execute(RESCHEDULE, &[&subject_id, &delay_seconds]).await.map(drop)
}
