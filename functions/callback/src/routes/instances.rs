//! Reports about instances.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::formats::protocol::{
    AttemptFailed, HeartbeatAnswer, InstanceDone, InstanceFindings, InstanceGates, InstanceHealthReport,
};
use plumbline_core::orchestration::executors;
use plumbline_core::provisioning::instances;

use crate::caller::InstanceAttempt;
use crate::problem::of_executor;

pub(crate) async fn heartbeat(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
) -> Result<Json<HeartbeatAnswer>, Problem> {
    let answer = executors::service::heartbeat(&deps, caller.executor_id, caller.lease).await;
    answer.map(Json).map_err(of_executor)
}

pub(crate) async fn gates(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
) -> Result<Json<InstanceGates>, Problem> {
    Ok(Json(instances::gates::settings(&deps, &caller).await?))
}

pub(crate) async fn findings(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
    Body(findings): Body<InstanceFindings>,
) -> Result<StatusCode, Problem> {
    instances::gates::report(&deps, &caller, &findings).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn health(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
    Body(report): Body<InstanceHealthReport>,
) -> Result<StatusCode, Problem> {
    instances::tasks::report_health(&deps, &caller, &report).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn result(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
    Body(done): Body<InstanceDone>,
) -> Result<StatusCode, Problem> {
    instances::tasks::report_result(&deps, &caller, done).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn fail(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
    Body(failed): Body<AttemptFailed>,
) -> Result<StatusCode, Problem> {
    instances::tasks::failed(&deps, &caller, &failed).await?;
    Ok(StatusCode::NO_CONTENT)
}
