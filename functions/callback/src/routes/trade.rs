//! A ticket for the bundle, and staying alive.

use axum::Json;
use axum::extract::State;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::formats::protocol::HeartbeatAnswer;
use plumbline_core::formats::protocol::capabilities::CapableTrade;
use plumbline_core::formats::protocol::self_tests::Traded;
use plumbline_core::orchestration::executors;

use crate::caller::Attempt;
use crate::problem::of_executor;

pub(crate) async fn trade(
    State(deps): State<Deps>,
    Body(CapableTrade { request, capabilities }): Body<CapableTrade>,
) -> Result<Json<Traded>, Problem> {
    executors::trade::redeem(&deps, &request, &capabilities).await.map(Json).map_err(of_executor)
}

pub(crate) async fn heartbeat(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
) -> Result<Json<HeartbeatAnswer>, Problem> {
    executors::service::heartbeat(&deps, caller.executor_id, caller.lease)
        .await
        .map(Json)
        .map_err(of_executor)
}
