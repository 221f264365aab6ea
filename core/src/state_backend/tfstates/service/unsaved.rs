//! Brings state that never became a version into quarantine, so that one procedure recovers all of it: the state that an
//! agent finds on its host, a run's `errored_state`, and a file that is newer than a restored database.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::bodies::{BodyAt, copy, stream};
use super::uploads::{NO_GENERATION, arrived, bring_home, discard_staged, presign, register, version_of};
use super::writes::{discard_body, home_of, quarantine};
use super::{Author, directory_of, find_row, key_of, lock_row};
use crate::Deps;
use crate::formats::ids::{RunId, StateVersionId, WorkspaceId};
use crate::formats::protocol::{Presigned, StateUploadBegin};
use crate::platform::access::{Actor, Ctx};
use crate::platform::db::{DbError, Tx};
use crate::state_backend::tfstates::store::{self, NewVersion, StateRow, UploadStatus};
use crate::state_backend::tfstates::{StateError, contents};
use crate::targets::state_stores::service::Home;

/// The reason of a state that its executor could not save.
const UNSAVED: &str = "unsaved";
/// The reason of a state that a restored database does not know.
const RESTORED: &str = "restored";
/// Leaves time for the rest of a request.
const COPY_TIMEOUT: Duration = Duration::from_secs(10);
/// How many files before the newest unknown one are read after a restore.
pub(super) const EARLIER_FILES_MAX: usize = 20;

