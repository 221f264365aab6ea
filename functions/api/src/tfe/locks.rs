//! The workspace lock of HCP Terraform, which is Plumbline's state lock.
//!
//! Clients replace the text of a 409 by "already locked" or "already unlocked", so other conflicts are sent as 423.

use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::delivery::runs;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::state_backend::tfstates::StateError;
use plumbline_core::state_backend::tfstates::service::{self, tfe};
use serde_json::Value;

use super::documents::Document;
use super::requests::Lenient;
use super::{Access, Located, Route, Subject, handler, state_versions, workspaces};
use crate::caller::Caller;
use crate::problem::Problem;

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let write = Access::May(Permission::WriteState);
    vec![
        Route::new("POST", "/workspaces/{id}/actions/lock",         write, Subject::Workspace, handler!(lock)),
        Route::new("POST", "/workspaces/{id}/actions/unlock",       write, Subject::Workspace, handler!(unlock)),
        Route::new("POST", "/workspaces/{id}/actions/force-unlock", write, Subject::Workspace, handler!(force_unlock)),
    ]
}

/// Starts the run that waited for the lock. After a failure, a sweep does.
pub(super) async fn start_waiting(deps: &Deps, id: WorkspaceId) {
    match deps.db.transaction(async |tx| runs::service::start_waiting(tx, deps, id).await).await {
        Ok(()) => deps.waker.wake(Duration::ZERO).await,
        Err(error) => tracing::warn!(%error, workspace.id = %id, "failed to start a waiting run"),
    }
}

async fn lock(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
    Lenient(body): Lenient<Value>,
) -> Result<Document, Problem> {
    // Terraform sends a JSON:API document, and other clients a plain object.
    let reason = body["data"]["attributes"]["reason"].as_str().or(body["reason"].as_str());
    match tfe::lock(&deps, &ctx, id, reason.unwrap_or_default()).await {
        Ok(()) => Ok(Document::one(workspaces::resource(&deps, &ctx, id).await?)),
        Err(StateError::Locked { holder }) => Err(locked("The workspace is already locked", &holder)),
        Err(error) => Err(state_versions::refused(&deps, &ctx, error, id).await),
    }
}

async fn unlock(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    match tfe::unlock(&deps, &ctx, id).await {
        Err(StateError::Locked { holder }) => {
            // Clients match "is locked by Run" and "is locked by User".
            let title = match service::get_lock(&deps, &ctx, id).await?.run_id {
                Some(_) => "The workspace is locked by Run",
                None => "The workspace is locked by User",
            };
            Err(locked(title, &holder))
        }
        outcome => unlocked(&deps, &ctx, id, outcome).await,
    }
}

async fn force_unlock(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(id): Located,
) -> Result<Document, Problem> {
    let outcome = tfe::force_unlock(&deps, &ctx, id).await;
    unlocked(&deps, &ctx, id, outcome).await
}

async fn unlocked(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    outcome: Result<bool, StateError>,
) -> Result<Document, Problem> {
    let mut problem = match outcome {
        Ok(true) => {
            start_waiting(deps, id).await;
            return Ok(Document::one(workspaces::resource(deps, ctx, id).await?));
        }
        Ok(false) => state_versions::quarantined(),
        Err(error @ StateError::NotLocked) => return Err(error.into()),
        Err(error) => Problem::from(error),
    };
    if problem.status == StatusCode::CONFLICT.as_u16() {
        problem.status = StatusCode::LOCKED.as_u16();
    }
    Err(problem)
}

fn locked(title: &'static str, holder: &str) -> Problem {
    let holder: Value = serde_json::from_str(holder).unwrap_or_default();
    let who = holder["Who"].as_str().filter(|who| !who.is_empty()).unwrap_or("another client");
    Problem::new(StatusCode::CONFLICT, "state-locked", title, format!("The lock is held by {who}."))
}
