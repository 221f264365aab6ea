//! Acceptances of unmanaged additions. A workspace's drift report lists them.

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::drift::additions::{DriftAcceptance, NewDriftAcceptance, acceptances};
use plumbline_core::formats::ids::WorkspaceId;
use uuid::Uuid;

use crate::body::Path;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![create_drift_acceptance, delete_drift_acceptance]
}

/// Accept unmanaged additions of a workspace. They stay in its report, but no longer make it drifted.
#[utoipa::path(post, path = "/drift/{id}/acceptances", tag = "drift", request_body = NewDriftAcceptance,
    params(("id" = Uuid, Path, description = "Workspace ID."), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 201, body = DriftAcceptance)))]
async fn create_drift_acceptance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<NewDriftAcceptance>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let acceptance = acceptances::create(tx, &deps, &ctx, id, &new).await?;
        Ok(Created::at(format!("/api/v1/drift/{id}"), acceptance))
    })
    .await
}

/// Revoke an acceptance. The additions that it matched make the workspace drifted again.
#[utoipa::path(delete, path = "/drift/{id}/acceptances/{acceptance_id}", tag = "drift",
    params(("id" = Uuid, Path, description = "Workspace ID."), ("acceptance_id" = Uuid, Path, description = "Acceptance ID.")),
    responses((status = 204, description = "The acceptance was revoked.")))]
async fn delete_drift_acceptance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, acceptance_id)): Path<(WorkspaceId, Uuid)>,
) -> Result<StatusCode, Problem> {
    acceptances::revoke(&deps, &ctx, id, acceptance_id).await?;
    Ok(StatusCode::NO_CONTENT)
}
