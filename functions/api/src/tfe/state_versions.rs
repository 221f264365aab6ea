//! State versions. A large state passes through no function: it is uploaded to a staging object, and downloaded by
//! redirect. Reading a staged version finalizes it, which is the client's last step of a write.

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use plumbline_core::Deps;
use plumbline_core::formats::ids::{BusinessUnitId, StateUploadId, StateVersionId, WorkspaceId};
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::grants::Operation;
use plumbline_core::state_backend::tfstates::service::tfe::{self, AnnouncedState, Written};
use plumbline_core::state_backend::tfstates::service::{self, StateBody};
use plumbline_core::state_backend::tfstates::{StateError, StateVersionView};
use plumbline_core::targets::workspaces;
use serde::Deserialize;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::{Data, Input, Params};
use super::{Access, Located, PREFIX, Route, Subject, handler, ids, locks, outputs, relays};
use crate::body::{Path, decode, invalid_field, read_within};
use crate::caller::Caller;
use crate::problem::Problem;

const KIND: &str = "state-versions";
/// Without it, a local apply stores its state only at the end. In seconds.
const SNAPSHOT_INTERVAL: [(&str, &str); 1] = [("x-terraform-snapshot-interval", "60")];
/// An inline state comes with its JSON representation and its outputs, each in base64.
const INLINE_OVERHEAD: usize = 4;
const FORCE_REFUSAL: &str = "The state was not stored, and you no longer hold its lock: -force cannot overwrite a newer \
    state or another lineage. An admin can restore an earlier version with `plumb state rollback`, or allow another \
    lineage with `plumb state accept-next-lineage`.";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let (read, write) = (Access::May(Permission::Read), Access::May(Permission::WriteState));
    let read_state = Access::Granted(Operation::ReadState);
    let maybe_staged = Subject::Other(|deps, unit, id| Box::pin(locate(deps, unit, id)));
    vec![
        Route::new("GET",  "/workspaces/{id}/current-state-version", read,       Subject::Workspace,    handler!(get_current)),
        Route::new("POST", "/workspaces/{id}/state-versions",        write,      Subject::Workspace,    handler!(create)),
        Route::new("GET",  "/state-versions/{id}",                   read,       maybe_staged,          handler!(get)),
        Route::new("GET",  "/state-versions/{id}/download",          read_state, Subject::StateVersion, handler!(download)),
    ]
}

/// A finalized version. `base` precedes `state-versions/` in its download URL.
pub(super) fn resource(version: &StateVersionView, base: &str) -> Resource {
    let id = ids::format(ids::STATE_VERSION, version.id);
    let attributes = json!({
        "status": "finalized",
        "serial": version.serial,
        "size": version.size_bytes,
        "terraform-version": version.terraform_version,
        "resources-processed": true,
        "created-at": version.created_at,
        // Clients send their token to this URL, which an object store would reject.
        "hosted-state-download-url": format!("{base}state-versions/{id}/download"),
    });
    let workspace = ids::format(ids::WORKSPACE, version.workspace_id);
    Resource::new(KIND, id, attributes).related("workspace", "workspaces", workspace)
}

/// A state file, or the redirect to it.
pub(super) fn file(body: StateBody) -> Result<Response, Problem> {
    match body {
        StateBody::Empty => Err(ids::not_found()),
        StateBody::Inline { bytes, .. } => {
            Ok(([(header::CONTENT_TYPE, "application/json")], bytes).into_response())
        }
        StateBody::Elsewhere(there) => {
            Ok((StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, there.url)]).into_response())
        }
    }
}

/// The answer to a write that was stored, but not as the current version.
pub(super) fn quarantined() -> Problem {
    Problem::new(
        StatusCode::CONFLICT,
        "state-quarantined",
        "The state was quarantined",
        "The state was written without the lock, or conflicts with the current version or with its declared serial and \
         lineage. `plumb state quarantine list` shows the reason, and an admin can promote or discard it.",
    )
}

/// Why a lock or write failed. The general text for `runs_only` suggests options that do not help a `cloud` block.
pub(super) async fn refused(deps: &Deps, ctx: &Ctx, error: StateError, id: WorkspaceId) -> Problem {
    let is_runs_only = matches!(error, StateError::RunsOnly);
    let mut problem = Problem::from(error);
    if is_runs_only {
        // A `cloud` block finds only a workspace whose name is unique.
        let found = workspaces::service::get(deps, ctx, id).await;
        let workspace = found.map_or_else(|_| "WORKSPACE".to_owned(), |found| found.name);
        problem.detail = format!(
            "Only runs can lock or write this workspace's state. To allow `terraform import`, `terraform state` \
             commands and the migration of a local state, an admin can run:\n\n  plumb workspace update {workspace} \
             --state-writes runs_and_people\n\n`terraform workspace delete` needs only -lock=false."
        );
    }
    problem
}

async fn explained<T>(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    result: Result<T, StateError>,
) -> Result<T, Problem> {
    match result {
        Ok(value) => Ok(value),
        Err(error) => Err(suggest_upgrade(refused(deps, ctx, error, id).await)),
    }
}

/// `force` is ignored: the `cloud` block never sets it, and only an admin can replace a state.
#[derive(Default, Deserialize)]
struct NewVersion {
    serial: Option<i64>,
    lineage: Option<String>,
    md5: Option<String>,
    #[serde(rename = "state")]
    tfstate: Option<String>,
}

