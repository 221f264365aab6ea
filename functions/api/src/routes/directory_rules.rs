//! A repository's rules for directories without a workspace.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::directory_rules::{DirectoryRuleChange, DirectoryRules, service};
use plumbline_core::formats::ids::RepositoryId;

use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_directory_rules, update_directory_rules]
}

/// List a repository's directory rules, most specific first.
#[utoipa::path(get, path = "/repositories/{id}/rules", tag = "repositories",
    params(("id" = Uuid, Path, description = "Repository ID.")), responses((status = 200, body = DirectoryRules)))]
async fn list_directory_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RepositoryId>,
) -> Result<Json<DirectoryRules>, Problem> {
    Ok(Json(service::list(&deps, &ctx, id).await?))
}

/// Set or remove directory rules. Open pull requests are examined again; existing workspaces keep their settings.
#[utoipa::path(patch, path = "/repositories/{id}/rules", tag = "repositories", request_body = DirectoryRuleChange,
    params(("id" = Uuid, Path, description = "Repository ID.")), responses((status = 200, body = DirectoryRules)))]
async fn update_directory_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RepositoryId>,
    Body(change): Body<DirectoryRuleChange>,
) -> Result<Json<DirectoryRules>, Problem> {
    Ok(Json(service::update(&deps, &ctx, id, change).await?))
}
