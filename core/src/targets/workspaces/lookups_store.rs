//! SQL that finds workspaces by name, tags and project.

use std::collections::HashMap;

use serde_json::json;

use super::lookups::{Criteria, DEFAULT_PROJECT, Details};
use super::{Workspace, store};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, from_row};

const FORMER_NAMES: &str = "SELECT unnest(former_names) FROM workspaces WHERE id = $1";

pub(crate) async fn former_names(query: &impl Query, id: WorkspaceId) -> Result<Vec<String>, DbError> {
    Ok(query.query(FORMER_NAMES, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}

// The expression must match the index `workspaces_by_name`.
const NAMED: &str = r#"
    SELECT id FROM workspaces
    WHERE business_unit_id = $1 AND lower(name) COLLATE "C" = lower($2) AND instance_id IS NULL AND proposed_by IS NULL
    ORDER BY id"#;

/// The workspaces of any kind with this name, ignoring case.
pub async fn named(query: &impl Query, unit: BusinessUnitId, name: &str) -> Result<Vec<Workspace>, DbError> {
    let mut found = Vec::new();
    for row in query.query(NAMED, &[&unit, &name]).await? {
        let id: WorkspaceId = row.get("id");
        found.extend(store::find(query, Scope::One(unit), id).await?);
    }
    Ok(found)
}

const RENAMED: &str = "
    SELECT name FROM workspaces
    WHERE business_unit_id = $1 AND kind = 'terraform' AND instance_id IS NULL AND proposed_by IS NULL
      AND EXISTS (SELECT 1 FROM unnest(former_names) AS former WHERE lower(former) = lower($2))
    ORDER BY name";

/// The current names of the Terraform workspaces that once had this name, ignoring case.
pub async fn renamed(query: &impl Query, unit: BusinessUnitId, name: &str) -> Result<Vec<String>, DbError> {
    Ok(query.query(RENAMED, &[&unit, &name]).await?.iter().map(|row| row.get("name")).collect())
}

const MATCHING: &str = r#"
    SELECT id FROM workspaces
    WHERE business_unit_id = $1 AND ($2::uuid[] IS NULL OR id = ANY ($2))
      AND kind = 'terraform' AND instance_id IS NULL AND proposed_by IS NULL
      AND ($3::text IS NULL OR name ILIKE $3)
      AND tags ?& $4 AND NOT tags ?| $5 AND tags @> $6
      AND ($7::text IS NULL OR coalesce(nullif(tags ->> 'project', ''), $8) = $7)
    ORDER BY lower(name) COLLATE "C", id"#;

/// The matching Terraform workspaces, sorted by name. `only` is `Ctx::workspaces_param`.
pub async fn matching(
    query: &impl Query,
    unit: BusinessUnitId,
    only: Option<Vec<uuid::Uuid>>,
    criteria: &Criteria,
) -> Result<Vec<WorkspaceId>, DbError> {
    let Criteria { name, keys, excluded_keys, values, project } = criteria;
    let like =
        |name: &String| name.replace('\\', r"\\").replace('%', r"\%").replace('_', r"\_").replace('*', "%");
    let (pattern, values) = (name.as_ref().map(like), json!(values));
    let rows = query
        .query(MATCHING, &[&unit, &only, &pattern, keys, excluded_keys, &values, project, &DEFAULT_PROJECT])
        .await?;
    Ok(rows.iter().map(|row| row.get("id")).collect())
}

const PROJECTS: &str = "
    SELECT DISTINCT coalesce(nullif(tags ->> 'project', ''), $3) AS name FROM workspaces
    WHERE business_unit_id = $1 AND ($2::uuid[] IS NULL OR id = ANY ($2))
      AND kind = 'terraform' AND instance_id IS NULL AND proposed_by IS NULL
    ORDER BY name";

/// The names of the projects that have a Terraform workspace, sorted. `only` is `Ctx::workspaces_param`.
pub async fn projects(
    query: &impl Query,
    unit: BusinessUnitId,
    only: Option<Vec<uuid::Uuid>>,
) -> Result<Vec<String>, DbError> {
    let rows = query.query(PROJECTS, &[&unit, &only, &DEFAULT_PROJECT]).await?;
    Ok(rows.iter().map(|row| row.get("name")).collect())
}

const DETAILS: &str = "
    SELECT w.id, u.slug, t.lock_id IS NOT NULL AS is_state_locked, t.head_resource_count
    FROM workspaces w JOIN business_units u ON u.id = w.business_unit_id LEFT JOIN tfstates t ON t.workspace_id = w.id
    WHERE w.id = ANY ($1)";

/// The details of workspaces.
pub async fn details(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Details>, DbError> {
    let rows = query.query(DETAILS, &[&ids.to_vec()]).await?;
    let found = rows.iter().map(|row| {
        let details = from_row!(Details {
            unit_slug: row.get("slug"),
            is_state_locked,
            resource_count: row.get("head_resource_count"),
            ..row
        });
        (row.get("id"), details)
    });
    Ok(found.collect())
}
