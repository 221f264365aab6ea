//! What completes a run's redaction set.

use axum::Json;
use axum::extract::State;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::service::secrets;
use plumbline_core::formats::protocol::{DeployedSecrets, RedactedOutputs, SharedSecrets};

use crate::caller::Attempt;

pub(crate) async fn shared(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
) -> Result<Json<SharedSecrets>, Problem> {
    Ok(Json(SharedSecrets { secrets: secrets::shared(&deps, &caller).await? }))
}

pub(crate) async fn deployed(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(report): Body<DeployedSecrets>,
) -> Result<Json<()>, Problem> {
    Ok(Json(secrets::report(&deps, &caller, &report).await?))
}

pub(crate) async fn outputs(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(report): Body<RedactedOutputs>,
) -> Result<Json<()>, Problem> {
    Ok(Json(secrets::report_outputs(&deps, &caller, &report).await?))
}
