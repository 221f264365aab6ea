//! A repository's rules for directories without a workspace.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::directory_rules::{DirectoryRuleChange, DirectoryRules, service, warnings};
use plumbline_core::formats::ids::RepositoryId;

use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::notices::{Warned, warned};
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
) -> Result<Json<Warned<DirectoryRules>>, Problem> {
    let warning = change.set.iter().filter_map(|rule| rule.workspace.as_ref()).find_map(|new| {
        let accounts = [&new.aws_account_id, &new.azure_subscription_id, &new.gcp_project_id];
        warnings::of_rule(accounts.map(Option::as_deref), new.variable_set_ids.len())
    });
    Ok(Json(warned(service::update(&deps, &ctx, id, change).await?, warning)))
}
