//! The AWS prices that a plan needs.

use axum::Json;
use axum::extract::State;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::prices;
use plumbline_core::formats::costs::aws::{PriceRequest, Quotes};

use crate::caller::Attempt;

pub(crate) async fn quote(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(request): Body<PriceRequest>,
) -> Result<Json<Quotes>, Problem> {
    Ok(Json(prices::service::quote(&deps, &caller, &request.regions).await?))
}
