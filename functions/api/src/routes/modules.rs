//! A business unit's registry modules. Terraform reads them through `module_protocol`.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::modules::{
    ModuleVersionDetail, ModuleVersions, NewRegistryModule, RegistryModule, RegistryModuleChange,
    SharedModule, service,
};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_modules,
        create_module,
        get_module,
        update_module,
        delete_module,
        sync_module,
        list_module_versions,
        get_module_version,
        list_shared_modules
    ]
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ModuleQuery {
    /// Only modules with this name, ignoring case.
    name: Option<String>,
    /// Only modules for this provider.
    provider: Option<String>,
    /// Maximum number of items.
    limit: Option<i64>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

/// List the business unit's registry modules, newest first.
#[utoipa::path(get, path = "/modules", tag = "modules", params(ModuleQuery),
    responses((status = 200, body = Page<RegistryModule>)))]
async fn list_modules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ModuleQuery>,
) -> Result<Json<Page<RegistryModule>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(service::list(&deps, &ctx, query.name.as_deref(), query.provider.as_deref(), page).await?))
}

/// Add a module to the registry. Its tags are published in the background, until `syncing` is false.
#[utoipa::path(post, path = "/modules", tag = "modules", request_body = NewRegistryModule,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = RegistryModule)))]
async fn create_module(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewRegistryModule>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let module = service::create(tx, &deps, &ctx, new).await?;
        Ok(Created::at(format!("/api/v1/modules/{}", module.id), module))
    })
    .await
}

/// Get a registry module.
#[utoipa::path(get, path = "/modules/{id}", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 200, body = RegistryModule)))]
async fn get_module(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<Json<RegistryModule>, Problem> {
    Ok(Json(service::get(&deps, &ctx, id).await?))
}

/// Change a module's repository URL or sharing. Published versions are kept.
#[utoipa::path(patch, path = "/modules/{id}", tag = "modules", request_body = RegistryModuleChange,
    params(("id" = Uuid, Path)), responses((status = 200, body = RegistryModule)))]
async fn update_module(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
    Body(change): Body<RegistryModuleChange>,
) -> Result<Json<RegistryModule>, Problem> {
    Ok(Json(service::update(&deps, &ctx, id, change).await?))
}

/// Remove a module and all its versions. Code that uses it can no longer be initialized.
#[utoipa::path(delete, path = "/modules/{id}", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_module(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Publish a module's new tags now, and retry the tags that failed.
#[utoipa::path(post, path = "/modules/{id}/sync", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 202, body = RegistryModule)))]
async fn sync_module(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<(StatusCode, Json<RegistryModule>), Problem> {
    Ok((StatusCode::ACCEPTED, Json(service::sync(&deps, &ctx, id).await?)))
}

/// List a module's versions, and the tags that moved, were deleted or could not be published.
#[utoipa::path(get, path = "/modules/{id}/versions", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 200, body = ModuleVersions)))]
async fn list_module_versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<Json<ModuleVersions>, Problem> {
    Ok(Json(service::list_versions(&deps, &ctx, id).await?))
}

/// Get a module version with its inputs, outputs and README.
#[utoipa::path(get, path = "/modules/{id}/versions/{version}", tag = "modules",
    params(("id" = Uuid, Path), ("version" = String, Path, description = "Semantic version, without `v`.")),
    responses((status = 200, body = ModuleVersionDetail)))]
async fn get_module_version(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, version)): Path<(Uuid, String)>,
) -> Result<Json<ModuleVersionDetail>, Problem> {
    Ok(Json(service::get_version(&deps, &ctx, id, &version).await?))
}

/// List the shared modules of every business unit, newest first.
#[utoipa::path(get, path = "/shared-modules", tag = "modules", params(PageQuery),
    responses((status = 200, body = Page<SharedModule>)))]
async fn list_shared_modules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<SharedModule>>, Problem> {
    Ok(Json(service::list_shared(&deps, &ctx, query.page(&deps)).await?))
}
