//! Checks which discovered stacks have a state.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::state_checks::{NewStateCheck, StateCheckStatus, service};
use uuid::Uuid;

use crate::body::Path;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![start_state_check, get_state_check]
}

/// List the backends of a discovery's candidates. Executors evaluate the repository's Terragrunt code with plan credentials.
#[utoipa::path(post, path = "/state-checks", tag = "workspaces", request_body = NewStateCheck,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = StateCheckStatus, description = "The check is queued.")))]
async fn start_state_check(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewStateCheck>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let check = service::start(tx, &deps, &ctx, new).await?;
        Ok(Created::later(format!("/api/v1/state-checks/{}", check.id), check))
    })
    .await
}

/// Get the status of a state check.
#[utoipa::path(get, path = "/state-checks/{id}", tag = "workspaces", params(("id" = Uuid, Path)),
    responses((status = 200, body = StateCheckStatus)))]
async fn get_state_check(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<Json<StateCheckStatus>, Problem> {
    Ok(Json(service::get(&deps, &ctx, id).await?))
}
