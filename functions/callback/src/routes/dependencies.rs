//! The dependencies that a plan found in its Terragrunt unit.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::repositories::dependencies;
use plumbline_core::formats::protocol::run_settings::UnitDependencies;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(found): Body<UnitDependencies>,
) -> Result<Json<BTreeMap<String, String>>, Problem> {
    Ok(Json(dependencies::report(&deps, &caller, found).await?))
}
