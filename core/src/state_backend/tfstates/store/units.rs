//! The workspaces of a directory that another workspace of the same repository depends on.

use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query};

pub(in crate::state_backend::tfstates) struct Unit {
    pub id: WorkspaceId,
    pub name: String,
    pub is_managed: bool,
    pub tracks_same_branch: bool,
}

const LIST: &str = "
    SELECT w.id, w.name, w.state_mode = 'managed' AS is_managed, w.repo_ref = reader.repo_ref AS tracks_same_branch
    FROM workspaces reader JOIN workspaces w ON w.business_unit_id = reader.business_unit_id AND w.id <> reader.id
    WHERE reader.id = $1 AND w.kind = 'terraform' AND w.tf_working_dir = $2
      AND (w.repo_url = nullif(reader.repo_url, '') OR w.repository_id = reader.repository_id)
    ORDER BY w.name";

pub(in crate::state_backend::tfstates) async fn list_units(
    query: &impl Query,
    reader: WorkspaceId,
    directory: &str,
) -> Result<Vec<Unit>, DbError> {
    let rows = query.query(LIST, &[&reader, &directory]).await?;
    let units = rows.iter().map(|row| Unit {
        id: row.get("id"),
        name: row.get("name"),
        is_managed: row.get("is_managed"),
        tracks_same_branch: row.get("tracks_same_branch"),
    });
    Ok(units.collect())
}
