//! Terraform's module registry protocol, `modules.v1`. It is outside the guard, because a run's password is accepted too.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use plumbline_core::Deps;
use plumbline_core::delivery::modules::downloads;
use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::orchestration::executors::readers;
use plumbline_core::platform::access::Permission;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::body::Path;
use crate::problem::Problem;
use crate::{caller, guard};

pub(crate) fn routes() -> Router<Deps> {
    Router::new()
        .route("/api/registry/v1/modules/{namespace}/{name}/{provider}/versions", get(list_versions))
        .route("/api/registry/v1/modules/{namespace}/{name}/{provider}/{version}/download", get(download))
}

async fn list_versions(
    State(deps): State<Deps>,
    headers: HeaderMap,
    Path((namespace, name, provider)): Path<(String, String, String)>,
) -> Result<Json<Value>, Problem> {
    let unit = authenticate(&deps, &headers).await?;
    let address = [namespace.as_str(), name.as_str(), provider.as_str()];
    let versions = downloads::versions(&deps, unit, address).await?;
    let versions: Vec<Value> = versions.iter().map(|version| json!({ "version": version })).collect();
    Ok(Json(json!({ "modules": [{ "source": address.join("/"), "versions": versions }] })))
}

async fn download(
    State(deps): State<Deps>,
    headers: HeaderMap,
    Path((namespace, name, provider, version)): Path<(String, String, String, String)>,
) -> Result<Response, Problem> {
    let unit = authenticate(&deps, &headers).await?;
    let address = [namespace.as_str(), name.as_str(), provider.as_str()];
    let location = downloads::location(&deps, unit, address, &version).await?;
    let no_store = [(header::CACHE_CONTROL, "no-store")];
    Ok((StatusCode::NO_CONTENT, no_store, [("x-terraform-get", location)]).into_response())
}

/// The caller's business unit. A workspace-scoped key is accepted: its workspaces need modules to initialize.
async fn authenticate(deps: &Deps, headers: &HeaderMap) -> Result<BusinessUnitId, Problem> {
    let token = caller::bearer(headers).map_err(|_| unauthenticated())?;
    if token.starts_with(readers::RUN_PASSWORD_PREFIX) {
        let conn = deps.db.conn().await?;
        let reader = readers::find(&conn, token).await?;
        return reader.map(|reader| reader.business_unit_id).ok_or_else(unauthenticated);
    }
    let ctx = caller::authenticate(deps, headers).await?;
    let principal = ctx.actor.api_key_id().map(Uuid::from).or(ctx.actor.user_id().map(Uuid::from));
    guard::limit_rate(deps, principal.unwrap_or_default()).await?;
    ctx.require(Permission::Read)?;
    Ok(ctx.unit()?)
}

fn unauthenticated() -> Problem {
    let detail = "Run `terraform login` for this host, or set its TF_TOKEN_ variable to an API key.";
    Problem::new(StatusCode::UNAUTHORIZED, "unauthenticated", "Not signed in", detail)
}
