//! Adoption: an upload by an admin that ignores `state_writes` and is decided by [`judge_adoption`]. The adoption of an
//! external state also makes the workspace managed.

use serde_json::json;

use super::holders::Compared;
use super::uploads::{self, NO_GENERATION};
use super::writes::{accept, discard_body};
use super::{Author, StateActor, find_row, lock_row};
use crate::Deps;
use crate::formats::ids::{StateUploadId, WorkspaceId};
use crate::formats::protocol::StateUploadBegin;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{Action, Draft};
use crate::platform::db::Tx;
use crate::state_backend::tfstates::contents::Beginning;
use crate::state_backend::tfstates::store::{self, StateRow, UploadRow, UploadStatus};
use crate::state_backend::tfstates::{
    Adoption, AdoptionAnswer, AdoptionEffect, AdoptionRefusal, ExistingState, StateError, external,
    judge_adoption,
};
use crate::targets::state_stores::service::Home;
use crate::targets::workspaces;

const SOURCE_BYTES_MAX: usize = 2048;

/// Decides an adoption and, if there is something to store, returns where to upload the state.
/// `replaces` lets this adoption, and no other write, replace a state with a different lineage.
#[plumbline_macros::boxed]
pub async fn begin_adoption(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    adoption: &Adoption,
    replaces: bool,
) -> Result<AdoptionAnswer, StateError> {
    require_valid(ctx, adoption)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let row = lock(&tx, ctx, workspace_id).await?;
    let effect = decide(&tx, ctx, &row, adoption, replaces).await?;
    if !effect.stores() {
        return Ok(AdoptionAnswer { effect, upload: None });
    }
    let begun =
        uploads::register(&tx, deps, &Author::person(ctx), &row, &adoption.tfstate, NO_GENERATION).await?;
    tx.commit().await?;
    drop(conn);
    Ok(AdoptionAnswer { effect, upload: Some(uploads::presign(deps, &adoption.tfstate, begun).await?) })
}

/// Decides again, and makes the uploaded state the head. A repeated commit succeeds and changes nothing. `replaces`
/// allows a different lineage.
#[plumbline_macros::boxed]
pub async fn finish_adoption(
    deps: &Deps,
    ctx: &Ctx,
    ids: (WorkspaceId, StateUploadId),
    adoption: &Adoption,
    replaces: bool,
) -> Result<AdoptionAnswer, StateError> {
    let (workspace_id, upload_id) = ids;
    require_valid(ctx, adoption)?;
    let upload =
        store::find_upload(&deps.db.conn().await?, ctx.scope.unit(), workspace_id, upload_id).await?;
    let upload = upload
        .filter(|upload| upload.run_id.is_none() && upload.created_by == ctx.actor.user_id())
        .filter(|upload| is_announced(upload, &adoption.tfstate))
        .ok_or(StateError::NotFound("upload"))?;
    if let Some(effect) = settled(&upload)? {
        return Ok(AdoptionAnswer { effect, upload: None });
    }
    let arrived = uploads::arrived(deps, &upload).await?.ok_or(StateError::UploadMissing)?;
    let home = uploads::bring_home(deps, &upload).await?;
    let new = uploads::version_of(deps, &upload, &arrived, &home);
    let compared = Compared::for_adoption(deps, workspace_id, &new).await?;
    let effect = commit(deps, ctx, &upload, (arrived, &compared, &home), adoption, replaces).await?;
    Ok(AdoptionAnswer { effect, upload: None })
}

async fn commit(
    deps: &Deps,
    ctx: &Ctx,
    seen: &UploadRow,
    (arrived, compared, home): (Beginning, &Compared, &Home),
    adoption: &Adoption,
    replaces: bool,
) -> Result<AdoptionEffect, StateError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let row = lock(&tx, ctx, seen.workspace_id).await?;
    let upload = store::lock_upload(&tx, seen.business_unit_id, seen.id)
        .await?
        .ok_or(StateError::NotFound("upload"))?;
    if let Some(effect) = settled(&upload)? {
        return Ok(effect);
    }
    let decided = match decide(&tx, ctx, &row, adoption, replaces).await {
        Err(error @ StateError::Db(_)) => return Err(error),
        Ok(_) if arrived.contradiction.is_some() => {
            Err(StateError::Invalid("the uploaded file is not a state with the declared serial and lineage"))
        }
        Ok(_) if adoption.source.is_none() && arrived.resource_count != Some(0) => {
            Err(StateError::Invalid("source is required for a state that has resources"))
        }
        decided => decided,
    };
    let decided = match decided {
        Ok(effect) if effect.stores() => {
            let held = compared.refusal(&tx, ctx, &row, &upload.lineage).await?;
            held.map_or(Ok(effect), |held| Err(StateError::AdoptionHeld(held)))
        }
        decided => decided,
    };
    let is_stored = decided.as_ref().is_ok_and(|effect| effect.stores());
    if is_stored {
        let new = uploads::version_of(deps, &upload, &arrived, home);
        let details = json!({
            "version_id": new.id, "serial": new.serial, "lineage": new.lineage, "sha256": new.sha256,
            "size_bytes": new.size_bytes, "resource_count": new.resource_count, "source": adoption.source,
            "start_empty": adoption.source.is_none(), "replaced_version_id": row.head.as_ref().map(|head| head.version_id),
            "was_external": row.is_external,
        });
        accept(&tx, &row, &new, &Draft::of(&Author::person(ctx).entry(&row, Action::StateAdopt, details)))
            .await?;
        store::set_head_adopted(&tx, &row, adoption.source.as_deref()).await?;
        if row.is_external {
            super::modes::make_managed(&tx, row.workspace_id).await?;
        }
    }
    // A refused upload is closed, or the sweep would quarantine a state that the old backend still has.
    let status = if is_stored { UploadStatus::Committed } else { UploadStatus::Abandoned };
    store::close_upload(&tx, &upload, status, home.store_id).await?;
    tx.commit().await?;
    drop(conn);
    if !is_stored {
        discard_body(&*home.blobs, &upload.key).await;
    }
    uploads::discard_staged(deps, home, &upload.key).await;
    decided
}

