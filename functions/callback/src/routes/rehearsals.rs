//! The report of a rehearsal's run.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::rehearsals::runs;
use plumbline_core::formats::protocol::rehearsals::RehearsalReport;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(report): Body<RehearsalReport>,
) -> Result<StatusCode, Problem> {
    runs::report(&deps, &caller, report).await?;
    Ok(StatusCode::NO_CONTENT)
}
