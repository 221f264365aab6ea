//! Reading bodies: small ones inline, large ones by a signed URL.

use bytes::Bytes;
use serde_json::json;
use uuid::Uuid;

use super::bodies::{BodyAt, stream};
use super::writes::home_of;
use super::{Author, StateActor, find_row, key_of, require_managed, require_read};
use crate::Deps;
use crate::formats::ids::{QuarantinedStateId, StateVersionId, WorkspaceId};
use crate::formats::protocol::Presigned;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query};
use crate::platform::ports::{BlobError, BlobStore};
use crate::state_backend::tfstates::store::{StateRow, VersionRow};
use crate::state_backend::tfstates::{Addresses, StateError, StateHead, contents, store};
use crate::targets::state_stores::{self, service::Located};
use crate::targets::workspaces::deletion::find_last_state;

/// A state's body, or the way to it.
#[derive(Clone, Debug)]
pub enum StateBody {
    /// There is no state yet.
    Empty,
    /// The body.
    Inline {
        /// As it was written.
        bytes: Bytes,
        /// Its MD5.
        md5: [u8; 16],
    },
    /// Too large for an answer: to be had there.
    Elsewhere(Presigned),
}

/// The head's body. A person's read is audited; a run's is part of the run.
#[plumbline_macros::boxed]
pub async fn read(
    deps: &Deps,
    actor: &StateActor<'_>,
    workspace_id: WorkspaceId,
) -> Result<StateBody, StateError> {
    let (row, located) = {
        let conn = deps.db.conn().await?;
        if let StateActor::Person(ctx) = actor {
            require_read(&conn, ctx, workspace_id).await?;
        }
        let row = find_row(&conn, actor.unit(), workspace_id).await?;
        // Terraform would take the copy of an external state for the state. A run's scan may read it.
        if matches!(actor, StateActor::Person(_)) {
            require_managed(&row)?;
        }
        let entry = match (actor, &row.head) {
            (StateActor::Person(_), Some(head)) => {
                let details = json!({ "version_id": head.version_id, "serial": head.serial });
                Some(actor.author().entry(&row, Action::StateRead, details))
            }
            _ => None,
        };
        let store_id = row.head.as_ref().and_then(|head| head.store_id);
        // Together: they take one round trip.
        let (_, located) =
            futures::try_join!(record(&conn, entry), state_stores::service::locate(&conn, store_id))?;
        (row, located)
    };
    match &row.head {
        None => {
            require_home(deps, &row).await?;
            Ok(StateBody::Empty)
        }
        Some(head) => body(deps, (located, &head.key), head.size_bytes, head.md5).await,
    }
}

/// The body of one version.
#[plumbline_macros::boxed]
pub async fn download(deps: &Deps, ctx: &Ctx, id: StateVersionId) -> Result<StateBody, StateError> {
    let (version, located) = begin_download(deps, ctx, id).await?;
    body(deps, (located, &version.key), version.view.size_bytes, version.md5).await
}

/// A presigned URL for one version, whatever its size. Audited like [`download`].
#[plumbline_macros::boxed]
pub async fn download_link(deps: &Deps, ctx: &Ctx, id: StateVersionId) -> Result<Presigned, StateError> {
    let (version, located) = begin_download(deps, ctx, id).await?;
    let blobs = state_stores::service::open_located(deps, located).await?;
    presign(deps, &*blobs, &version.key).await
}

/// A presigned URL for a quarantined state, for the admin who decides on it. Audited like [`download`].
#[plumbline_macros::boxed]
pub async fn download_quarantined(
    deps: &Deps,
    ctx: &Ctx,
    id: QuarantinedStateId,
) -> Result<Presigned, StateError> {
    ctx.require(Permission::AdministerState)?;
    let conn = deps.db.conn().await?;
    let found = store::find_quarantined(&conn, ctx.scope.unit(), id).await?;
    let found = found.ok_or(StateError::NotFound("quarantined state"))?;
    let details = json!({ "quarantined_id": id, "serial": found.view.serial });
    let entry = Author::person(ctx).entry_in(
        found.business_unit_id,
        found.view.workspace_id,
        Action::StateRead,
        details,
    );
    audit::service::record(&conn, &entry).await?;
    drop(conn);
    presign(deps, &*state_stores::service::opened(deps, found.store_id).await?, &found.key).await
}

