//! Logins for the repositories of a chart.

use axum::Json;
use axum::extract::State;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::chart_logins;
use plumbline_core::formats::protocol::{ChartLogins, ChartLoginsRequest};

use crate::caller::Attempt;

pub(crate) async fn find(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(request): Body<ChartLoginsRequest>,
) -> Result<Json<ChartLogins>, Problem> {
    Ok(Json(ChartLogins { logins: chart_logins::find(&deps, &caller, request.repositories).await? }))
}