async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let body = read_within(body, deps.limits.inline_state_bytes_max.saturating_mul(INLINE_OVERHEAD)).await;
    let body = body.map_err(suggest_upgrade)?;
    let new = decode::<Data<Input<NewVersion>>>(&body)?.data.attributes;
    let required = |name: &str| invalid_field(&format!("data.attributes.{name}"), "is required");
    let md5 = new.md5.ok_or_else(|| required("md5"))?;
    // Other clients release their own lock.
    let is_cli = parts.headers.contains_key("terraform-version")
        || super::requests::is_client(&parts.headers, "OpenTofu/");
    if let (true, Some(serial), Some(lineage)) = (is_cli, new.serial, &new.lineage) {
        let forced = AnnouncedState { serial, lineage, md5: &md5, terraform_version: None };
        let checked = tfe::refuse_forced(&deps, &ctx, workspace, &forced).await;
        if explained(&deps, &ctx, workspace, checked).await? {
            locks::start_waiting(&deps, workspace).await;
            return Err(super::not_supported(FORCE_REFUSAL));
        }
    }
    let resource = if let Some(encoded) = new.tfstate {
        let written = tfe::write(&deps, &ctx, workspace, &md5, &encoded).await;
        let version = stored(explained(&deps, &ctx, workspace, written).await?)?;
        resource(&version, &base(&deps))
    } else {
        let announced = AnnouncedState {
            serial: new.serial.ok_or_else(|| required("serial"))?,
            lineage: new.lineage.as_deref().ok_or_else(|| required("lineage"))?,
            md5: &md5,
            terraform_version: parts.headers.get("terraform-version").and_then(|value| value.to_str().ok()),
        };
        let staged = tfe::stage(&deps, &ctx, workspace, &announced).await;
        let staged = explained(&deps, &ctx, workspace, staged).await?;
        let (tfstate_url, shown_url) = if relays::is_pytfe(&parts.headers) {
            let [tfstate, shown] = tfe::staging_tokens(&deps, ctx.unit()?, staged.id);
            (relays::upload_url(&deps, tfstate)?, relays::upload_url(&deps, shown)?)
        } else {
            (staged.tfstate.url, staged.shown.url)
        };
        let attributes = json!({
            "status": "pending",
            "serial": announced.serial,
            "created-at": ctx.now,
            "hosted-state-upload-url": tfstate_url,
            "hosted-json-state-upload-url": shown_url,
        });
        Resource::new(KIND, ids::format(ids::STATE_VERSION, staged.id), attributes)
    };
    Ok((SNAPSHOT_INTERVAL, Document::one(resource).created()).into_response())
}

/// Adds the remedy to the refusal of an oversized inline state. It gives no size that fits: on Lambda, that is far smaller.
fn suggest_upgrade(mut problem: Problem) -> Problem {
    if problem.status == StatusCode::PAYLOAD_TOO_LARGE {
        problem.detail =
            "The state is too large to send in one request. Use Terraform 1.6 or newer, OpenTofu or \
                          `plumb state push`, which upload it to the object store."
                .into();
    }
    problem
}

async fn get_current(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    params: Params,
) -> Result<Response, Problem> {
    let version = tfe::current_version(&deps, &ctx, workspace).await?.ok_or_else(ids::not_found)?;
    show(&deps, &ctx, &version, &params).await
}

/// A staged version is never reported as pending, because clients take any success for a stored state.
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, Problem> {
    let id: StateVersionId = ids::parse(ids::STATE_VERSION, &id)?;
    let version = match tfe::finalize(&deps, &ctx, StateUploadId(id.0)).await? {
        Some(written) => stored(written)?,
        None => service::get_version(&deps, &ctx, id).await?,
    };
    show(&deps, &ctx, &version, &params).await
}

async fn download(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    let id: StateVersionId = ids::parse(ids::STATE_VERSION, &id)?;
    file(service::download(&deps, &ctx, id).await?)
}

async fn show(
    deps: &Deps,
    ctx: &Ctx,
    version: &StateVersionView,
    params: &Params,
) -> Result<Response, Problem> {
    let resource = resource(version, &base(deps));
    let document = if params.includes("outputs") {
        let outputs = outputs::of_version(deps, ctx, version.id).await?;
        Document::one(resource.related_to_all("outputs", &outputs)).including(outputs)
    } else {
        Document::one(resource)
    };
    Ok((SNAPSHOT_INTERVAL, document).into_response())
}

async fn locate(deps: Deps, unit: BusinessUnitId, id: String) -> Result<Option<WorkspaceId>, Problem> {
    let id: StateVersionId = ids::parse(ids::STATE_VERSION, &id)?;
    let conn = deps.db.conn().await?;
    let of_version = service::find_workspace_of_version(&conn, unit, id).await?;
    if of_version.is_some() {
        return Ok(of_version);
    }
    Ok(tfe::find_workspace_of_staged(&conn, unit, StateUploadId(id.0)).await?)
}

fn stored(written: Written) -> Result<StateVersionView, Problem> {
    match written {
        Written::Version(version) => Ok(*version),
        Written::Quarantined => Err(quarantined()),
    }
}

pub(super) fn base(deps: &Deps) -> String {
    format!("{}{PREFIX}/", deps.public_url)
}
