//! A business unit's host aliases.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::platform::page::Page;
use plumbline_core::targets::host_aliases::{HostAlias, NewHostAlias, service};
use uuid::Uuid;

use crate::body::{PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_host_aliases, create_host_alias, delete_host_alias]
}

/// List host aliases, newest first.
#[utoipa::path(get, path = "/host-aliases", tag = "modules", params(PageQuery),
    responses((status = 200, body = Page<HostAlias>)))]
async fn list_host_aliases(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<HostAlias>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Add a host alias. Runs then read that organization's modules and state from this business unit. An existing alias is
/// returned unchanged.
#[utoipa::path(post, path = "/host-aliases", tag = "modules", request_body = NewHostAlias,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = HostAlias)))]
async fn create_host_alias(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewHostAlias>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let alias = service::ensure(tx, &deps, &ctx, &new).await?;
        Ok(Created::at("/api/v1/host-aliases".to_owned(), alias))
    })
    .await
}

/// Remove a host alias.
#[utoipa::path(delete, path = "/host-aliases/{id}", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_host_alias(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
