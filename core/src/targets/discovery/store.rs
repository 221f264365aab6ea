//! SQL of discovery and import. The workspaces themselves are inserted by `workspaces::imports`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::json;

use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::workspaces::WorkspaceKind;

/// The settings of a new workspace that are stored after its insert.
#[derive(Serialize)]
pub(super) struct Initial<'a> {
    pub id: WorkspaceId,
    pub tool_version: Option<&'a str>,
    pub trigger_paths: &'a [String],
    pub depends_on: &'a [WorkspaceId],
}

// The version keeps a repeated attempt from undoing a user's edit, and from being audited twice.
const SET_INITIAL: &str = "
    UPDATE workspaces w
    SET tool_version = new.tool_version, trigger_paths = new.trigger_paths, depends_on = new.depends_on,
        version = w.version + 1
    FROM jsonb_to_recordset($2::jsonb) AS new (id uuid, tool_version text, trigger_paths text[], depends_on uuid[])
    WHERE w.business_unit_id = $1 AND w.id = new.id AND w.version = 1
        AND (new.tool_version IS NOT NULL OR new.trigger_paths <> '{}' OR new.depends_on <> '{}')
    RETURNING w.id";

/// Returns the workspaces that changed.
pub(super) async fn set_initial(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    rows: &[Initial<'_>],
) -> Result<BTreeSet<WorkspaceId>, DbError> {
    Ok(tx.query(SET_INITIAL, &[&unit, &json!(rows)]).await?.iter().map(|row| row.get("id")).collect())
}

const KINDS_ON_BRANCH: &str =
    "SELECT id, kind FROM workspaces WHERE business_unit_id = $1 AND repo_url = $2 AND repo_ref = $3";

/// The kind of each workspace that tracks a branch.
pub(super) async fn kinds_on_branch(
    query: &impl Query,
    unit: BusinessUnitId,
    repo_url: &str,
    branch: &str,
) -> Result<BTreeMap<WorkspaceId, WorkspaceKind>, DbError> {
    let rows = query.query(KINDS_ON_BRANCH, &[&unit, &repo_url, &branch]).await?;
    Ok(rows.iter().filter_map(|row| Some((row.get("id"), WorkspaceKind::parse(row.get("kind"))?))).collect())
}

// Every workspace's repository gets a row; only connecting or editing it raises the version.
const IS_CONNECTED: &str =
    "SELECT EXISTS (SELECT 1 FROM repositories WHERE business_unit_id = $1 AND key = $2 AND version > 1)";

pub(super) async fn is_connected(
    query: &impl Query,
    unit: BusinessUnitId,
    key: &str,
) -> Result<bool, DbError> {
    Ok(query.query_one(IS_CONNECTED, &[&unit, &key]).await?.get(0))
}
