//! The cache of scan results. Executors read it from their bundle.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::scan_results;
use plumbline_core::formats::protocol::ScanResult;

use crate::caller::Attempt;

pub(crate) async fn save(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(result): Body<ScanResult>,
) -> Result<StatusCode, Problem> {
    scan_results::save(&deps, &caller, &result).await?;
    Ok(StatusCode::NO_CONTENT)
}
