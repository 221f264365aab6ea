//! Use cases of people: make, look, edit, delete. Whoever may start a run may also have it start by itself.

use chrono::{DateTime, Utc};
use serde_json::json;

use super::model::{NewSchedule, Schedule, ScheduleChange, ScheduledCommand};
use super::store::{self, Place};
use super::{ScheduleError, Timing, timing};
use crate::Deps;
use crate::delivery::runs::service::operation_for;
use crate::formats::ids::{BusinessUnitId, ScheduleId, UserId, WorkspaceId};
use crate::platform::access::{Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants;
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces::{self};

/// Schedules of one workspace.
const SCHEDULES_MAX: i64 = 50;
/// Times that are shown in advance.
const TIMES_SHOWN: usize = 3;

/// Makes a schedule in the caller's transaction.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    new: &NewSchedule,
) -> Result<Schedule, ScheduleError> {
    require(tx, ctx, workspace, new.command).await?;
    if new.auto_approve {
        ctx.require(Permission::AdministerGates)?;
    }
    let workspace = workspaces::service::lock(tx, ctx.scope, workspace).await?;
    let workspace = workspace.ok_or(ScheduleError::NotFound("workspace"))?;
    let unit = workspace.business_unit_id;
    business_units::service::require_in_use::<ScheduleError>(tx, ctx, unit).await?;
    let now = store::now(tx).await?;
    let count = store::count(tx, workspace.id).await?;
    let timing = check_new(deps, new, now, count)?;
    let new = &NewSchedule { time_zone: timing.zone_name().into(), ..new.clone() };
    let place = Place { id: deps.ids.mint(), unit, workspace: workspace.id, created_by: ctx.actor.user_id() };
    let made = store::insert(tx, &place, new, timing.next(now).filter(|_| new.enabled), grantee(ctx)).await?;
    record(tx, ctx, &made, Action::ScheduleCreate).await?;
    Ok(look_ahead(made))
}

/// Validates a new schedule of a workspace that has `count` others.
pub fn check_new(
    deps: &Deps,
    new: &NewSchedule,
    now: DateTime<Utc>,
    count: i64,
) -> Result<Timing, ScheduleError> {
    let timing = timing::check(new, now, deps.limits.schedule_gap_min)?;
    if count >= SCHEDULES_MAX {
        return Err(ScheduleError::TooMany(count));
    }
    Ok(timing)
}

/// One schedule.
pub async fn get(deps: &Deps, ctx: &Ctx, id: ScheduleId) -> Result<Schedule, ScheduleError> {
    ctx.require(Permission::Read)?;
    let found = store::find(&deps.db.conn().await?, ctx.scope, id).await?;
    found.map(look_ahead).ok_or(ScheduleError::NotFound("schedule"))
}

/// Schedules, newest first: of one workspace, or of all that the caller reaches.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Option<WorkspaceId>,
    page: PageRequest,
) -> Result<Page<Schedule>, ScheduleError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    if let Some(id) = workspace {
        let found = workspaces::service::find(&conn, ctx.scope, id).await?;
        found.ok_or(ScheduleError::NotFound("workspace"))?;
    }
    let rows = store::list(&conn, ctx.scope, workspace, ctx.workspaces_param(), page).await?;
    Ok(Page::from_rows(rows, page.limit, |schedule| schedule.id.0).map(look_ahead))
}

