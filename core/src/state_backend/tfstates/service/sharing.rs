//! Who may read the outputs of a workspace's state, and reading them.

use std::collections::BTreeSet;

use futures::StreamExt as _;
use md5::Digest as _;
use serde_json::{Value, json};

use super::bodies::stream;
use super::reads::StateBody;
use super::{Author, find_head, find_row};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, StateVersionId, WorkspaceId};
use crate::formats::notices::{Notice, SENSITIVE_OUTPUTS_SHARED};
use crate::formats::plans::secrets_in_state;
use crate::formats::protocol::units;
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::attempts::{ExecutorCaller, RunReader};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{Query, Tx};
use crate::state_backend::tfstates::contents::{self, Shared};
use crate::state_backend::tfstates::store::{Pinned, StateRow, VersionRow};
use crate::state_backend::tfstates::{StateConsumer, StateError, store};
use crate::targets::workspaces;

/// Workspaces that one workspace shares its outputs with.
const CONSUMERS_MAX: usize = 200;
/// States that are read concurrently for one attempt.
const READS_AT_ONCE: usize = 4;

/// Whose runs may read the workspace's outputs, by name.
pub async fn list_consumers(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
) -> Result<Vec<StateConsumer>, StateError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    find_row(&conn, ctx.scope.unit(), workspace_id).await?;
    Ok(store::list_consumers(&conn, workspace_id).await?)
}

/// Whether every workspace of the business unit can read the outputs. It does not authorize.
pub async fn shares_with_unit(deps: &Deps, workspace_id: WorkspaceId) -> Result<bool, StateError> {
    Ok(store::shares_with_unit(&deps.db.conn().await?, workspace_id).await?)
}

/// Says whose runs may read the workspace's outputs: these and no others. Counts from their next read on.
#[plumbline_macros::boxed]
pub async fn share(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    consumers: &[WorkspaceId],
) -> Result<Vec<StateConsumer>, StateError> {
    set_sharing(tx, ctx, workspace_id, consumers, false).await
}

/// [`share`], and with `all_workspaces` also with every present and future workspace of the business unit.
#[plumbline_macros::boxed]
pub async fn set_sharing(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    consumers: &[WorkspaceId],
    all_workspaces: bool,
) -> Result<Vec<StateConsumer>, StateError> {
    ctx.require(Permission::AdministerState)?;
    let wanted: BTreeSet<WorkspaceId> = consumers.iter().copied().collect();
    if wanted.len() > CONSUMERS_MAX {
        return Err(StateError::BadConsumers("must list at most 200 workspaces"));
    }
    if wanted.contains(&workspace_id) {
        return Err(StateError::BadConsumers("must not include the workspace itself"));
    }
    // Two lists at once: the second replaces the first as a whole.
    let workspace = workspaces::service::lock(tx, ctx.scope, workspace_id).await?;
    let unit = workspace.ok_or(StateError::NotFound("workspace"))?.business_unit_id;
    business_units::service::require_in_use::<StateError>(tx, ctx, unit).await?;
    let before = store::list_consumers(tx, workspace_id).await?;
    let ids: Vec<WorkspaceId> = wanted.iter().copied().collect();
    let known = store::replace_consumers(tx, unit, workspace_id, &ids, ctx.actor.user_id()).await?;
    if usize::try_from(known) != Ok(ids.len()) {
        return Err(StateError::BadConsumers("contains a workspace that is not in this business unit"));
    }
    let before: BTreeSet<WorkspaceId> = before.iter().map(|consumer| consumer.workspace_id).collect();
    let mut details = json!({
        "added": wanted.difference(&before).collect::<Vec<_>>(),
        "removed": before.difference(&wanted).collect::<Vec<_>>(),
    });
    if store::share_with_unit(tx, workspace_id, all_workspaces).await? {
        details["all_workspaces"] = all_workspaces.into();
    }
    let after = store::list_consumers(tx, workspace_id).await?;
    let entry = Author::person(ctx).entry_in(unit, workspace_id, Action::StateShare, details);
    audit::service::record(tx, &entry).await?;
    Ok(after)
}

