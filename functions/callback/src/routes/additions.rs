//! The rules and policies that a plan found outside its workspace's configuration.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::drift::additions::service;
use plumbline_core::formats::plans::additions::PlanAdditions;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(found): Body<PlanAdditions>,
) -> Result<StatusCode, Problem> {
    service::report(&deps, &caller, found).await?;
    Ok(StatusCode::NO_CONTENT)
}
