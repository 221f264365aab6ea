//! Pausing the installation, and recovering it after a restore.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::delivery::prices;
use plumbline_core::delivery::runs::retention::ProposedRetention;
use plumbline_core::delivery::runs::service::before_release;
use plumbline_core::formats::costs::aws::PriceTable;
use plumbline_core::orchestration::checks::{self, InstallationChecks};
use plumbline_core::orchestration::executors::startup::{self, ExecutorStartup};
use plumbline_core::orchestration::restores::{self, RestorePosition, RestoreProgress};
use plumbline_core::orchestration::retention::{self, RetentionPreview};
use plumbline_core::platform::tasks::holds::{self, HoldRequest, InstallationStatus};

use crate::body::{Body, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        get_installation_status,
        get_installation_checks,
        get_executor_startup,
        preview_retention,
        import_aws_prices,
        pause_installation,
        resume_installation,
        recover_after_restore
    ]
}

/// Show whether the installation is paused and how many executors are running. Superadmins only.
#[utoipa::path(get, path = "/admin/status", tag = "admin", responses((status = 200, body = InstallationStatus)))]
async fn get_installation_status(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<InstallationStatus>, Problem> {
    Ok(Json(holds::status(&deps, &ctx).await?))
}

/// Check the installation for problems, such as failing sweeps. Superadmins only.
#[utoipa::path(get, path = "/admin/checks", tag = "admin", responses((status = 200, body = InstallationChecks)))]
async fn get_installation_checks(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<InstallationChecks>, Problem> {
    Ok(Json(InstallationChecks { checks: checks::list(&deps, &ctx).await? }))
}

/// Show whether the latest executor connected, or the platform's reason why it did not. Superadmins only.
#[utoipa::path(get, path = "/admin/executor-startup", tag = "admin", responses((status = 200, body = ExecutorStartup)))]
async fn get_executor_startup(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<ExecutorStartup>, Problem> {
    Ok(Json(startup::status(&deps, &ctx).await?))
}

/// Show what the stored or proposed retention settings would remove. Changes nothing. Superadmins only.
#[utoipa::path(get, path = "/admin/retention", tag = "admin", params(ProposedRetention),
    responses((status = 200, body = RetentionPreview)))]
async fn preview_retention(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(proposed): Query<ProposedRetention>,
) -> Result<Json<RetentionPreview>, Problem> {
    Ok(Json(retention::preview(&deps, &ctx, proposed).await?))
}

/// Replace the prices of one AWS offer in one region, as `plumb prices download` has written them. Superadmins only.
#[utoipa::path(put, path = "/admin/aws-prices", tag = "admin", request_body = PriceTable, responses((status = 204)))]
async fn import_aws_prices(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(table): Body<PriceTable>,
) -> Result<StatusCode, Problem> {
    prices::service::import(&deps, &ctx, &table).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Stop launching executors. Running executors finish, and new work is queued. Superadmins only.
#[utoipa::path(post, path = "/admin/pause", tag = "admin", request_body = HoldRequest,
    responses((status = 200, body = InstallationStatus)))]
async fn pause_installation(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(request): Body<HoldRequest>,
) -> Result<Json<InstallationStatus>, Problem> {
    Ok(Json(holds::pause(&deps, &ctx, &request.reason).await?))
}

/// Launch executors again after a pause. Superadmins only.
#[utoipa::path(post, path = "/admin/resume", tag = "admin", responses((status = 200, body = InstallationStatus)))]
async fn resume_installation(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<InstallationStatus>, Problem> {
    before_release(&deps, &ctx, None).await?;
    Ok(Json(holds::resume(&deps, &ctx).await?))
}

/// Run one part of the recovery after the database was restored from a backup. Send `{}`, then each response's `next`
/// until it is null. Pauses the installation, ends unfinished applies and blocks workspaces whose state is out of date.
/// The last request invalidates all sessions and API keys. Superadmins only.
#[utoipa::path(post, path = "/admin/after-restore", tag = "admin", request_body = RestorePosition,
    responses((status = 200, body = RestoreProgress)))]
async fn recover_after_restore(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(position): Body<RestorePosition>,
) -> Result<Json<RestoreProgress>, Problem> {
    Ok(Json(restores::advance(&deps, &ctx, position).await?))
}
