//! Which workspaces use which modules and providers.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::module_usage::{ModuleUsage, UsageFilter, WorkspaceModuleUsage, service};
use plumbline_core::formats::protocol::usage::UsageKind;
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::Query;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_module_usage, list_module_usage_workspaces]
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct UsagePageQuery {
    /// Only source addresses that contain this text or another spelling of it, ignoring case.
    source: Option<String>,
    /// Only this version or Git ref; `1.4` also matches `1.4.2`. A leading `v` is ignored, and a constraint is refused.
    version: Option<String>,
    /// Only modules, or only providers.
    kind: Option<UsageKind>,
    /// Maximum number of items.
    limit: Option<i64>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

/// List the module and provider versions of each workspace's last apply or drift check.
#[utoipa::path(get, path = "/module-usage", tag = "modules", params(UsageFilter),
    responses((status = 200, body = ModuleUsage)))]
async fn get_module_usage(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(filter): Query<UsageFilter>,
) -> Result<Json<ModuleUsage>, Problem> {
    Ok(Json(service::get(&deps, &ctx, &filter).await?))
}

/// List the workspaces that use a matching module or provider, and those whose usage is unknown, newest first.
#[utoipa::path(get, path = "/module-usage/workspaces", tag = "modules", params(UsagePageQuery),
    responses((status = 200, body = Page<WorkspaceModuleUsage>)))]
async fn list_module_usage_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<UsagePageQuery>,
) -> Result<Json<Page<WorkspaceModuleUsage>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let filter = UsageFilter { source: query.source, version: query.version, kind: query.kind };
    Ok(Json(service::list_workspaces(&deps, &ctx, &filter, page).await?))
}
