//! Requests of executors that scan an inventory scope.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::{Body, read_within};
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::identity_tokens;
use plumbline_core::formats::assets::ScanReport;
use plumbline_core::formats::protocol::{
    AttemptFailed, HeartbeatAnswer, IdentityToken, IdentityTokenRequest, SCAN_REPORT_BYTES_MAX, ScanProgress,
};
use plumbline_core::orchestration::executors;

use crate::caller::InventoryAttempt;
use crate::problem::of_executor;

pub(crate) async fn heartbeat(
    State(deps): State<Deps>,
    InventoryAttempt(caller): InventoryAttempt,
) -> Result<Json<HeartbeatAnswer>, Problem> {
    let answer = executors::service::heartbeat(&deps, caller.executor_id, caller.lease).await;
    answer.map(Json).map_err(of_executor)
}

pub(crate) async fn identity_token(
    State(deps): State<Deps>,
    InventoryAttempt(caller): InventoryAttempt,
    Body(request): Body<IdentityTokenRequest>,
) -> Result<Json<IdentityToken>, Problem> {
    let wanted = request.wanted.ok_or_else(super::identity_tokens::no_account)?;
    Ok(Json(identity_tokens::issue_for_inventory(&deps, &caller, wanted).await?))
}

/// Does not use [`Body`]: a page can exceed its limit, and a NUL in one tag must not fail the scan.
pub(crate) async fn report(
    State(deps): State<Deps>,
    InventoryAttempt(caller): InventoryAttempt,
    body: axum::body::Body,
) -> Result<Json<ScanProgress>, Problem> {
    let bytes = read_within(body, SCAN_REPORT_BYTES_MAX).await?;
    let Json(report) = Json::<ScanReport>::from_bytes(&bytes).map_err(|_| {
        let detail = "The body is not a valid scan report.";
        Problem::new(StatusCode::BAD_REQUEST, "malformed-body", "The body is not JSON", detail)
    })?;
    Ok(Json(executors::inventory::report(&deps, &caller, &report).await?))
}

pub(crate) async fn fail(
    State(deps): State<Deps>,
    InventoryAttempt(caller): InventoryAttempt,
    Body(failed): Body<AttemptFailed>,
) -> Result<StatusCode, Problem> {
    executors::inventory::failed(&deps, &caller, &failed).await?;
    Ok(StatusCode::NO_CONTENT)
}