/// A presigned URL for the last state of a deleted workspace, until retention removes it. Audited like [`download`].
#[plumbline_macros::boxed]
pub async fn download_deleted(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Presigned, StateError> {
    ctx.require(Permission::AdministerState)?;
    let gone = || StateError::NotFound("state of a deleted workspace");
    let (unit, state) = find_last_state(&deps.db.conn().await?, ctx, id).await?.ok_or_else(gone)?;
    let link =
        match presign(deps, &*state_stores::service::opened(deps, state.store_id).await?, &state.key).await {
            Err(StateError::BodyMissing(_)) => return Err(gone()),
            link => link?,
        };
    let entry = Author::person(ctx).entry_in(unit, id, Action::StateRead, json!({ "deleted": true }));
    audit::service::record(&deps.db.conn().await?, &entry).await?;
    Ok(link)
}

/// Authorizes and audits the download of a version, and finds its store.
async fn begin_download(
    deps: &Deps,
    ctx: &Ctx,
    id: StateVersionId,
) -> Result<(VersionRow, Located), StateError> {
    let conn = deps.db.conn().await?;
    let version = store::find_version(&conn, ctx.scope.unit(), id)
        .await?
        .ok_or(StateError::NotFound("state version"))?;
    require_read(&conn, ctx, version.view.workspace_id).await?;
    let details = json!({ "version_id": id, "serial": version.view.serial });
    let (unit, workspace_id) = (version.business_unit_id, version.view.workspace_id);
    let entry = Author::person(ctx).entry_in(unit, workspace_id, Action::StateRead, details);
    let located = state_stores::service::locate(&conn, version.store_id);
    let (_, located) = futures::try_join!(record(&conn, Some(entry)), located)?;
    Ok((version, located))
}

/// Whoever reads "no state" is about to make one: told later that its place is missing, they have resources and nowhere to
/// write them down.
pub(super) async fn require_home(deps: &Deps, row: &StateRow) -> Result<(), StateError> {
    let home = home_of(deps, row).await?;
    if home.store_id.is_some() {
        home.blobs.head(&key_of(row, Uuid::nil())).await?;
    }
    Ok(())
}

async fn body(
    deps: &Deps,
    (located, key): (Located, &str),
    size_bytes: i64,
    md5: [u8; 16],
) -> Result<StateBody, StateError> {
    let blobs = state_stores::service::open_located(deps, located).await?;
    if usize::try_from(size_bytes).is_ok_and(|size| size <= deps.limits.inline_read_bytes_max) {
        return Ok(StateBody::Inline { bytes: fetch(&*blobs, key).await?, md5 });
    }
    Ok(StateBody::Elsewhere(presign(deps, &*blobs, key).await?))
}

async fn presign(deps: &Deps, blobs: &dyn BlobStore, key: &str) -> Result<Presigned, StateError> {
    // A redirect to nothing would look like "no state" to a client: it takes 404 for that.
    if blobs.head(key).await?.is_none() {
        return Err(StateError::BodyMissing(key.to_owned()));
    }
    Ok(blobs.presign_get(key, deps.limits.download_url_age).await?)
}

async fn record(query: &impl Query, entry: Option<Entry>) -> Result<(), DbError> {
    match entry {
        Some(entry) => audit::service::record(query, &entry).await,
        None => Ok(()),
    }
}

/// A body that a row says exists.
pub(super) async fn fetch(blobs: &dyn BlobStore, key: &str) -> Result<Bytes, StateError> {
    blobs.get(key).await.map_err(|error| match error {
        BlobError::NotFound(key) => StateError::BodyMissing(key),
        other => other.into(),
    })
}

/// The addresses in the state that a head names; of no state there are none. `None`: it has too many, or is no state that
/// can be read.
pub async fn addresses(deps: &Deps, head: Option<&StateHead>) -> Result<Option<Addresses>, StateError> {
    let Some(head) = head else { return Ok(Some(Addresses::default())) };
    let body = BodyAt::of_head(deps, head).await?;
    Ok(stream(&body, contents::addresses).await?.ok())
}

/// [`addresses`] with the ID of each object.
pub(crate) async fn object_ids(
    deps: &Deps,
    head: Option<&StateHead>,
) -> Result<Option<contents::ObjectIds>, StateError> {
    let Some(head) = head else { return Ok(Some(contents::ObjectIds::default())) };
    let body = BodyAt::of_head(deps, head).await?;
    Ok(stream(&body, contents::object_ids).await?.ok())
}
