//! The report of a state check.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::state_checks::service;
use plumbline_core::formats::protocol::state_checks::StateReport;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(report): Body<StateReport>,
) -> Result<StatusCode, Problem> {
    service::report(&deps, &caller, &report).await?;
    Ok(StatusCode::NO_CONTENT)
}
