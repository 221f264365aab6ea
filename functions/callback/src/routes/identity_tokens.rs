//! Tokens of our own issuer for the attempt that calls.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::Body;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::identity_tokens;
use plumbline_core::formats::protocol::{IdentityToken, IdentityTokenRequest};
use plumbline_core::orchestration::executors;

use crate::caller::{Attempt, InstanceAttempt};

pub(crate) async fn issue(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(request): Body<IdentityTokenRequest>,
) -> Result<Json<IdentityToken>, Problem> {
    if request.wanted.is_none() && request.variable.is_none() {
        return Err(no_account());
    }
    Ok(Json(identity_tokens::issue(&deps, &caller, &request).await?))
}

pub(crate) async fn issue_for_instance(
    State(deps): State<Deps>,
    InstanceAttempt(caller): InstanceAttempt,
    Body(request): Body<IdentityTokenRequest>,
) -> Result<Json<IdentityToken>, Problem> {
    Ok(Json(
        executors::instances::identity_token(&deps, &caller, request.wanted.ok_or_else(no_account)?).await?,
    ))
}

/// The request does not name the kind of account.
pub(super) fn no_account() -> Problem {
    let (status, detail) = (StatusCode::UNPROCESSABLE_ENTITY, "`for` is required.");
    Problem::new(status, "invalid-field", "Invalid field value", detail).with("field", "for")
}
