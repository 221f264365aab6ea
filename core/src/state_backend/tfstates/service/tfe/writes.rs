//! New state versions: sent with the request, or announced, uploaded to a staging object and finalized.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::locks::lock_id;
use super::staging::{self, WRONG_MD5};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, StateUploadId, WorkspaceId};
use crate::formats::protocol::{Presigned, StateUploadCommit};
use crate::platform::access::Ctx;
use crate::platform::db::{DbError, Query};
use crate::state_backend::tfstates::service::uploads::{NO_GENERATION, commit_upload, is_usable};
use crate::state_backend::tfstates::service::writes::write_inline;
use crate::state_backend::tfstates::service::{InlineWrite, StateActor, key_of, lock_row};
use crate::state_backend::tfstates::store::{self, NewStaged, StagedRow, StateRow};
use crate::state_backend::tfstates::{SERIAL_MAX, StateError, StateVersionView};

/// States that one unlock finalizes. A client leaves at most one.
const UNSETTLED_MAX: i64 = 20;

/// What a client says about the state that it is about to upload.
#[derive(Clone, Copy, Debug)]
pub struct AnnouncedState<'a> {
    /// Its serial.
    pub serial: i64,
    /// Its lineage.
    pub lineage: &'a str,
    /// Its MD5, in hex.
    pub md5: &'a str,
    /// The client's version.
    pub terraform_version: Option<&'a str>,
}

/// Where to upload an announced state.
pub struct StagedState {
    /// What [`finalize`] takes.
    pub id: StateUploadId,
    /// The request for the state.
    pub tfstate: Presigned,
    /// The request for the output of `terraform show -json`, which clients insist on uploading. It is never read.
    pub shown: Presigned,
}

/// The result of a write that was stored.
#[derive(Clone, Debug)]
pub enum Written {
    /// It is a version of the workspace's state.
    Version(Box<StateVersionView>),
    /// It waits for an admin to promote or discard it.
    Quarantined,
}

/// Writes a state that comes with its request, in base64. Without the caller's lock, it is quarantined.
#[plumbline_macros::boxed]
pub async fn write(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    md5: &str,
    encoded: &str,
) -> Result<Written, StateError> {
    let md5 = parse_md5(md5)?;
    let body = STANDARD.decode(encoded).map_err(|_| StateError::Invalid("state must be base64"))?;
    let (lock_id, content_md5) = (lock_id(ctx)?, STANDARD.encode(md5));
    let inline = InlineWrite { lock_id: Some(&lock_id), content_md5: Some(&content_md5), body: body.into() };
    match write_inline(deps, &StateActor::Person(ctx), workspace_id, &inline).await {
        Ok(_) => version_with(deps, workspace_id, md5).await,
        Err(StateError::Quarantined { .. }) => Ok(Written::Quarantined),
        Err(StateError::DigestMismatch) => Err(StateError::Invalid(WRONG_MD5)),
        Err(error) => Err(error),
    }
}

/// Records an announced state and the lock's generation. Serial, lineage and lock are evaluated by [`finalize`].
#[plumbline_macros::boxed]
pub async fn stage(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    announced: &AnnouncedState<'_>,
) -> Result<StagedState, StateError> {
    let actor = StateActor::Person(ctx);
    let by = actor.require_write()?;
    let (lock_id, md5) = (lock_id(ctx)?, parse_md5(announced.md5)?);
    if !is_usable(announced.lineage) {
        return Err(StateError::Invalid("lineage must be 1 to 255 characters"));
    }
    if !(0..=SERIAL_MAX).contains(&announced.serial) {
        return Err(StateError::Invalid("serial must be from 0 to 2^53 - 1"));
    }
    let (id, age): (StateUploadId, _) = (deps.ids.mint(), deps.limits.upload_url_age);
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let row = lock_row(&tx, actor.unit(), workspace_id).await?;
    actor.require_writable(&row)?;
    actor.require_unit_in_use(&tx, &row).await?;
    let holds = row.lock_facts().is_some_and(|lock| lock.lets(&lock_id, by));
    let key = key_of(&row, id.0);
    let new = NewStaged {
        id,
        generation: if holds { row.generation } else { NO_GENERATION },
        lock_id: &lock_id,
        created_by: ctx.person()?,
        key: &key,
        serial: announced.serial,
        lineage: announced.lineage,
        md5,
        terraform_version: announced.terraform_version.filter(|version| is_usable(version)),
        url_age_seconds: age.as_secs_f64(),
    };
    store::insert_staged(&tx, &row, &new).await?;
    tx.commit().await?;
    drop(conn);
    let [tfstate, shown] = staging::keys(row.business_unit_id, id);
    Ok(StagedState {
        id,
        tfstate: deps.blobs.presign_staging_put(&tfstate, age).await?,
        shown: deps.blobs.presign_staging_put(&shown, age).await?,
    })
}

