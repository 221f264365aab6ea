//! Compares a workspace's current state with the object store, after the database was restored.
//!
//! State files are named by UUIDv7, so one that was written later sorts after the current one.

use std::time::Duration;

use super::directory_of;
use super::writes::home_of;
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::db::DbError;
use crate::platform::ports::holds;
use crate::state_backend::tfstates::StateError;
use crate::state_backend::tfstates::store::{self, StateRow};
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
