//! SQL of the dependencies between workspaces, and of the runs that they hold.

use std::collections::{BTreeMap, BTreeSet};

use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query};

const HELD: &str = "
    SELECT DISTINCT business_unit_id, workspace_id FROM runs
    WHERE waiting AND hold_reason IS NOT NULL AND ($1::uuid IS NULL OR business_unit_id = $1) ORDER BY business_unit_id";

/// The workspaces that have a held run, ordered by business unit.
pub(crate) async fn list_held(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
) -> Result<Vec<(BusinessUnitId, WorkspaceId)>, DbError> {
    Ok(query.query(HELD, &[&unit]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const DEPENDENTS: &str =
    "SELECT id FROM workspaces WHERE business_unit_id = $1 AND depends_on <> '{}' AND $2 = ANY (depends_on)";

pub(crate) async fn list_dependents(
    query: &impl Query,
    unit: BusinessUnitId,
    upstream: WorkspaceId,
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(DEPENDENTS, &[&unit, &upstream]).await?.iter().map(|row| row.get(0)).collect())
}

const UPSTREAM: &str = "
    WITH RECURSIVE upstream (id) AS (
        SELECT unnest($1::uuid[]) UNION SELECT unnest(w.depends_on) FROM upstream JOIN workspaces w USING (id))
    SELECT id FROM upstream JOIN workspaces USING (id) WHERE business_unit_id = $2 AND instance_id IS NULL AND proposed_by IS NULL";

/// Those of the workspaces that exist in the unit, and all that they depend on.
pub(crate) async fn closure(
    query: &impl Query,
    unit: BusinessUnitId,
    ids: &[WorkspaceId],
) -> Result<Vec<WorkspaceId>, DbError> {
    Ok(query.query(UPSTREAM, &[&ids.to_vec(), &unit]).await?.iter().map(|row| row.get(0)).collect())
}

const UNORDERED_UNITS: &str = "
    WITH RECURSIVE upstream (id) AS (
        SELECT $1::uuid UNION SELECT unnest(w.depends_on) FROM upstream JOIN workspaces w USING (id))
    SELECT other.tf_working_dir, min(other.name)
    FROM workspaces own JOIN workspaces other USING (business_unit_id, repo_url, repo_ref)
    WHERE own.id = $1 AND other.wrapper IS NOT NULL AND other.proposed_by IS NULL
    GROUP BY other.tf_working_dir HAVING NOT bool_or(other.id IN (SELECT id FROM upstream))";

/// The Terragrunt units on a workspace's branch that it does not wait for: their names by working directory.
pub(crate) async fn unordered_units(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<BTreeMap<String, String>, DbError> {
    Ok(query.query(UNORDERED_UNITS, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

// Run variables and an earlier commit can select other dependencies.
const DECLARED: &str = "
    SELECT w.declared_upstream FROM runs r JOIN workspaces w ON w.id = r.workspace_id
    WHERE r.id = $1 AND w.wrapper IS NOT NULL AND r.command IN ('plan', 'apply') AND r.branch = w.repo_ref
      AND r.pull_request_id IS NULL AND r.variables_sealed IS NULL AND r.is_commit_pinned IS NOT TRUE
      AND r.trigger_source <> 'rehearsal'";

/// The directories that the run's unit last depended on. `None` unless the run is of the tracked branch.
pub(crate) async fn declared_for(
    query: &impl Query,
    run: RunId,
) -> Result<Option<BTreeSet<String>>, DbError> {
    let row = query.query_opt(DECLARED, &[&run]).await?;
    Ok(row.map(|row| BTreeSet::from_iter(row.get::<_, Vec<String>>(0))))
}

const SET_DECLARED: &str = "UPDATE workspaces SET declared_upstream = $2 WHERE id = $1";

pub(crate) async fn set_declared(
    query: &impl Query,
    id: WorkspaceId,
    directories: Vec<&str>,
) -> Result<(), DbError> {
    query.execute(SET_DECLARED, &[&id, &directories]).await.map(drop)
}

const APPLYING: &str = "
    SELECT w.tf_working_dir, w.name FROM workspaces w JOIN runs r ON r.id IN (w.active_run_id, w.push_run_id)
    WHERE w.id = ANY ($1) AND r.completed_at IS NULL";

/// Those of the workspaces that have yet to apply a change: their names by working directory.
pub(crate) async fn applying(
    query: &impl Query,
    ids: Vec<WorkspaceId>,
) -> Result<BTreeMap<String, String>, DbError> {
    Ok(query.query(APPLYING, &[&ids]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}
