//! What a load balancer and a client ask before anything else.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::platform::db::pending_migrations;
use serde::Serialize;

use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![check_liveness, check_readiness, get_server_info]
}

#[derive(Serialize, utoipa::ToSchema)]
struct Health {
    /// Always `ok`. Failures return a problem document.
    status: &'static str,
}

#[derive(Serialize, utoipa::ToSchema)]
struct ServerInfo {
    /// The server version.
    version: &'static str,
    /// The API version.
    api: &'static str,
}

/// Check that the process is running.
#[utoipa::path(get, path = "/health/live", tag = "health", security(()), responses((status = 200, body = Health)))]
async fn check_liveness() -> Json<Health> {
    Json(Health { status: "ok" })
}

/// Check that the server can handle requests. The database must be reachable and fully migrated.
#[utoipa::path(get, path = "/health/ready", tag = "health", security(()), responses((status = 200, body = Health)))]
async fn check_readiness(State(deps): State<Deps>) -> Result<Json<Health>, Problem> {
    let pending = pending_migrations(&deps.db.conn().await?).await?;
    if pending.is_empty() {
        return Ok(Json(Health { status: "ok" }));
    }
    Err(Problem::unavailable("Database migrations are pending. Retry after they have been applied."))
}

/// Get the server and API versions.
#[utoipa::path(get, path = "/server-info", tag = "health", security(()), responses((status = 200, body = ServerInfo)))]
async fn get_server_info() -> Json<ServerInfo> {
    Json(ServerInfo { version: env!("CARGO_PKG_VERSION"), api: "v1" })
}
