//! What a catalog would do to every live instance, and an update to one.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{InstanceId, PreviewId};
use plumbline_core::provisioning::catalog::NewCatalog;
use plumbline_core::provisioning::instances::{self, NewInstancePreview};
use plumbline_core::provisioning::previews::{InstancePreview, PreviewDetail, samples, service};
use serde::Deserialize;

use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        create_catalog_preview,
        create_catalog_scan,
        get_catalog_preview,
        create_instance_preview,
        get_instance_preview
    ]
}

/// Preview a catalog file's effect on every live instance. After the file is applied, the rollout halts if an upgrade
/// makes changes that no preview showed.
#[utoipa::path(post, path = "/catalog/previews", tag = "catalog", request_body = NewCatalog,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = PreviewDetail, description = "The preview is queued. Poll the `Location` URL.")))]
async fn create_catalog_preview(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewCatalog>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let made = service::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::later(format!("/api/v1/catalog/previews/{}", made.id), made))
    })
    .await
}

/// Request to scan a catalog file.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct NewCatalogScan {
    /// Contents of the catalog file, in YAML or JSON.
    catalog: String,
    /// Names of the services to scan. Default: all.
    #[serde(default)]
    services: Option<Vec<String>>,
}

/// Scan a catalog file. Previews an order of each size, and reports what the gates find. Nothing is installed.
#[utoipa::path(post, path = "/catalog/scans", tag = "catalog", request_body = NewCatalogScan,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = PreviewDetail, description = "The scan is queued. Poll the `Location` URL.")))]
async fn create_catalog_scan(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewCatalogScan>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, NewCatalogScan { catalog, services }| {
        let new = NewCatalog { catalog, based_on: None };
        let made = samples::create(tx, &deps, &ctx, &new, services.as_deref()).await?;
        Ok(Created::later(format!("/api/v1/catalog/previews/{}", made.id), made))
    })
    .await
}

/// Get a catalog preview. Instances with the same kind of changes are grouped together.
#[utoipa::path(get, path = "/catalog/previews/{id}", tag = "catalog", params(("id" = Uuid, Path)),
    responses((status = 200, body = PreviewDetail, description = "The results so far.")))]
async fn get_catalog_preview(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PreviewId>,
) -> Result<Json<PreviewDetail>, Problem> {
    Ok(Json(service::get_detail(&deps, &ctx, id).await?))
}

/// Preview a change of an instance's size or inputs. It passes the checks of the change, and changes nothing.
#[utoipa::path(post, path = "/instances/{id}/previews", tag = "instances", request_body = NewInstancePreview,
    params(("id" = Uuid, Path)),
    responses(
        (status = 202, body = InstancePreview, description = "The preview is queued. Poll until `is_pending` is false."),
        (status = 409, description = "The instance's status does not allow the change."),
    ))]
async fn create_instance_preview(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    Body(new): Body<NewInstancePreview>,
) -> Result<(StatusCode, Json<InstancePreview>), Problem> {
    let preview = instances::service::preview(&deps, &ctx, id, &new).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok((StatusCode::ACCEPTED, Json(service::get_own(&deps, &ctx, id, preview).await?)))
}

/// Get the preview of a change of an instance.
#[utoipa::path(get, path = "/instances/{id}/previews/{preview_id}", tag = "instances",
    params(("id" = Uuid, Path), ("preview_id" = Uuid, Path)), responses((status = 200, body = InstancePreview)))]
async fn get_instance_preview(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, preview)): Path<(InstanceId, PreviewId)>,
) -> Result<Json<InstancePreview>, Problem> {
    Ok(Json(service::get_own(&deps, &ctx, id, preview).await?))
}
