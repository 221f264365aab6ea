//! SQL of a workspace's backend settings.

use serde_json::Value;

use super::backends::{Backend, Wrapper};
use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query, Row, Tx};

const FIND: &str = "SELECT backend_of($1) AS backend";

/// The current settings. The defaults if the workspace does not exist.
pub(crate) async fn find(query: &impl Query, id: WorkspaceId) -> Result<Backend, DbError> {
    read(&query.query_one(FIND, &[&id]).await?)
}

/// Reads the column `backend`, of a run or from `backend_of`.
pub(crate) fn read(row: &Row) -> Result<Backend, DbError> {
    let backend = row.get::<_, Option<Value>>("backend").map(serde_json::from_value).transpose();
    Ok(backend
        .map_err(|_| DbError::Row("the backend settings have an invalid format".into()))?
        .unwrap_or_default())
}

const STORE: &str = "UPDATE workspaces SET state_mode = $2, backend_config = $3, wrapper = $4 WHERE id = $1";

/// Stores validated settings of a new workspace, except its build command and Terragrunt version. The caller audits them.
pub(super) async fn store(tx: &Tx<'_>, id: WorkspaceId, backend: &Backend) -> Result<(), DbError> {
    let (mode, wrapper) = (backend.state_mode.as_str(), backend.wrapper.map(Wrapper::as_str));
    tx.execute(STORE, &[&id, &mode, &backend.backend_config, &wrapper]).await.map(drop)
}
