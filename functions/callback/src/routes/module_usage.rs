//! The modules and providers that a plan installed.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::module_usage::service;
use plumbline_core::formats::protocol::usage::UsageReport;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(used): Body<UsageReport>,
) -> Result<StatusCode, Problem> {
    service::report(&deps, &caller, used).await?;
    Ok(StatusCode::NO_CONTENT)
}
