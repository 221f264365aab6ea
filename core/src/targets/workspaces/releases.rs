//! The Helm release that a workspace has installed. Changing the workspace's cluster resets it.

use serde_json::{Value, json};

use crate::formats::ids::WorkspaceId;
use crate::formats::releases::ReleaseName;
use crate::platform::db::{DbError, Query, Tx};

const FIND: &str = "SELECT helm_release FROM workspaces WHERE id = $1";

/// `None` before the first apply, after a destroy, and if the executor did not report the release.
pub(crate) async fn find(query: &impl Query, id: WorkspaceId) -> Result<Option<ReleaseName>, DbError> {
    let stored: Option<Value> = query.query_opt(FIND, &[&id]).await?.and_then(|row| row.get(0));
    let release = stored.map(serde_json::from_value::<ReleaseName>).transpose();
    release.map_err(|_| DbError::Row("workspaces.helm_release is not a release name".into()))
}

const SET: &str = "UPDATE workspaces SET helm_release = $2 WHERE id = $1";

/// The caller holds the workspace's lock.
pub(crate) async fn set(tx: &Tx<'_>, id: WorkspaceId, release: Option<&ReleaseName>) -> Result<(), DbError> {
    let release: Option<Value> = release.map(|release| json!(release));
    tx.execute(SET, &[&id, &release]).await?;
    Ok(())
}
