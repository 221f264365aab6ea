//! The settings that a plan found in its code: the dependencies of a Terragrunt unit, and an Atlantis workflow.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::repositories::dependencies;
use plumbline_core::formats::atlantis::UsedWorkflow;
use plumbline_core::formats::protocol::extras::UnitDependencies;

use crate::caller::Attempt;

pub(crate) async fn report(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(found): Body<UnitDependencies>,
) -> Result<Json<BTreeMap<String, String>>, Problem> {
    Ok(Json(dependencies::report(&deps, &caller, found).await?))
}

pub(crate) async fn report_workflow(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(used): Body<UsedWorkflow>,
) -> Result<StatusCode, Problem> {
    dependencies::report_workflow(&deps, &caller, &used).await?;
    Ok(StatusCode::NO_CONTENT)
}
