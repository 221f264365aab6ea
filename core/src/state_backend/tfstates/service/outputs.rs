//! Outputs of a state, for people who may not see the state itself.
//!
//! An output in which a run has found a secret is served as sensitive. The state itself is never changed: Terraform would
//! plan to remove the mark.

use std::io::BufReader;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::bodies::stream;
use super::{Author, find_row, require_read};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, StateVersionId, WorkspaceId};
use crate::formats::protocol::RedactedOutputs;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Query};
use crate::state_backend::tfstates::contents;
use crate::state_backend::tfstates::store::{self, VersionRow};
use crate::state_backend::tfstates::{StateError, StateOutputs, StateVersionView};

/// Longer names do not fit an index.
const NAME_BYTES_MAX: usize = 2_000;

/// The outputs of a version. Sensitive values are a part of the state: they need its permission and are audited.
#[plumbline_macros::boxed]
pub async fn version_outputs(
    deps: &Deps,
    ctx: &Ctx,
    id: StateVersionId,
    shows_sensitive: bool,
) -> Result<(StateVersionView, StateOutputs), StateError> {
    let version = store::find_version(&deps.db.conn().await?, ctx.scope.unit(), id).await?;
    let Some(version) = version else {
        // No grant applies without a workspace, and a refusal takes precedence over "not found".
        ctx.require(if shows_sensitive { Permission::ReadState } else { Permission::Read })?;
        return Err(StateError::NotFound("state version"));
    };
    authorize(deps, ctx, version.view.workspace_id, shows_sensitive).await?;
    read(deps, ctx, version, shows_sensitive).await
}

/// The outputs of a workspace's newest version; `None` before the first one.
#[plumbline_macros::boxed]
pub async fn workspace_outputs(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    shows_sensitive: bool,
) -> Result<Option<(StateVersionView, StateOutputs)>, StateError> {
    authorize(deps, ctx, workspace_id, shows_sensitive).await?;
    let Some(version) = find_newest(deps, ctx.scope.unit(), workspace_id).await? else { return Ok(None) };
    read(deps, ctx, version, shows_sensitive).await.map(Some)
}

/// All outputs of the version `pinned` or, without that, of the newest one. The caller decides who sees them, and records it.
pub(crate) async fn unmasked_outputs(
    deps: &Deps,
    workspace_id: WorkspaceId,
    pinned: Option<StateVersionId>,
) -> Result<Option<(StateVersionId, StateOutputs)>, StateError> {
    let mut version = None;
    if let Some(id) = pinned {
        version = store::find_version(&deps.db.conn().await?, None, id).await?;
    }
    if version.is_none() {
        version = find_newest(deps, None, workspace_id).await?;
    }
    let Some(version) = version else { return Ok(None) };
    Ok(Some((version.view.id, outputs_of(deps, &version, true).await?)))
}

/// Terraform's status of each `check` block in the newest version. Empty if they cannot be read.
pub(crate) async fn check_statuses(
    deps: &Deps,
    workspace_id: WorkspaceId,
) -> Result<Vec<String>, StateError> {
    #[derive(Deserialize)]
    struct Checked {
        check_results: Vec<Check>,
    }
    #[derive(Deserialize)]
    struct Check {
        object_kind: String,
        status: String,
        objects: Option<Vec<IgnoredAny>>,
    }
    let Some(version) = find_newest(deps, None, workspace_id).await? else { return Ok(Vec::new()) };
    let read = stream(&version.body(deps).await?, |body| {
        serde_json::from_reader::<_, Checked>(BufReader::new(body))
    })
    .await?;
    // The check of a module with `count = 0` passes without having run.
    let counts = |one: &Check| {
        one.object_kind == "check"
            && (one.status != "pass" || one.objects.as_ref().is_some_and(|all| !all.is_empty()))
    };
    Ok(read.into_iter().flat_map(|read| read.check_results).filter(counts).map(|one| one.status).collect())
}

/// Records which outputs of a state file are sensitive from now on and, if the report `is_complete`, that its others are not.
pub(crate) async fn note_redacted_outputs(
    query: &impl Query,
    workspace_id: WorkspaceId,
    report: &RedactedOutputs,
    is_complete: bool,
) -> Result<(), DbError> {
    let names = report.names.iter().filter(|name| name.len() <= NAME_BYTES_MAX && !name.contains('\0'));
    store::put_redacted_outputs(
        query,
        workspace_id,
        report.tfstate_sha256,
        names.cloned().collect(),
        is_complete,
    )
    .await
}

async fn find_newest(
    deps: &Deps,
    unit: Option<BusinessUnitId>,
    workspace_id: WorkspaceId,
) -> Result<Option<VersionRow>, StateError> {
    let conn = deps.db.conn().await?;
    let Some(head) = find_row(&conn, unit, workspace_id).await?.head else { return Ok(None) };
    store::find_version(&conn, unit, head.version_id)
        .await?
        .ok_or(StateError::NotFound("state version"))
        .map(Some)
}

async fn authorize(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    shows_sensitive: bool,
) -> Result<(), StateError> {
    if shows_sensitive {
        return require_read(&deps.db.conn().await?, ctx, workspace_id).await;
    }
    Ok(ctx.require(Permission::Read)?)
}

async fn read(
    deps: &Deps,
    ctx: &Ctx,
    version: VersionRow,
    shows_sensitive: bool,
) -> Result<(StateVersionView, StateOutputs), StateError> {
    if shows_sensitive {
        let details = json!({
            "version_id": version.view.id, "serial": version.view.serial, "sensitive_outputs": true,
        });
        let (unit, workspace_id) = (version.business_unit_id, version.view.workspace_id);
        let entry = Author::person(ctx).entry_in(unit, workspace_id, Action::StateRead, details);
        audit::service::record(&deps.db.conn().await?, &entry).await?;
    }
    let outputs = outputs_of(deps, &version, shows_sensitive).await?;
    Ok((version.view, outputs))
}

pub(super) async fn outputs_of(
    deps: &Deps,
    version: &VersionRow,
    shows_sensitive: bool,
) -> Result<StateOutputs, StateError> {
    let (body, redacted) = (version.body(deps).await?, version.redacted_outputs.clone());
    Ok(stream(&body, move |body| contents::outputs(body, &redacted, shows_sensitive)).await??)
}
