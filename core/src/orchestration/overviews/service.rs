//! Use cases of overviews.

use std::cmp::Reverse;

use super::store::{self, Reach};
use super::{Sample, UnitOverview, WorkspaceView};
use crate::Deps;
use crate::delivery::runs::{self, Run, RunStatus};
use crate::formats::ids::RunId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::page::PageRequest;
use crate::targets::workspaces::{self, DriftStatus, Workspace, WorkspaceError, WorkspaceSearch};

/// Maximum number of items in each list of the overview.
const ITEMS_MAX: i64 = 10;
/// Runs are counted only up to this number, because a unit can have millions.
const RUNS_COUNTED_MAX: i64 = 100;
const ACTIVE: [RunStatus; 4] =
    [RunStatus::Pending, RunStatus::Running, RunStatus::Planning, RunStatus::Applying];

/// Adds the latest run and the resource count to workspaces that the caller has already been allowed to read.
pub async fn views(deps: &Deps, workspaces: Vec<Workspace>) -> Result<Vec<WorkspaceView>, DbError> {
    store::views(&deps.db.conn().await?, workspaces).await
}

/// Like [`views`], for one workspace.
pub async fn view(deps: &Deps, workspace: Workspace) -> Result<WorkspaceView, DbError> {
    Ok(views(deps, vec![workspace]).await?.pop().expect("there is one view per workspace"))
}

/// What needs attention among the workspaces that the caller can access.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx) -> Result<UnitOverview, WorkspaceError> {
    ctx.require(Permission::Read)?;
    // These take their own connections, so they come first: a function may have only one.
    let blocked = newest(deps, ctx, WorkspaceSearch { blocked: Some(true), ..Default::default() }).await?;
    let drifted =
        newest(deps, ctx, WorkspaceSearch { drift: Some(DriftStatus::Drifted), ..Default::default() })
            .await?;

    let conn = deps.db.conn().await?;
    let reach = Reach { unit: ctx.scope.unit(), workspaces: ctx.workspaces_param() };
    let totals = store::totals(&conn, &reach, RUNS_COUNTED_MAX).await?;
    let awaiting = store::runs_in(&conn, &reach, &[RunStatus::AwaitingApproval], ITEMS_MAX).await?;
    let active = store::runs_in(&conn, &reach, &ACTIVE, ITEMS_MAX).await?;
    let failed = store::last_failed(&conn, &reach, ITEMS_MAX).await?;
    let mut halted_rollouts = store::halted_rollouts(&conn, ITEMS_MAX).await?;
    if !ctx.is_superadmin {
        // The reason describes an instance that may belong to another unit.
        for rollout in &mut halted_rollouts {
            rollout.reason = None;
        }
    }
    Ok(UnitOverview {
        counts: totals.counts,
        awaiting_approval: load(&conn, awaiting).await?,
        failed: load(&conn, failed).await?,
        active: load(&conn, active).await?,
        blocked: Sample { total: totals.blocked, items: store::views(&conn, blocked).await? },
        drifted: Sample { total: totals.drifted, items: store::views(&conn, drifted).await? },
        halted_rollouts,
    })
}

pub(super) async fn newest(
    deps: &Deps,
    ctx: &Ctx,
    search: WorkspaceSearch,
) -> Result<Vec<Workspace>, WorkspaceError> {
    let page = PageRequest { limit: ITEMS_MAX, cursor: None };
    Ok(workspaces::search::list(deps, ctx, search, page).await?.items)
}

async fn load(query: &impl Query, ids: Sample<RunId>) -> Result<Sample<Run>, DbError> {
    let mut items = runs::service::find_all(query, ids.items).await?;
    items.sort_by_key(|run| Reverse(run.id.0));
    Ok(Sample { total: ids.total, items })
}
