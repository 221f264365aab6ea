//! What operators may do with the queue: look, and try a dead letter once more.

use super::store::{self, TaskFilter};
use super::{TaskClass, TaskError, TaskKind, TaskStatus, TaskView, enqueue_store};
use crate::Deps;
use crate::formats::ids::TaskId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};

/// Live and finished tasks, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &TaskFilter,
    page: PageRequest,
) -> Result<Page<TaskView>, TaskError> {
    ctx.require(Permission::ReadTasks)?;
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, ctx.scope.unit(), filter, omitted_kind(ctx), page).await?;
    Ok(Page::from_rows(rows, page.limit, |task| task.id.into()))
}

/// One task. Whoever asked for a short task may read it without being an operator.
pub async fn get(deps: &Deps, ctx: &Ctx, id: TaskId) -> Result<TaskView, TaskError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let task =
        store::find(&conn, ctx.scope.unit(), omitted_kind(ctx), id).await?.ok_or(TaskError::NotFound)?;
    let own = task.class == TaskClass::Short
        && task.requested_by.is_some()
        && task.requested_by == ctx.actor.user_id();
    if !own {
        ctx.require(Permission::ReadTasks)?;
    }
    Ok(task)
}

/// A dead letter's work once more: a new task, linked to the old one. The caller wakes the worker.
#[plumbline_macros::boxed]
pub async fn replay(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: TaskId) -> Result<TaskView, TaskError> {
    ctx.require(Permission::ReplayTasks)?;
    let unit = ctx.scope.unit();
    let old = store::find(tx, unit, Some(TaskKind::SelfTest), id).await?.ok_or(TaskError::NotFound)?;
    if old.status != TaskStatus::Dead {
        return Err(TaskError::NotReplayable("it is not dead-lettered"));
    }
    let Some(permission) = old.kind.replay_needs() else {
        return Err(TaskError::NotReplayable("its run has already ended; start a new run"));
    };
    ctx.require(permission)?;
    business_units::service::require_in_use::<TaskError>(tx, ctx, old.business_unit_id).await?;
    let mut again = store::find_dead(tx, unit, id).await?.ok_or(TaskError::NotFound)?;
    let has_login = again.payload.get("login_sealed").is_some_and(|sealed| !sealed.is_null());
    if has_login && old.requested_by != ctx.actor.user_id() {
        return Err(TaskError::NotReplayable("it uses another user's credentials; submit a new request"));
    }
    again.requested_by = ctx.actor.user_id();
    // Whoever asks again is who does it.
    if let Some(actor) = again.payload.get_mut("actor") {
        *actor = serde_json::json!(ctx.actor);
    }
    let new = enqueue_store::insert(tx, deps.ids.mint(), &again, again.kind.attempts_max(), Some(id)).await?;
    let task = store::find(tx, unit, None, new).await?.ok_or(TaskError::NotFound)?;
    let details = serde_json::json!({ "replay_of": id, "kind": task.kind });
    let entry =
        Entry::new(Some(task.business_unit_id), ctx.actor.clone(), Action::TaskReplay, "task", new, details);
    audit::service::record(tx, &entry).await?;
    Ok(task)
}

/// A self-test borrows a business unit, but its result describes the installation.
fn omitted_kind(ctx: &Ctx) -> Option<TaskKind> {
    ctx.require(Permission::AdministerPlatform).is_err().then_some(TaskKind::SelfTest)
}