/// Edits a schedule. `version` is the one that the caller saw; `None` edits whatever is there.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: ScheduleId,
    version: Option<i32>,
    change: ScheduleChange,
) -> Result<Schedule, ScheduleError> {
    deps.db
        .transaction(async |tx| {
            let before = lock(tx, ctx, id).await?;
            if version.is_some_and(|seen| seen != before.version) {
                return Err(ScheduleError::VersionMismatch { actual: before.version });
            }
            let new = change.over(&before);
            require(tx, ctx, before.workspace_id, new.command).await?;
            // An operator can still pause, resume and rename it.
            let is_approved = before.auto_approve
                && (before.command, &before.cron, &before.time_zone)
                    == (new.command, &new.cron, &new.time_zone);
            if new.auto_approve && !is_approved {
                ctx.require(Permission::AdministerGates)?;
            }
            let now = store::now(tx).await?;
            let timing = timing::check(&new, now, deps.limits.schedule_gap_min)?;
            let new = NewSchedule { time_zone: timing.zone_name().into(), ..new };
            let due_at = next(&before, &new, &timing, now);
            let after = store::update(tx, id, &new, due_at, grantee(ctx), ctx.actor.user_id()).await?;
            record(tx, ctx, &after, Action::ScheduleUpdate).await?;
            Ok(look_ahead(after))
        })
        .await
}

/// A time that has come already is not lost by an edit of something else.
fn next(before: &Schedule, new: &NewSchedule, timing: &Timing, now: DateTime<Utc>) -> Option<DateTime<Utc>> {
    let is_same = before.cron == new.cron && before.time_zone == new.time_zone;
    match before.next_times.first() {
        Some(next) if new.enabled && is_same => Some(*next),
        _ => timing.next(now).filter(|_| new.enabled),
    }
}

/// Removes a schedule. What it has started goes on.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: ScheduleId) -> Result<(), ScheduleError> {
    deps.db
        .transaction(async |tx| {
            let schedule = lock(tx, ctx, id).await?;
            store::delete(tx, id).await?;
            record(tx, ctx, &schedule, Action::ScheduleDelete).await
        })
        .await
}

/// The workspace of a schedule of the unit.
pub async fn find_workspace_of(
    query: &impl Query,
    unit: BusinessUnitId,
    id: ScheduleId,
) -> Result<Option<WorkspaceId>, DbError> {
    let found = store::find(query, Scope::One(unit), id).await?;
    Ok(found.map(|schedule| schedule.workspace_id))
}

/// The schedule, locked, if the caller may change it.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: ScheduleId) -> Result<Schedule, ScheduleError> {
    let schedule = store::lock(tx, ctx.scope, id).await?.ok_or(ScheduleError::NotFound("schedule"))?;
    require(tx, ctx, schedule.workspace_id, schedule.command).await?;
    if grantee(ctx).is_some() && !store::is_granted(tx, id).await? {
        return Err(ScheduleError::NotGranted);
    }
    business_units::service::require_in_use::<ScheduleError>(tx, ctx, schedule.business_unit_id).await?;
    Ok(schedule)
}

async fn require(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace: WorkspaceId,
    command: ScheduledCommand,
) -> Result<(), ScheduleError> {
    grants::service::require(tx, ctx, workspace, operation_for(command.into())).await
}

/// The authorized caller, if their role alone would not have been enough.
fn grantee(ctx: &Ctx) -> Option<UserId> {
    ctx.actor.user_id().filter(|_| ctx.require(Permission::PlanRuns).is_err())
}

/// Adds the times that follow the next one.
fn look_ahead(mut schedule: Schedule) -> Schedule {
    if let Ok(timing) = Timing::parse(&schedule.cron, &schedule.time_zone) {
        let later = std::iter::successors(schedule.next_times.first().copied(), |last| timing.next(*last));
        schedule.next_times = later.take(TIMES_SHOWN).collect();
    }
    schedule
}

async fn record(tx: &Tx<'_>, ctx: &Ctx, schedule: &Schedule, action: Action) -> Result<(), ScheduleError> {
    let details = json!({
        "name": schedule.name,
        "command": schedule.command,
        "cron": schedule.cron,
        "time_zone": schedule.time_zone,
        "enabled": schedule.enabled,
        "auto_approve": schedule.auto_approve,
    });
    let unit = Some(schedule.business_unit_id);
    let entry = Entry::new(unit, ctx.actor.clone(), action, "schedule", schedule.id, details)
        .in_workspace(schedule.workspace_id);
    audit::service::record(tx, &entry).await?;
    Ok(())
}
