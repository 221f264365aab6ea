//! SQL of the Helm releases that workspaces own.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::releases::ReleaseName;
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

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

const OWNER: &str = include_str!("sql/release_owner.sql");

/// A workspace or catalog instance that has a release. `own_` fields describe the cluster of the workspace that asks.
pub(super) struct Owner {
    pub(super) id: Uuid,
    pub(super) business_unit_id: BusinessUnitId,
    /// `None` for a catalog instance.
    pub(super) workspace_name: Option<String>,
    pub(super) is_in_other_pool: bool,
    pub(super) cluster_id: Uuid,
    pub(super) kubeconfig_sealed: String,
    pub(super) own_cluster_id: Uuid,
    /// Sealed.
    pub(super) own_kubeconfig: String,
}

/// The owners at the address of the workspace's cluster: instances first, then the oldest first.
pub(super) async fn owners(
    query: &impl Query,
    id: WorkspaceId,
    release: &ReleaseName,
) -> Result<Vec<Owner>, DbError> {
    let owner = |row: &Row| {
        from_row!(Owner {
            id,
            business_unit_id,
            workspace_name,
            is_in_other_pool,
            cluster_id,
            kubeconfig_sealed,
            own_cluster_id,
            own_kubeconfig,
            ..row
        })
    };
    Ok(query.query(OWNER, &[&id, &json!(release)]).await?.iter().map(owner).collect())
}

// A release without an owner has no row to lock.
const LOCK_RELEASE: &str = "SELECT pg_advisory_xact_lock(hashtextextended($1, 0))";

pub(super) async fn lock(tx: &Tx<'_>, release: &ReleaseName) -> Result<(), DbError> {
    tx.execute(LOCK_RELEASE, &[&format!("helm release {release}")]).await.map(drop)
}
