//! What a run's password reads: the outputs that other workspaces share with its workspace. These are the requests of
//! `terraform_remote_state` with the `remote` backend, and of `tfe_outputs`.

use axum::extract::{FromRequestParts, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{StateVersionId, WorkspaceId};
use plumbline_core::identity::sessions::SessionError;
use plumbline_core::orchestration::executors::readers::{self, RunReader};
use plumbline_core::state_backend::tfstates::StateError;
use plumbline_core::state_backend::tfstates::service::{self, tfe};
use plumbline_core::targets::host_aliases;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::Params;
use super::{Access, Route, Subject, handler, ids, organizations, outputs, state_versions, workspaces};
use crate::body::Path;
use crate::caller;
use crate::problem::Problem;

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let (run, any) = (Access::Run, Subject::Listed);
    vec![
        Route::new("GET", "/organizations/{org}/entitlement-set",   run, any, handler!(get_entitlements)),
        Route::new("GET", "/organizations/{org}/workspaces/{name}", run, any, handler!(get_workspace)),
        Route::new("GET", "/workspaces/{id}/current-state-version", run, any, handler!(get_current)),
        Route::new("GET", "/state-versions/{id}/download",          run, any, handler!(download)),
        Route::new("GET", "/state-version-outputs/{id}",            run, any, handler!(get_output)),
    ]
}

/// The live attempt whose password is the bearer token.
struct Reader(RunReader);

impl FromRequestParts<Deps> for Reader {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, deps: &Deps) -> Result<Self, Problem> {
        let password = caller::bearer(&parts.headers)?;
        let conn = deps.db.conn().await?;
        let reader = readers::find(&conn, password).await?;
        let invalid = SessionError::Unauthenticated("the token is invalid, or its run attempt has ended");
        Ok(Self(reader.ok_or(invalid)?))
    }
}

async fn get_entitlements(
    State(deps): State<Deps>,
    Reader(reader): Reader,
    Path(organization): Path<String>,
) -> Result<Document, Problem> {
    require_own_organization(&deps, &reader, &organization).await?;
    Ok(organizations::entitlements(&organization))
}

async fn get_workspace(
    State(deps): State<Deps>,
    Reader(reader): Reader,
    Path((organization, name)): Path<(String, String)>,
    params: Params,
) -> Result<Document, Problem> {
    require_own_organization(&deps, &reader, &organization).await?;
    // After a 404, Terraform would try to create the workspace.
    let id = match workspaces::find_named(&deps, reader.business_unit_id, None, &name).await {
        Err(problem) if problem.status == StatusCode::NOT_FOUND.as_u16() => return Err(not_shared(&name)),
        found => found?.id,
    };
    let version = match tfe::shared_version(&deps, &reader, id).await {
        Err(StateError::NotShared) => return Err(not_shared(&name)),
        found => found?,
    };
    let attributes = json!({
        "name": name,
        "execution-mode": "remote",
        "operations": true,
        "terraform-version": "latest",
        "permissions": { "can-read-state-versions": true },
    });
    let resource = Resource::new("workspaces", ids::format(ids::WORKSPACE, id), attributes);
    let resource = resource.related("organization", "organizations", organization);
    let Some(version) = version.filter(|_| params.includes("outputs")) else {
        return Ok(Document::one(resource));
    };
    let found = tfe::shared_outputs(&deps, &reader, id, false).await?;
    let included = outputs::resources(outputs::KIND_IN_WORKSPACE, version.id, &found);
    Ok(Document::one(resource.related_to_all("outputs", &included)).including(included))
}

async fn get_current(
    State(deps): State<Deps>,
    Reader(reader): Reader,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    let workspace: WorkspaceId = ids::parse(ids::WORKSPACE, &id)?;
    let version = tfe::shared_version(&deps, &reader, workspace).await?.ok_or_else(ids::not_found)?;
    // The download URL is relative to the API, because an executor may not reach the public URL.
    Ok(Document::one(state_versions::resource(&version, "")))
}

/// The version only selects the workspace: an attempt always gets the version whose sensitive outputs it redacts.
async fn download(
    State(deps): State<Deps>,
    Reader(reader): Reader,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    let workspace = workspace_of(&deps, &reader, ids::parse(ids::STATE_VERSION, &id)?).await?;
    state_versions::file(service::read_shared(&deps, &reader, workspace).await?)
}

async fn get_output(
    State(deps): State<Deps>,
    Reader(reader): Reader,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    let version = outputs::version_in(&id)?;
    let workspace = workspace_of(&deps, &reader, version).await?;
    let output = outputs::pick(tfe::shared_outputs(&deps, &reader, workspace, true).await?, &id)?;
    Ok(Document::one(outputs::resource(outputs::KIND, version, &output)))
}

async fn workspace_of(deps: &Deps, reader: &RunReader, id: StateVersionId) -> Result<WorkspaceId, Problem> {
    let conn = deps.db.conn().await?;
    service::find_workspace_of_version(&conn, reader.business_unit_id, id).await?.ok_or_else(ids::not_found)
}

async fn require_own_organization(deps: &Deps, reader: &RunReader, name: &str) -> Result<(), Problem> {
    let conn = deps.db.conn().await?;
    let is_own = host_aliases::service::names_unit(&conn, reader.business_unit_id, name).await?;
    if is_own { Ok(()) } else { Err(Problem::not_found("organization")) }
}

/// The same answer for a workspace that does not exist.
fn not_shared(name: &str) -> Problem {
    let detail = format!(
        "No workspace named {name} shares its outputs with this run's workspace. An admin can grant access with `plumb \
         workspace share-state {name} --with NAME`."
    );
    Problem::new(StatusCode::FORBIDDEN, "state-not-shared", "The outputs are not shared", detail)
}
