//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::{TaskError, TaskFilter, TaskView, operators};
use crate::Deps;
use crate::formats::ids::TaskId;
use crate::platform::access::Ctx;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};

/// Live and finished tasks, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &TaskFilter,
    page: PageRequest,
) -> Result<Page<TaskView>, TaskError> {
    Ok(operators::list_detailed(deps, ctx, filter, page).await?.map(|detail| detail.task))
}

/// One task. The user who requested a short task can read it without being an operator.
pub async fn get(deps: &Deps, ctx: &Ctx, id: TaskId) -> Result<TaskView, TaskError> {
    Ok(operators::get_detailed(deps, ctx, id).await?.task)
}

/// Queues a dead letter as a new task, which is linked to it. The caller wakes the worker.
pub async fn replay(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: TaskId) -> Result<TaskView, TaskError> {
    Ok(operators::replay_detailed(tx, deps, ctx, id).await?.task)
}
