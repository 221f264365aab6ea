//! Which workspaces use which modules and providers.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::module_usage::{ModuleUsage, UsageFilter, service};

use crate::body::Query;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_module_usage]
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
