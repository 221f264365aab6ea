//! The workspaces of a directory that another workspace of the same repository depends on.

use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query};

pub(in crate::state_backend::tfstates) struct Unit {
    pub id: WorkspaceId,
    pub name: String,
    pub is_managed: bool,
    /// Whether it has the reader's Terraform workspace name.
    pub has_same_name: bool,
    /// The pinned lineage of its external state, if the reader depends on it.
    pub lineage: Option<String>,
}

const LIST: &str = "
    SELECT w.id, w.name, w.state_mode = 'managed' AS is_managed, has_same_name,
        (SELECT p.lineage FROM state_pins p WHERE p.workspace_id = w.id AND is_upstream) AS lineage
    FROM workspaces reader JOIN workspaces w ON w.business_unit_id = reader.business_unit_id AND w.id <> reader.id,
    LATERAL (SELECT coalesce(w.terraform_workspace, 'default') = coalesce(reader.terraform_workspace, 'default') AS has_same_name,
                    w.id = ANY (reader.depends_on) AS is_upstream) relation
    WHERE reader.id = $1 AND w.kind = 'terraform' AND w.tf_working_dir = $2
      AND (w.repo_url = nullif(reader.repo_url, '') OR w.repository_id = reader.repository_id)
      -- Terragrunt evaluates a dependency with the reader's variables, so another value selects another state.
      AND NOT EXISTS (SELECT 1 FROM jsonb_each(w.variant -> 'variables') e WHERE reader.variant -> 'variables' -> e.key <> e.value)
    ORDER BY (has_same_name, is_upstream, w.repo_ref = reader.repo_ref, w.environment = reader.environment) DESC
    FETCH FIRST ROW WITH TIES";

/// Of several stacks in the directory, those that are closest to the reader's, by name.
pub(in crate::state_backend::tfstates) async fn list_units(
    query: &impl Query,
    reader: WorkspaceId,
    directory: &str,
) -> Result<Vec<Unit>, DbError> {
    let rows = query.query(LIST, &[&reader, &directory]).await?;
    let mut units = Vec::from_iter(rows.iter().map(|row| Unit {
        id: row.get("id"),
        name: row.get("name"),
        is_managed: row.get("is_managed"),
        has_same_name: row.get("has_same_name"),
        lineage: row.get("lineage"),
    }));
    units.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(units)
}
