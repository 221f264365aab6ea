//! All rules and exceptions of a business unit. Each is changed through the routes of its own feature.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::exceptions::{self, Exception, ExceptionKind};
use plumbline_core::orchestration::rulebook::{self, RuleSummaries, WorkspaceRules};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_rules, get_workspace_rules, list_exceptions]
}

/// List all rules. Has the gates, policies, approval rules, auto-apply rules and drift repair rules, each with what it does
/// and the workspaces that it covers.
#[utoipa::path(get, path = "/rules", tag = "workspaces", responses((status = 200, body = RuleSummaries)))]
async fn list_rules(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<RuleSummaries>, Problem> {
    Ok(Json(rulebook::list(&deps, &ctx).await?))
}

/// Explain the rules of a workspace. Says who can change it, who must approve, when, and what is applied automatically.
#[utoipa::path(get, path = "/workspaces/{id}/rules", tag = "workspaces", params(("id" = Uuid, Path)),
    responses((status = 200, body = WorkspaceRules)))]
async fn get_workspace_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<WorkspaceRules>, Problem> {
    Ok(Json(rulebook::of_workspace(&deps, &ctx, id).await?))
}

/// Which exceptions.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListExceptions {
    /// List only those of this workspace, and the waivers of all workspaces.
    workspace_id: Option<Uuid>,
    /// Filter by kind.
    #[param(inline)]
    kind: Option<ExceptionKind>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List the exceptions in force, newest first. Has the waivers, baselines, accepted notices and additions, and ignore rules.
#[utoipa::path(get, path = "/exceptions", tag = "workspaces", params(ListExceptions),
    responses((status = 200, body = Page<Exception>)))]
async fn list_exceptions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListExceptions>,
) -> Result<Json<Page<Exception>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(exceptions::list(&deps, &ctx, query.workspace_id.map(Into::into), query.kind, page).await?))
}