/// A state file in the object store that is no version.
#[derive(Clone, Copy, Debug)]
pub(crate) enum StrayFile<'a> {
    /// The key of a run's `errored_state`, in the installation's store.
    Errored(RunId, &'a str),
    /// A key in the workspace's own store.
    Restored(&'a str),
}

/// How far the delivery of an unsaved state is.
pub(crate) enum Receipt {
    /// The file must be uploaded.
    Upload(Presigned),
    /// It awaits a decision.
    Quarantined,
    /// It is a version, or a user has decided on it.
    Resolved,
}

/// Takes a state that an agent offers. The same offer can be repeated at any time.
#[plumbline_macros::boxed]
pub(crate) async fn receive_unsaved(
    deps: &Deps,
    workspace_id: WorkspaceId,
    run_id: Option<RunId>,
    file: &StateUploadBegin,
) -> Result<Receipt, StateError> {
    // An upload is found again by its lock ID.
    let file = &StateUploadBegin { lock_id: Some(UNSAVED.into()), ..file.clone() };
    let author = Author { actor: Actor::System, run_id };
    let (begun, upload) = {
        let mut conn = deps.db.conn().await?;
        let tx = conn.begin().await?;
        let row = lock_row(&tx, None, workspace_id).await?;
        if let Some(is_open) = store::find_kept(&tx, workspace_id, file.sha256).await? {
            return Ok(if is_open { Receipt::Quarantined } else { Receipt::Resolved });
        }
        let begun = register(&tx, deps, &author, &row, file, NO_GENERATION).await?;
        let upload = store::lock_upload(&tx, row.business_unit_id, begun.0).await?;
        tx.commit().await?;
        (begun, upload.ok_or(StateError::NotFound("upload"))?)
    };
    let Some(beginning) = arrived(deps, &upload).await? else {
        return Ok(Receipt::Upload(presign(deps, file, begun).await?.request));
    };
    let home = bring_home(deps, &upload).await?;
    let new = NewVersion { lock_id: None, ..version_of(deps, &upload, &beginning, &home) };
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let row = lock_row(&tx, None, workspace_id).await?;
    // The sweep has settled it concurrently. The next offer finds out how.
    if !store::close_upload(&tx, &upload, UploadStatus::Quarantined, home.store_id).await? {
        return Err(StateError::UploadClosed);
    }
    quarantine(&tx, deps.ids, &author, &row, UNSAVED, &new).await?;
    tx.commit().await?;
    drop(conn);
    discard_staged(deps, &home, &upload.key).await;
    Ok(Receipt::Quarantined)
}

/// Quarantines a copy of the file. On an error the file stays in the store, and the caller blocks the workspace for it.
#[plumbline_macros::boxed]
pub(crate) async fn quarantine_stray(
    deps: &Deps,
    workspace_id: WorkspaceId,
    file: StrayFile<'_>,
) -> Result<(), String> {
    match tokio::time::timeout(COPY_TIMEOUT, copy_strays(deps, workspace_id, file)).await {
        Ok(copied) => copied.map_err(|error| error.to_string()),
        Err(_) => Err("the object store took too long".into()),
    }
}

/// Before a workspace is unblocked: a file that the user has pushed by hand needs no second decision.
pub(crate) async fn resolve_recovered(
    tx: &Tx<'_>,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    discards_restored: bool,
) -> Result<(), DbError> {
    let by = ctx.actor.user_id();
    store::resolve_pushed(tx, workspace_id, by, &[UNSAVED, RESTORED]).await?;
    if discards_restored {
        store::discard_all(tx, workspace_id, by, RESTORED).await?;
    }
    Ok(())
}

/// The newest file may be a write that was refused. So an earlier one is copied too, unless a later one continues it.
async fn copy_strays(deps: &Deps, workspace_id: WorkspaceId, file: StrayFile<'_>) -> Result<(), StateError> {
    let row = find_row(&deps.db.conn().await?, None, workspace_id).await?;
    let (home, mut serials) = (home_of(deps, &row).await?, BTreeMap::new());
    let mut result = copy_stray(deps, (&row, &home), file, &mut serials).await;
    let StrayFile::Restored(newest) = file else { return result };
    let current = row.head.as_ref().map(|head| head.key.as_str());
    let mut keys = home.blobs.list_after(&directory_of(&row), current).await?.unwrap_or_default();
    keys.retain(|key| key.as_str() < newest);
    for _ in 0..EARLIER_FILES_MAX {
        let unknown = store::find_last_unknown_key(&deps.db.conn().await?, workspace_id, &keys).await?;
        let Some(key) = unknown else { break };
        // One unreadable file must not hide the others.
        result = result.and(copy_stray(deps, (&row, &home), StrayFile::Restored(&key), &mut serials).await);
        keys.retain(|earlier| *earlier < key);
    }
    result
}

/// `serials` has the highest serial of each lineage so far. A file with a lower one is left out.
async fn copy_stray(
    deps: &Deps,
    (row, home): (&StateRow, &Home),
    file: StrayFile<'_>,
    serials: &mut BTreeMap<String, i64>,
) -> Result<(), StateError> {
    let workspace_id = row.workspace_id;
    let (blobs, key, reason, run_id) = match file {
        StrayFile::Errored(run_id, key) => (&deps.blobs, key, UNSAVED, Some(run_id)),
        // It is only a copy of the state in the workspace's own backend.
        StrayFile::Restored(_) if row.is_external => return Ok(()),
        StrayFile::Restored(key) => (&home.blobs, key, RESTORED, None),
    };
    let body = BodyAt::of_object(Arc::clone(blobs), key).await?;
    let facts = stream(&body, contents::read_facts).await??.says.judge()?;
    let highest = serials.entry(facts.lineage.clone()).or_default();
    if facts.serial < *highest {
        return Ok(());
    }
    *highest = facts.serial;
    let id: StateVersionId = deps.ids.mint();
    let key = key_of(row, id.0);
    let copied = copy(&body, (&*home.blobs, &key), None, None).await?;
    let new = NewVersion {
        id,
        serial: facts.serial,
        lineage: &facts.lineage,
        lock_id: None,
        md5: copied.md5,
        sha256: copied.sha256,
        size_bytes: copied.size_bytes,
        key: &key,
        store_id: home.store_id,
        terraform_version: facts.terraform_version.as_deref(),
        opaque: facts.opaque,
        run_id,
        created_by: None,
        rolled_back_from: None,
        resource_count: None,
    };
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let row = lock_row(&tx, None, workspace_id).await?;
    let is_new = store::find_kept(&tx, workspace_id, new.sha256).await?.is_none();
    if is_new {
        quarantine(&tx, deps.ids, &Author { actor: Actor::System, run_id }, &row, reason, &new).await?;
    }
    tx.commit().await?;
    drop(conn);
    if !is_new {
        discard_body(&*home.blobs, &key).await;
    }
    Ok(())
}
