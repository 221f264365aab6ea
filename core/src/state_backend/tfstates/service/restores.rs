//! Compares a workspace's current state with the object store, after the database has gone back in time.
//!
//! State files are named by UUIDv7, so one that was written later sorts after the current one.

use std::sync::Arc;
use std::time::Duration;

use chrono::{DateTime, Utc};
use uuid::Uuid;

use super::bodies::{BodyAt, stream};
use super::unsaved::EARLIER_FILES_MAX;
use super::writes::home_of;
use super::{directory_of, find_row};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query};
use crate::platform::ports::{BlobError, holds};
use crate::state_backend::tfstates::store::{self, StateRow};
use crate::state_backend::tfstates::{StateError, contents};
use crate::targets::state_stores;

/// One unreachable bucket must not make the whole request time out.
const TIMEOUT: Duration = Duration::from_secs(15);

/// How the object store relates to the state that the database calls current.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum HeadCheck {
    /// They agree.
    Current,
    /// The key of the newest state file that the database does not know.
    Moved(String),
    /// The key of the current state, which the store does not have.
    Missing(String),
    /// Why they could not be compared.
    Unverified(String),
}

/// Checks one workspace. A store that fails is a result, not an error.
pub(crate) async fn check_head(deps: &Deps, workspace_id: WorkspaceId) -> Result<HeadCheck, DbError> {
    let row = store::find(&deps.db.conn().await?, None, workspace_id).await?;
    let Some(row) = row else { return Ok(HeadCheck::Current) };
    match tokio::time::timeout(TIMEOUT, compare(deps, &row)).await {
        Ok(Ok(check)) => Ok(check),
        Ok(Err(StateError::Db(error))) => Err(error),
        Ok(Err(error)) => Ok(HeadCheck::Unverified(error.to_string())),
        Err(_) => Ok(HeadCheck::Unverified("the object store did not respond in time".into())),
    }
}

