//! Business units.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::service::before_release;
use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::orchestration::archiving;
use plumbline_core::platform::business_units::{self, BusinessUnitChange, BusinessUnitView, NewBusinessUnit};
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::platform::tasks::holds::HoldRequest;
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_business_units,
        create_business_unit,
        get_business_unit,
        rename_business_unit,
        archive_business_unit,
        unarchive_business_unit,
        freeze_business_unit,
        unfreeze_business_unit
    ]
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ListQuery {
    /// List archived business units instead of active ones.
    archived: Option<bool>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List the business units visible to the caller.
#[utoipa::path(get, path = "/business-units", tag = "business-units", params(ListQuery),
    responses((status = 200, body = Page<BusinessUnitView>)))]
async fn list_business_units(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListQuery>,
) -> Result<Json<Page<BusinessUnitView>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(business_units::service::list(&deps, &ctx, query.archived.unwrap_or(false), page).await?))
}

/// Create a business unit. Superadmins only.
#[utoipa::path(post, path = "/business-units", tag = "business-units", request_body = NewBusinessUnit,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = BusinessUnitView),
        (status = 409, description = "The slug is in use, or a request with the same key is in progress."),
    ))]
async fn create_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewBusinessUnit>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = business_units::service::create(&deps, tx, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/business-units/{}", made.id), made))
    })
    .await
}

/// Get a business unit.
#[utoipa::path(get, path = "/business-units/{id}", tag = "business-units", params(("id" = Uuid, Path)),
    responses((status = 200, body = BusinessUnitView)))]
async fn get_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<BusinessUnitId>,
) -> Result<Json<BusinessUnitView>, Problem> {
    Ok(Json(business_units::service::get(&deps, &ctx, id).await?))
}

/// Rename a business unit. The slug does not change. Superadmins only.
#[utoipa::path(put, path = "/business-units/{id}", tag = "business-units", params(("id" = Uuid, Path)),
    request_body = BusinessUnitChange, responses(
        (status = 200, body = BusinessUnitView),
        (status = 409, description = "The business unit is archived."),
    ))]
async fn rename_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<BusinessUnitId>,
    Body(change): Body<BusinessUnitChange>,
) -> Result<Json<BusinessUnitView>, Problem> {
    Ok(Json(business_units::service::rename(&deps, &ctx, id, &change).await?))
}

/// Archive a business unit. New operations are rejected, and waiting or planning runs are cancelled within a minute.
/// Applies in progress run to completion. Superadmins only.
#[utoipa::path(post, path = "/business-units/{id}/archive", tag = "business-units", params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = BusinessUnitView),
        (status = 409, description = "Users hold Terraform state locks in the business unit."),
    ))]
async fn archive_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<BusinessUnitId>,
) -> Result<Json<BusinessUnitView>, Problem> {
    Ok(Json(archiving::set_archived(&deps, &ctx, id, true).await?))
}

/// Restore an archived business unit. Superadmins only.
#[utoipa::path(post, path = "/business-units/{id}/unarchive", tag = "business-units", params(("id" = Uuid, Path)),
    responses((status = 200, body = BusinessUnitView)))]
async fn unarchive_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<BusinessUnitId>,
) -> Result<Json<BusinessUnitView>, Problem> {
    Ok(Json(archiving::set_archived(&deps, &ctx, id, false).await?))
}

/// Freeze the business unit of the request. Applies and instance operations stay queued; plans and drift checks
/// continue, and work in progress finishes.
#[utoipa::path(put, path = "/freeze", tag = "business-units", request_body = HoldRequest,
    responses((status = 200, body = BusinessUnitView)))]
async fn freeze_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(request): Body<HoldRequest>,
) -> Result<Json<BusinessUnitView>, Problem> {
    Ok(Json(business_units::service::freeze(&deps, &ctx, &request.reason).await?))
}

/// End the freeze of the business unit of the request. Held applies and instance operations start.
#[utoipa::path(delete, path = "/freeze", tag = "business-units", responses((status = 200, body = BusinessUnitView)))]
async fn unfreeze_business_unit(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<BusinessUnitView>, Problem> {
    if let Some(unit) = ctx.scope.unit() {
        before_release(&deps, &ctx, Some(unit)).await?;
    }
    Ok(Json(business_units::service::unfreeze(&deps, &ctx).await?))
}