/// Shares the outputs with further workspaces. Returns the readers, and whether the whole business unit can read them too.
#[plumbline_macros::boxed]
pub async fn add_consumers(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    added: &[WorkspaceId],
    all_workspaces: bool,
) -> Result<(Vec<StateConsumer>, bool), StateError> {
    ctx.require(Permission::AdministerState)?;
    workspaces::service::lock(tx, ctx.scope, workspace_id).await?.ok_or(StateError::NotFound("workspace"))?;
    let current = store::list_consumers(tx, workspace_id).await?.into_iter().map(|one| one.workspace_id);
    let all = Vec::from_iter(current.chain(added.iter().copied()));
    let all_workspaces = all_workspaces || store::shares_with_unit(tx, workspace_id).await?;
    Ok((set_sharing(tx, ctx, workspace_id, &all, all_workspaces).await?, all_workspaces))
}

/// The warning for an admin who shares the outputs. `None` if a readable state shows that none is sensitive.
#[plumbline_macros::boxed]
pub async fn sharing_warning(deps: &Deps, ctx: &Ctx, workspace_id: WorkspaceId) -> Option<Notice> {
    let warning = |text| Notice::warning(SENSITIVE_OUTPUTS_SHARED, text);
    let Ok(Some((_, outputs))) = super::workspace_outputs(deps, ctx, workspace_id, false).await else {
        return Some(warning(String::from(
            "the readers also get any sensitive outputs, and store them in their own states",
        )));
    };
    let names = Vec::from_iter(outputs.items.iter().filter(|one| one.sensitive).map(|one| one.name.as_str()));
    (!names.is_empty()).then(|| {
        warning(format!(
            "the readers also get these sensitive outputs, and store them in their own states: {}",
            names.join(", ")
        ))
    })
}

/// The outputs of another workspace, for a run of one that it shares them with: a state of the same lineage and serial
/// without resources.
#[plumbline_macros::boxed]
pub async fn read_shared(
    deps: &Deps,
    reader: &RunReader,
    workspace_id: WorkspaceId,
) -> Result<StateBody, StateError> {
    let conn = deps.db.conn().await?;
    let Some((row, version, pinned)) = find_shared(&conn, reader, workspace_id).await? else {
        return Ok(StateBody::Empty);
    };
    let id = version.view.id;
    let details = json!({
        "version_id": id, "serial": version.view.serial, "consumer_workspace_id": reader.workspace_id,
        "executor_id": reader.executor_id,
    });
    let author = Author { actor: Actor::System, run_id: Some(reader.run_id) };
    audit::service::record(&conn, &author.entry(&row, Action::StateSharedRead, details)).await?;
    drop(conn);
    let bytes = shared_state(deps, &version).await?;
    // The state was written or shared after the attempt began, which could not redact these values. Terraform shows only
    // the status, 409, which the executor explains.
    if matches!(pinned, Pinned::Nothing) && secrets_in_state(&bytes).is_none_or(|found| !found.is_empty()) {
        return Err(StateError::HeadMoved);
    }
    let digest = if version.redacted_outputs.is_empty() {
        outputs_digest(&bytes)
    } else {
        outputs_digest(&shared_state(deps, &version.as_written()).await?)
    };
    store::add_shared_read(&deps.db.conn().await?, reader.run_id, (workspace_id, id), digest).await?;
    Ok(StateBody::Inline { md5: md5::Md5::digest(&bytes).into(), bytes: bytes.into() })
}

/// The version of a workspace that an attempt may read. `None` if the workspace has no state.
pub(super) async fn find_shared(
    query: &impl Query,
    reader: &RunReader,
    workspace_id: WorkspaceId,
) -> Result<Option<(StateRow, VersionRow, Pinned)>, StateError> {
    let unit = reader.business_unit_id;
    let row = find_row(query, Some(unit), workspace_id).await?;
    if !store::is_shared(query, unit, workspace_id, reader.workspace_id).await? {
        return Err(StateError::NotShared);
    }
    let Some(head) = &row.head else { return Ok(None) };
    let pinned = store::find_pinned(query, reader.executor_id, workspace_id).await?;
    let id = if let Pinned::Version(id) = pinned { id } else { head.version_id };
    // Not "not found", which Terraform takes for an empty state.
    let version = store::find_version(query, Some(unit), id).await?.ok_or(StateError::HeadMoved)?;
    Ok(Some((row, version, pinned)))
}

