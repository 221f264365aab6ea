//! Use cases of schedules with the released types. Those cannot express a schedule that applies, so it counts as absent.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::model::{NewSchedule, Schedule, ScheduleChange};
use crate::Deps;
pub use crate::delivery::schedules::use_cases::{delete, find_workspace_of};
use crate::delivery::schedules::{ScheduleError, use_cases};
use crate::formats::ids::{ScheduleId, WorkspaceId};
use crate::platform::access::Ctx;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};

/// Creates a schedule in the caller's transaction.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    new: &NewSchedule,
) -> Result<Schedule, ScheduleError> {
    convert(use_cases::create(tx, deps, ctx, workspace, &convert(new)?).await?)
}

/// One schedule.
pub async fn get(deps: &Deps, ctx: &Ctx, id: ScheduleId) -> Result<Schedule, ScheduleError> {
    convert(use_cases::get(deps, ctx, id).await?)
}

/// Schedules, newest first: of one workspace, or of all that the caller can read.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Option<WorkspaceId>,
    page: PageRequest,
) -> Result<Page<Schedule>, ScheduleError> {
    let Page { items, next_cursor } = use_cases::list(deps, ctx, workspace, page).await?;
    Ok(Page { items: items.iter().flat_map(convert).collect(), next_cursor })
}

/// Edits a schedule. `version` is the one that the caller saw; `None` edits any.
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: ScheduleId,
    version: Option<i32>,
    change: ScheduleChange,
) -> Result<Schedule, ScheduleError> {
    get(deps, ctx, id).await?;
    let ScheduleChange { name, command, cron, time_zone, enabled } = change;
    let change =
        json!({ "name": name, "command": command, "cron": cron, "time_zone": time_zone, "enabled": enabled });
    convert(use_cases::update(deps, ctx, id, version, convert(change)?).await?)
}

fn convert<T: DeserializeOwned>(from: impl Serialize) -> Result<T, ScheduleError> {
    serde_json::from_value(json!(from)).ok().ok_or(ScheduleError::NotFound("schedule"))
}
