//! What a catalog would do to every live instance.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::PreviewId;
use plumbline_core::provisioning::catalog::NewCatalog;
use plumbline_core::provisioning::previews::{Preview, service};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::body::Path;
use crate::caller::Caller;
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new().routes(routes!(create)).routes(routes!(get))
}

/// Renders what a file would change of every live instance. Once the file is applied, an upgrade of a shape that no preview has
/// shown halts the rollout.
#[utoipa::path(post, path = "/catalog/previews", tag = "catalog", request_body = NewCatalog,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses((status = 202, body = Preview, description = "Instances are looked at; `Location` says what is found")))]
async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewCatalog>,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, new| {
            let made = service::create(tx, &deps, &ctx, &new).await?;
            Ok(Created::later(format!("/api/v1/catalog/previews/{}", made.id), made))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

/// A preview: instances grouped by the shape of their upgrade.
#[utoipa::path(get, path = "/catalog/previews/{id}", tag = "catalog", params(("id" = Uuid, Path)),
    responses((status = 200, body = Preview, description = "What is known so far")))]
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PreviewId>,
) -> Result<Json<Preview>, Problem> {
    Ok(Json(service::get(&deps, &ctx, id).await?))
}
