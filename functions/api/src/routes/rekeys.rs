//! Replacing the root key.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::platform::rekeys::{self, Rekey};

use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, OnceByPath};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_rekey, start_rekey]
}

/// Get the progress of the latest re-encryption job. Superadmins only.
#[utoipa::path(get, path = "/admin/rekey", tag = "admin", responses(
    (status = 200, body = Rekey),
    (status = 404, description = "No re-encryption job has been started."),
))]
async fn get_rekey(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<Rekey>, Problem> {
    Ok(Json(rekeys::service::get(&deps, &ctx).await?))
}

/// Re-encrypt all secrets with the current root key. Requires no downtime. If a job is already running, returns that
/// job. Superadmins only.
#[utoipa::path(post, path = "/admin/rekey", tag = "admin",
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = Rekey, description = "The re-encryption job.")))]
async fn start_rekey(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, ()| {
        let job = rekeys::service::request(tx, &deps, &ctx).await?;
        Ok(Created::later("/api/v1/admin/rekey".into(), job))
    })
    .await
}