/// Verifies and commits a state that the caller has staged. Can be repeated. `None` if they staged none with this ID.
#[plumbline_macros::boxed]
pub async fn finalize(deps: &Deps, ctx: &Ctx, id: StateUploadId) -> Result<Option<Written>, StateError> {
    let staged = store::find_staged(&deps.db.conn().await?, ctx.scope.unit(), id).await?;
    match staged.filter(|staged| lock_id(ctx).is_ok_and(|own| own == staged.lock_id)) {
        Some(staged) => commit(deps, ctx, &staged).await.map(Some),
        None => Ok(None),
    }
}

/// The workspace of a staged state of the business unit.
pub async fn find_workspace_of_staged(
    query: &impl Query,
    unit: BusinessUnitId,
    id: StateUploadId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(store::find_staged(query, Some(unit), id).await?.map(|staged| staged.workspace_id))
}

/// Finalizes what the caller has uploaded and not finalized. A state that was only announced is skipped.
pub(super) async fn finalize_unsettled(
    deps: &Deps,
    ctx: &Ctx,
    row: &StateRow,
) -> Result<Vec<Written>, StateError> {
    let own = lock_id(ctx)?;
    let unsettled = store::list_unsettled_staged(&deps.db.conn().await?, row, &own, UNSETTLED_MAX).await?;
    let mut written = Vec::new();
    for staged in &unsettled {
        match commit(deps, ctx, staged).await {
            Ok(one) => written.push(one),
            Err(StateError::UploadMissing) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(written)
}

async fn commit(deps: &Deps, ctx: &Ctx, staged: &StagedRow) -> Result<Written, StateError> {
    let actor = StateActor::Person(ctx);
    actor.require_write()?;
    // A failure counts only if there is no upload: a concurrent request may have verified and deleted the object.
    let failure = staging::verify(deps, staged).await.err();
    match commit_upload(deps, &actor, staged.workspace_id, staged.id).await {
        Ok(StateUploadCommit::Accepted) => version_with(deps, staged.workspace_id, staged.md5).await,
        Ok(StateUploadCommit::Quarantined) => Ok(Written::Quarantined),
        Err(missing @ StateError::NotFound(_)) => Err(failure.unwrap_or(missing)),
        Err(error) => Err(error),
    }
}

/// By content, because a repeated write creates no version and another write may have followed.
async fn version_with(deps: &Deps, workspace_id: WorkspaceId, md5: [u8; 16]) -> Result<Written, StateError> {
    let version = store::find_version_with_md5(&deps.db.conn().await?, workspace_id, md5).await?;
    Ok(Written::Version(Box::new(version.ok_or(StateError::NotFound("state version"))?.view)))
}

fn parse_md5(text: &str) -> Result<[u8; 16], StateError> {
    let mut md5 = [0; 16];
    hex::decode_to_slice(text, &mut md5).map_err(|_| StateError::Invalid("md5 must be 32 hex digits"))?;
    Ok(md5)
}
