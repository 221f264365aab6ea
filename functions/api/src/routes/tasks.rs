//! The queue, for operators; and the results of short tasks, for whoever asked for them.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::TaskId;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::platform::tasks::{TaskFilter, TaskKind, TaskStatus, TaskView, operators};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_tasks, get_task, replay_task]
}

/// Which tasks.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListTasks {
    /// Filter by status.
    status: Option<TaskStatus>,
    /// Filter by task kind.
    kind: Option<TaskKind>,
    /// Filter by the ID of the task's subject, such as a run or workspace.
    subject_id: Option<Uuid>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List queued, running and finished tasks, newest first.
#[utoipa::path(get, path = "/tasks", tag = "tasks", params(ListTasks),
    responses((status = 200, body = Page<TaskView>)))]
async fn list_tasks(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListTasks>,
) -> Result<Json<Page<TaskView>>, Problem> {
    let filter = TaskFilter { status: query.status, kind: query.kind, subject_id: query.subject_id };
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(operators::list(&deps, &ctx, &filter, page).await?))
}

/// Get a task. Includes the result once the task has finished.
#[utoipa::path(get, path = "/tasks/{id}", tag = "tasks", params(("id" = Uuid, Path)),
    responses((status = 200, body = TaskView)))]
async fn get_task(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<TaskId>,
) -> Result<Json<TaskView>, Problem> {
    Ok(Json(operators::get(&deps, &ctx, id).await?))
}

/// Replay a dead-lettered task. Creates a new task linked to the original.
#[utoipa::path(post, path = "/tasks/{id}/replay", tag = "tasks",
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskView, description = "The new task.")))]
async fn replay_task(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<TaskId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        let task = operators::replay(tx, &deps, &ctx, id).await?;
        Ok(Created::later(format!("/api/v1/tasks/{}", task.id), task))
    })
    .await
}