/// Records the digest of a version's outputs if other runs can read them. Unreadable outputs get none, and count as changed.
#[plumbline_macros::boxed]
pub(crate) async fn digest_shared(
    deps: &Deps,
    workspace_id: WorkspaceId,
    id: StateVersionId,
) -> Result<(), StateError> {
    let conn = deps.db.conn().await?;
    if !store::may_have_readers(&conn, workspace_id).await? {
        return Ok(());
    }
    let Some(version) = store::find_version(&conn, None, id).await? else { return Ok(()) };
    drop(conn);
    if let Some(state) = readable_state(deps, &version.as_written()).await? {
        store::set_outputs_digest(&deps.db.conn().await?, id, outputs_digest(&state)).await?;
    }
    Ok(())
}

/// Records that a run read a workspace's own or former backend, whose outputs are taken to be the current version's.
pub(super) async fn note_backend_read(
    deps: &Deps,
    caller: &ExecutorCaller,
    workspace_id: WorkspaceId,
) -> Result<(), StateError> {
    let conn = deps.db.conn().await?;
    let id = find_head(&conn, workspace_id).await?.map(|head| head.version_id);
    let version = match id {
        Some(id) => store::find_version(&conn, Some(caller.business_unit_id), id).await?,
        None => None,
    };
    drop(conn);
    let state = match &version {
        Some(version) => readable_state(deps, &version.as_written()).await?,
        None => None,
    };
    // Unknown outputs differ from those of every later version.
    let digest = outputs_digest(&state.unwrap_or_default());
    Ok(store::add_backend_read(&deps.db.conn().await?, caller.run_id, (workspace_id, id), digest).await?)
}

/// Independent of the state's serial and indentation.
fn outputs_digest(state: &[u8]) -> Sha256Digest {
    let parsed = serde_json::from_slice::<Value>(state).unwrap_or_default();
    parsed["outputs"].as_object().map_or_else(|| Sha256Digest::of(state), units::outputs_digest)
}

/// Pins the versions whose outputs an attempt reads, and returns their sensitive values. Terraform reads them without
/// its executor, so a later version would reach the log unredacted.
pub(crate) async fn pin_shared(deps: &Deps, caller: &ExecutorCaller) -> Result<BTreeSet<String>, StateError> {
    let unit = caller.business_unit_id;
    let heads = store::list_shared_heads(&deps.db.conn().await?, unit, caller.workspace_id).await?;
    let mut reads =
        futures::stream::iter(heads).map(|id| secrets_of_version(deps, unit, id)).buffered(READS_AT_ONCE);
    let (mut pinned, mut values, mut bytes) = (Vec::new(), BTreeSet::new(), 0);
    while let Some(read) = reads.next().await {
        let Some((id, found)) = read? else { continue };
        let total = bytes + found.iter().map(String::len).sum::<usize>();
        // All of them must fit one response.
        if total <= deps.limits.inline_state_bytes_max {
            bytes = total;
            pinned.push(id.0);
            values.extend(found);
        }
    }
    store::set_pinned(&deps.db.conn().await?, caller.executor_id, &pinned).await?;
    Ok(values)
}

/// `None` if the version cannot be read, which must fail only a run that does read it.
async fn secrets_of_version(
    deps: &Deps,
    unit: BusinessUnitId,
    id: StateVersionId,
) -> Result<Option<(StateVersionId, BTreeSet<String>)>, StateError> {
    let version = store::find_version(&deps.db.conn().await?, Some(unit), id).await?;
    let Some(version) = version else { return Ok(None) };
    let state = readable_state(deps, &version).await?;
    Ok(state.and_then(|state| secrets_in_state(&state)).map(|found| (id, found)))
}

async fn readable_state(deps: &Deps, version: &VersionRow) -> Result<Option<Vec<u8>>, StateError> {
    match shared_state(deps, version).await {
        Ok(state) => Ok(Some(state)),
        Err(StateError::Db(error)) => Err(error.into()),
        Err(error) => {
            tracing::warn!(workspace.id = %version.view.workspace_id, %error, "failed to read shared outputs");
            Ok(None)
        }
    }
}

pub(super) async fn shared_state(deps: &Deps, version: &VersionRow) -> Result<Vec<u8>, StateError> {
    let bytes_max = deps.limits.inline_state_bytes_max;
    let (serial, lineage) = (version.view.serial, version.view.lineage.clone());
    let (body, redacted) = (version.body(deps).await?, version.redacted_outputs.clone());
    match stream(&body, move |body| contents::shared(body, &redacted, serial, &lineage, bytes_max)).await?? {
        Shared::State(bytes) => Ok(bytes),
        Shared::TooLong => Err(StateError::OutputsTooLong { max_bytes: bytes_max }),
    }
}
