//! The changes that a run planned without a refresh.

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::service::early_diffs;
use plumbline_core::formats::plans::EarlyDiff;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(diff): Body<EarlyDiff>,
) -> Result<StatusCode, Problem> {
    early_diffs::report(&deps, &caller, &diff).await?;
    Ok(StatusCode::NO_CONTENT)
}