/// Checks the file of an earlier [`HeadCheck::Moved`] or [`HeadCheck::Missing`] again, and returns that finding if it
/// still applies or the store cannot be read.
pub(crate) async fn recheck(
    deps: &Deps,
    workspace_id: WorkspaceId,
    key: Option<&str>,
) -> Result<Option<HeadCheck>, DbError> {
    let Some(key) = key else { return Ok(None) };
    let row = store::find(&deps.db.conn().await?, None, workspace_id).await?;
    // A workspace that keeps its own backend has only lost a copy.
    let Some(row) = row.filter(|row| !row.is_external) else { return Ok(None) };
    let is_current = row.head.as_ref().is_some_and(|head| head.key == key);
    let finding =
        if is_current { HeadCheck::Missing(key.to_owned()) } else { HeadCheck::Moved(key.to_owned()) };
    let error = match tokio::time::timeout(TIMEOUT, Box::pin(is_recovered(deps, &row, key))).await {
        Ok(Ok(recovered)) => return Ok((!recovered).then_some(finding)),
        Ok(Err(StateError::Db(error))) => return Err(error),
        Ok(Err(error)) => error.to_string(),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::warn!(workspace.id = %workspace_id, %error, "the state file could not be read");
    Ok(Some(finding))
}

/// The newest file that continues the current state, and whose content the database has never had. Unlike [`check_head`], it
/// runs beside other writers, and ignores what a repeated or refused write has left. It usually takes one request.
/// On a new database server, it looks behind the versions that users have written there.
pub(crate) async fn find_lost(
    deps: &Deps,
    workspace_id: WorkspaceId,
    after: Option<DateTime<Utc>>,
    is_server_new: bool,
) -> Result<Option<String>, StateError> {
    let row = find_row(&deps.db.conn().await?, None, workspace_id).await?;
    // The file of a user who holds the lock may be about to become a version.
    if row.is_external || row.lock.as_ref().is_some_and(|lock| lock.executor_id.is_none()) {
        return Ok(None);
    }
    let home = home_of(deps, &row).await?;
    let base = store::find_base(&deps.db.conn().await?, workspace_id, is_server_new).await?;
    let listed = home.blobs.list_after(&directory_of(&row), base.as_ref().map(|(key, ..)| &**key)).await;
    let mut keys = match listed {
        // An account may deny the listing of its bucket, which no other part of an apply needs.
        Err(error) if home.store_id.is_some() && !matches!(error, BlobError::Unavailable(_)) => {
            tracing::warn!(workspace.id = %workspace_id, %error, "failed to list the state files");
            return Ok(None);
        }
        listed => listed?.unwrap_or_default(),
    };
    keys.retain(|key| written_at(key) > after);
    if keys.is_empty() {
        return Ok(None);
    }
    let unaccounted = store::list_unaccounted(&deps.db.conn().await?, workspace_id, &keys).await?;
    for key in unaccounted.into_iter().rev().take(EARLIER_FILES_MAX) {
        let read = async {
            stream(&BodyAt::of_object(Arc::clone(&home.blobs), &key).await?, contents::read_facts).await
        };
        let facts = match read.await {
            Err(StateError::BodyMissing(_)) => continue,
            read => read?.ok().and_then(|read| read.says.judge().ok()),
        };
        let is_newer = facts.is_some_and(|facts| {
            base.as_ref()
                .is_none_or(|(_, lineage, serial)| facts.lineage != *lineage || facts.serial > *serial)
        });
        if is_newer && !is_recovered(deps, &row, &key).await? {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Whether a version or a quarantined state of the workspace has this content.
pub(crate) async fn is_kept(
    query: &impl Query,
    id: WorkspaceId,
    sha256: Sha256Digest,
) -> Result<bool, DbError> {
    Ok(store::find_kept(query, id, sha256).await?.is_some())
}

/// When a state file got its key.
pub(crate) fn written_at(key: &str) -> Option<DateTime<Utc>> {
    let id = Uuid::parse_str(key.rsplit('/').next()?.split('.').next()?).ok()?;
    let (seconds, nanos) = id.get_timestamp()?.to_unix();
    DateTime::from_timestamp(seconds.try_into().ok()?, nanos)
}

async fn is_recovered(deps: &Deps, row: &StateRow, key: &str) -> Result<bool, StateError> {
    if let Some(head) = row.head.as_ref().filter(|head| head.key == key) {
        let blobs = state_stores::service::opened(deps, head.store_id).await?;
        return Ok(blobs.head(key).await?.is_some());
    }
    let keys = [key.to_owned()];
    let unknown = store::find_last_unknown_key(&deps.db.conn().await?, row.workspace_id, &keys).await?;
    if unknown.is_none() {
        // A missing state that another version has replaced.
        return Ok(true);
    }
    // Contents are compared, because any other push also hides a newer file from `check_head`.
    let home = home_of(deps, row).await?;
    let Some(file) = home.blobs.head(key).await? else { return Ok(false) };
    let size_bytes = i64::try_from(file.size_bytes).unwrap_or(i64::MAX);
    let digests = store::list_digests_of_size(&deps.db.conn().await?, row.workspace_id, size_bytes).await?;
    for digest in digests {
        if holds(&*home.blobs, key, file.size_bytes, digest).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

async fn compare(deps: &Deps, row: &StateRow) -> Result<HeadCheck, StateError> {
    let home = home_of(deps, row).await?;
    let directory = directory_of(row);
    let current = row.head.as_ref().map(|head| head.key.as_str());
    let newer = home.blobs.list_after(&directory, current).await?;
    // Before the current state is looked for: retention may have deleted it because a newer one replaced it.
    if let Some(keys) = newer.as_ref().filter(|keys| !keys.is_empty()) {
        let unknown = store::find_last_unknown_key(&deps.db.conn().await?, row.workspace_id, keys).await?;
        if let Some(key) = unknown {
            return Ok(HeadCheck::Moved(key));
        }
    }
    if let Some(head) = &row.head {
        let blobs = state_stores::service::opened(deps, head.store_id).await?;
        if blobs.head(&head.key).await?.is_none() {
            return Ok(HeadCheck::Missing(head.key.clone()));
        }
    }
    Ok(match newer {
        Some(_) => HeadCheck::Current,
        None => HeadCheck::Unverified(format!("this type of store cannot be listed; look in {directory}/")),
    })
}
