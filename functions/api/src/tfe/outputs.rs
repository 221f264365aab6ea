//! Outputs. Lists omit sensitive values, which clients then request one by one.

use axum::extract::State;
use axum::http::HeaderMap;
use plumbline_core::Deps;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::{BusinessUnitId, StateVersionId, WorkspaceId};
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::grants::Operation;
use plumbline_core::state_backend::tfstates::service::{self, tfe};
use plumbline_core::state_backend::tfstates::{StateError, StateOutput};
use serde_json::{Value, json};
use uuid::fmt::Simple;

use super::documents::{Document, Resource};
use super::requests::CLIENT_VERSION;
use super::{Access, Located, Route, Subject, handler, ids};
use crate::body::Path;
use crate::caller::Caller;
use crate::problem::{Problem, naming_rights};

/// The type of an output.
pub(super) const KIND: &str = "state-version-outputs";
/// The type of an output that is included in a workspace.
pub(super) const KIND_IN_WORKSPACE: &str = "workspace-outputs";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let read = Access::May(Permission::Read);
    let output = Subject::Other(|deps, unit, id| Box::pin(locate(deps, unit, id)));
    vec![
        Route::new("GET", "/workspaces/{id}/current-state-version-outputs", read, Subject::Workspace,    handler!(list_current)),
        Route::new("GET", "/state-versions/{id}/outputs",                   read, Subject::StateVersion, handler!(list)),
        Route::new("GET", "/state-version-outputs/{id}",                    read, output,                handler!(get)),
    ]
}

/// The current outputs of a workspace, as resources of this type. Empty if it has no state.
pub(super) async fn of_workspace(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    kind: &'static str,
) -> Result<Vec<Resource>, Problem> {
    let Some(version) = tfe::current_version(deps, ctx, workspace).await? else { return Ok(Vec::new()) };
    Ok(resources(kind, version.id, &tfe::outputs(deps, ctx, version.id, false).await?))
}

pub(super) async fn of_version(deps: &Deps, ctx: &Ctx, id: StateVersionId) -> Result<Vec<Resource>, Problem> {
    Ok(resources(KIND, id, &tfe::outputs(deps, ctx, id, false).await?))
}

pub(super) fn resources(
    kind: &'static str,
    version: StateVersionId,
    outputs: &[StateOutput],
) -> Vec<Resource> {
    outputs.iter().map(|output| resource(kind, version, output)).collect()
}

pub(super) fn resource(kind: &'static str, version: StateVersionId, output: &StateOutput) -> Resource {
    let json_type = match output.kind.as_str().or(output.kind[0].as_str()) {
        Some("string") => "string",
        Some("number") => "number",
        Some("bool") => "boolean",
        Some("list" | "set" | "tuple") => "array",
        _ => "object",
    };
    let mut attributes = json!({
        "name": output.name,
        "sensitive": output.sensitive,
        "value": output.value,
        "detailed-type": output.kind,
    });
    attributes[if kind == KIND { "type" } else { "output-type" }] = Value::from(json_type);
    Resource::new(kind, id_of(version, &output.name), attributes)
}

/// The state version in an output's ID.
pub(super) fn version_in(id: &str) -> Result<StateVersionId, Problem> {
    ids::parse(ids::OUTPUT, id.get(..ids::OUTPUT.len() + Simple::LENGTH).unwrap_or_default())
}

/// The output that an ID names, among those of its version.
pub(super) fn pick(outputs: Vec<StateOutput>, id: &str) -> Result<StateOutput, Problem> {
    let version = version_in(id)?;
    outputs.into_iter().find(|output| id_of(version, &output.name) == id).ok_or_else(ids::not_found)
}

/// The workspace of an output of the business unit.
async fn locate(deps: Deps, unit: BusinessUnitId, id: String) -> Result<Option<WorkspaceId>, Problem> {
    let version = version_in(&id)?;
    let conn = deps.db.conn().await?;
    Ok(service::find_workspace_of_version(&conn, unit, version).await?)
}

async fn list_current(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
) -> Result<Document, Problem> {
    // Terraform reads only the first page.
    Ok(Document::all(of_workspace(&deps, &ctx, workspace, KIND).await?))
}

async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    let version: StateVersionId = ids::parse(ids::STATE_VERSION, &id)?;
    Ok(Document::all(of_version(&deps, &ctx, version).await?))
}

/// A sensitive value needs the right to read the state, and is audited.
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Document, Problem> {
    let version = version_in(&id)?;
    let mut output = pick(tfe::outputs(&deps, &ctx, version, false).await?, &id)?;
    if output.sensitive {
        match tfe::outputs(&deps, &ctx, version, true).await {
            Ok(outputs) => output = pick(outputs, &id)?,
            // `terraform output` requests every sensitive value, and shows no output at all if one is refused. Other
            // clients, such as the tfe provider, would use the null as an input.
            Err(StateError::Access(_)) if headers.contains_key(CLIENT_VERSION) => {}
            Err(error) => return Err(naming_rights(error, &[Operation::ReadState])),
        }
    }
    Ok(Document::one(resource(KIND, version, &output)))
}

/// Outputs are not stored as rows. An ID may contain only letters and digits, so it has a digest of the name.
fn id_of(version: StateVersionId, name: &str) -> String {
    let digest = Sha256Digest::of(name.as_bytes()).to_string();
    format!("{}{digest:.16}", ids::format(ids::OUTPUT, version))
}
