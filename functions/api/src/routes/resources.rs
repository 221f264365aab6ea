//! Searching what the newest states of all workspaces contain.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::state_backend::resources::{ListedResource, ResourceError, Search, service};
use serde::{Deserialize, Serialize};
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
    /// Filter by address (exact match).
    address: Option<String>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// Page of matching resources.
#[derive(Serialize, utoipa::ToSchema)]
// Generated clients use this name and shape.
#[schema(as = Page_ResourceView)]
struct FoundResources {
    /// Items on this page.
    #[schema(inline)]
    items: Vec<ListedResource>,
    /// Pass as `cursor` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<Uuid>,
    /// Number of workspaces whose current state was not searched in full: it is not indexed yet, encrypted, unreadable or
    /// too large.
    unsearched_workspaces: i64,
    /// Number of those workspaces whose current state is not indexed yet. Their items come from an earlier state version.
    stale_workspaces: i64,
}

/// Search resources across workspaces. Covers the latest state of each workspace visible to the caller, most recently
/// indexed first. A state is indexed within a minute of being written, or sooner after an apply.
#[utoipa::path(get, path = "/resources", tag = "state", params(SearchResources),
    responses((status = 200, body = FoundResources),
              (status = 422, body = Problem, description = "The search parameters are invalid.")))]
async fn search_resources(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<SearchResources>,
) -> Result<Json<FoundResources>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let search = Search::new(query.q.as_deref(), query.kind, query.provider, query.workspace_id)
        .map_err(ResourceError::from)?
        .at(query.address);
    // First, so that a state that is indexed between the two queries is counted rather than missed.
    let (unsearched_workspaces, stale_workspaces) = service::count_unsearched(&deps, &ctx, &search).await?;
    let Page { items, next_cursor } = service::list(&deps, &ctx, &search, page).await?;
    Ok(Json(FoundResources { items, next_cursor, unsearched_workspaces, stale_workspaces }))
}
