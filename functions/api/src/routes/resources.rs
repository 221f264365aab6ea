//! Searching what the newest states of all workspaces contain.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::state_backend::resources::{ResourceError, ResourceView, Search, service};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::Query;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![search_resources]
}

/// Which resources.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct SearchResources {
    /// Search terms. Each must occur in the address, ID, ARN, provider or names (case-insensitive substring match).
    q: Option<String>,
    /// Filter by resource type, such as `aws_instance`.
    #[serde(rename = "type")]
    #[param(rename = "type")]
    kind: Option<String>,
    /// Filter by provider source address or its suffix, such as `aws` or `hashicorp/aws`.
    provider: Option<String>,
    /// Filter by workspace.
    workspace_id: Option<WorkspaceId>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// Search resources across workspaces. Covers the latest state of each workspace visible to the caller, most recently
/// indexed first. A state is indexed within a minute of being written, or sooner after an apply.
#[utoipa::path(get, path = "/resources", tag = "state", params(SearchResources),
    responses((status = 200, body = Page<ResourceView>),
              (status = 422, body = Problem, description = "The search parameters are invalid.")))]
async fn search_resources(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<SearchResources>,
) -> Result<Json<Page<ResourceView>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let search = Search::new(query.q.as_deref(), query.kind, query.provider, query.workspace_id)
        .map_err(ResourceError::from)?;
    Ok(Json(service::search(&deps, &ctx, &search, page).await?))
}