/// Locks the state, after its workspace if the adoption changes that too.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, workspace_id: WorkspaceId) -> Result<StateRow, StateError> {
    if find_row(tx, ctx.scope.unit(), workspace_id).await?.is_external {
        let workspace = workspaces::service::lock(tx, ctx.scope, workspace_id).await?;
        if workspace.is_some_and(|workspace| workspace.active_run_id.is_some()) {
            return Err(StateError::Invalid(
                "a run of this workspace is active and may write to its backend; finish or cancel it, and adopt again",
            ));
        }
    }
    lock_row(tx, ctx.scope.unit(), workspace_id).await
}

/// The head of an external state is only a copy, so it is replaced by any version of the pinned state that is not older.
async fn decide_external(
    tx: &Tx<'_>,
    row: &StateRow,
    adoption: &Adoption,
) -> Result<AdoptionEffect, StateError> {
    let pinned = external::find_pin(tx, row.workspace_id).await?.and_then(|pin| pin.lineage);
    let StateUploadBegin { lineage, serial, .. } = &adoption.tfstate;
    if adoption.source.is_none() || pinned.as_ref() != Some(lineage) {
        return Err(StateError::Invalid(
            "this workspace keeps its backend, and can adopt only the state that its runs found there. Check the \
             backend settings, run `plumb run drift`, and adopt again",
        ));
    }
    match row.head.as_ref().filter(|head| head.lineage == *lineage && head.serial > *serial) {
        Some(head) => Err(AdoptionRefusal::Older { old: *serial, adopted: head.serial }.into()),
        None => Ok(AdoptionEffect::Stored),
    }
}

/// The caller holds the row's lock.
async fn decide(
    tx: &Tx<'_>,
    ctx: &Ctx,
    row: &StateRow,
    adoption: &Adoption,
    replaces: bool,
) -> Result<AdoptionEffect, StateError> {
    let actor = StateActor::Person(ctx);
    actor.require_unit_in_use(tx, row).await?;
    let history = store::get_adoption_history(tx, row).await?;
    let existing = row.head.as_ref().map(|head| ExistingState {
        lineage: &head.lineage,
        serial: head.serial,
        adopted_serial: history.adopted_serial,
        held_resources: history.held_resources,
        accept_next_lineage: row.accept_next_lineage || replaces,
    });
    let effect = if row.is_external {
        decide_external(tx, row, adoption).await?
    } else {
        judge_adoption(existing, adoption)?
    };
    if effect.stores() {
        actor.require_not_locked_out(row)?;
        if let Some(lock) = &row.lock {
            return Err(StateError::Locked { holder: lock.info.clone() });
        }
    }
    Ok(effect)
}

fn require_valid(ctx: &Ctx, adoption: &Adoption) -> Result<(), StateError> {
    ctx.require(Permission::AdministerState)?;
    ctx.person()?;
    uploads::checked(&adoption.tfstate)?;
    if adoption.tfstate.lock_id.is_some() {
        return Err(StateError::Invalid("lock_id must be omitted when adopting a state"));
    }
    let is_usable =
        |text: &str| (1..=SOURCE_BYTES_MAX).contains(&text.len()) && !text.contains(char::is_control);
    if !adoption.source.as_deref().is_none_or(is_usable) {
        return Err(StateError::Invalid("source must be 1 to 2048 bytes, without control characters"));
    }
    Ok(())
}

fn is_announced(upload: &UploadRow, tfstate: &StateUploadBegin) -> bool {
    upload.lock_id.is_none()
        && (upload.sha256, upload.serial, &upload.lineage)
            == (tfstate.sha256, tfstate.serial, &tfstate.lineage)
}

/// `None` while the upload is pending.
fn settled(upload: &UploadRow) -> Result<Option<AdoptionEffect>, StateError> {
    match upload.status {
        UploadStatus::Pending => Ok(None),
        UploadStatus::Committed => Ok(Some(AdoptionEffect::Unchanged)),
        UploadStatus::Quarantined | UploadStatus::Abandoned => Err(StateError::UploadClosed),
    }
}
