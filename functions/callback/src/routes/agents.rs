//! Registration and syncs of agents. Their bearer tokens open no other route.

use axum::Json;
use axum::extract::{FromRequestParts, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::formats::protocol::agents::{
    RegisterRequest, SyncRequest, SyncResponse, UnsavedReceipt, UnsavedState,
};
use plumbline_core::orchestration::executors::agents::{AgentCaller, AgentError, PoolCaller};

use crate::caller::token;
use crate::problem::of_executor;

/// The pool behind the bearer token.
pub(crate) struct Pool(PoolCaller);

impl FromRequestParts<Deps> for Pool {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, deps: &Deps) -> Result<Self, Problem> {
        PoolCaller::authenticate(deps, token(parts)?).await.map(Self).map_err(problem)
    }
}

/// The agent behind the bearer token.
pub(crate) struct Agent(AgentCaller);

impl FromRequestParts<Deps> for Agent {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, deps: &Deps) -> Result<Self, Problem> {
        AgentCaller::authenticate(deps, token(parts)?).await.map(Self).map_err(problem)
    }
}

pub(crate) async fn register(
    State(deps): State<Deps>,
    Pool(pool): Pool,
    Body(request): Body<RegisterRequest>,
) -> Result<Response, Problem> {
    pool.require_same_pool(request.previous_pool_id).map_err(problem)?;
    if request.check {
        return Ok(Json(pool.check(&deps, &request.agent).await.map_err(problem)?).into_response());
    }
    let registered = pool.register(&deps, &request.agent, request.previous_secret.as_deref()).await;
    Ok(Json(registered.map_err(problem)?).into_response())
}

pub(crate) async fn sync(
    State(deps): State<Deps>,
    Agent(agent): Agent,
    Body(request): Body<SyncRequest>,
) -> Result<Json<SyncResponse>, Problem> {
    agent.sync(&deps, &request).await.map(Json).map_err(problem)
}

pub(crate) async fn deliver(
    State(deps): State<Deps>,
    Agent(agent): Agent,
    Body(state): Body<UnsavedState>,
) -> Result<Json<UnsavedReceipt>, Problem> {
    Ok(Json(Box::pin(agent.deliver(&deps, &state)).await?))
}

fn problem(error: AgentError) -> Problem {
    let sentence = error.to_string();
    match error {
        AgentError::Token => {
            Problem::new(StatusCode::UNAUTHORIZED, "token-invalid", "Invalid executor token", sentence)
        }
        AgentError::Platform { .. } => {
            Problem::new(StatusCode::CONFLICT, "platform-mismatch", "The pool has another platform", sentence)
        }
        AgentError::OtherPool(_) => invalid("previous_pool_id", sentence),
        AgentError::Invalid(field) => invalid(field, sentence),
        AgentError::Executor(error) => of_executor(error),
        AgentError::Blob(error) => Problem::internal(&error),
        AgentError::Db(error) => error.into(),
    }
}

fn invalid(field: &'static str, sentence: String) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid-field", "Invalid field value", sentence)
        .with("field", field)
}
