//! What a load balancer and a client ask before anything else.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::orchestration::readiness::{self, NotReady};
use serde::{Deserialize, Serialize};

use crate::body::Query;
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

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct Checks {
    /// Whether to check the object store (default: true). Pass `false` for a load balancer: all servers share the store, and
    /// running applies need a server during its outage.
    object_store: Option<bool>,
}

/// Check that the server can handle requests. The database must accept writes and be migrated, and the object store must respond.
#[utoipa::path(get, path = "/health/ready", tag = "health", security(()), params(Checks), responses((status = 200, body = Health)))]
async fn check_readiness(
    State(deps): State<Deps>,
    Query(checks): Query<Checks>,
) -> Result<Json<Health>, Problem> {
    let refuse = |why: NotReady| Problem::unavailable(why.to_string());
    readiness::check_database(&deps).await.map_err(refuse)?;
    if checks.object_store != Some(false) {
        readiness::check_object_store(&deps).await.map_err(refuse)?;
    }
    Ok(Json(Health { status: "ok" }))
}

/// Get the server and API versions.
#[utoipa::path(get, path = "/server-info", tag = "health", security(()), responses((status = 200, body = ServerInfo)))]
async fn get_server_info() -> Json<ServerInfo> {
    Json(ServerInfo { version: env!("CARGO_PKG_VERSION"), api: "v1" })
}
