//! The overview of a business unit.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::{Run, RunView};
use plumbline_core::orchestration::exceptions::{self, Exception};
use plumbline_core::orchestration::overviews::{
    self, AssessedWorkspace, FleetHealth, HaltedRollout, OverviewCounts, Sample, WorkspaceView, health,
};
use plumbline_core::platform::access::Ctx;
use plumbline_core::provisioning::instances::{self, NamedInstance};
use serde::Serialize;

use super::runs::views;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

const INSTANCES_MAX: i64 = 10;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_overview]
}

/// What needs attention in a business unit, and how much of it is set up.
#[derive(Serialize, utoipa::ToSchema)]
struct Overview {
    /// How much is set up.
    #[serde(flatten)]
    counts: OverviewCounts,
    /// How many workspaces have each status, most urgent first. Omits the statuses that none has.
    statuses: Vec<health::StatusCount>,
    /// The health of all workspaces.
    health: FleetHealth,
    /// Workspaces whose health status is `attention`.
    attention: Sample<AssessedWorkspace>,
    /// Runs that await approval.
    awaiting_approval: Sample<RunView>,
    /// Failed runs that are the latest in their workspace.
    failed: Sample<RunView>,
    /// Runs that are queued, planning or applying.
    active: Sample<RunView>,
    /// Blocked workspaces.
    blocked: Sample<AssessedWorkspace>,
    /// Drifted workspaces.
    drifted: Sample<AssessedWorkspace>,
    /// Up to 10 catalog services whose rollout has halted.
    halted_rollouts: Vec<HaltedRollout>,
    /// The newest 10 service instances that need attention. For a superadmin, of all business units.
    instances: Vec<NamedInstance>,
    /// Up to 10 exceptions that end within seven days, the soonest first.
    ending_exceptions: Vec<Exception>,
}

/// Get an overview of the business unit. Lists the runs, workspaces and rollouts that need attention.
#[utoipa::path(get, path = "/overview", tag = "workspaces", responses((status = 200, body = Overview)))]
async fn get_overview(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<Overview>, Problem> {
    let found = overviews::service::get(&deps, &ctx).await?;
    let health::Fleet { health, statuses, attention } = health::overview(&deps, &ctx).await?;
    Ok(Json(Overview {
        counts: found.counts,
        statuses,
        health,
        attention,
        awaiting_approval: with_views(&deps, &ctx, found.awaiting_approval).await?,
        failed: with_views(&deps, &ctx, found.failed).await?,
        active: with_views(&deps, &ctx, found.active).await?,
        blocked: with_health(&deps, &ctx, found.blocked).await?,
        drifted: with_health(&deps, &ctx, found.drifted).await?,
        halted_rollouts: found.halted_rollouts,
        instances: instances::service::needing_attention(&deps, &ctx, INSTANCES_MAX).await?,
        ending_exceptions: exceptions::ending(&deps, &ctx).await?,
    }))
}

async fn with_views(deps: &Deps, ctx: &Ctx, runs: Sample<Run>) -> Result<Sample<RunView>, Problem> {
    Ok(Sample { total: runs.total, items: views(deps, ctx, runs.items).await? })
}

async fn with_health(
    deps: &Deps,
    ctx: &Ctx,
    views: Sample<WorkspaceView>,
) -> Result<Sample<AssessedWorkspace>, Problem> {
    let conn = deps.db.conn().await?;
    Ok(Sample { total: views.total, items: health::add(&conn, ctx, views.items).await? })
}
