//! SQL of the current states and their names.

use tokio_postgres::types::Json;

use crate::formats::ids::{BusinessUnitId, StateVersionId, WorkspaceId};
use crate::formats::states::locations::BackendLocation;
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::platform::page::PageRequest;
use crate::state_backend::tfstates::exports::{CurrentState, CurrentVersion, Doubts};

// The workspace of a catalog instance or of a pull request is listed only with a state.
const LIST: &str = "
    SELECT w.id AS workspace_id, w.name, w.environment, w.repo_url, w.repo_ref, w.tf_working_dir AS directory,
        coalesce(w.wrapper, w.tool) AS program, ARRAY(SELECT jsonb_array_elements_text(w.var_files)) AS var_files,
        nullif(w.terraform_workspace, 'default') AS terraform_workspace, w.state_mode = 'external' AS is_external, p.location,
        t.head_version_id, t.head_serial, t.head_sha256, w.blocked_reason,
        EXISTS (SELECT FROM quarantined_states q WHERE q.workspace_id = w.id AND q.resolved_at IS NULL) AS has_quarantined,
        t.lock_id IS NOT NULL OR EXISTS (SELECT FROM runs r WHERE r.id = w.active_run_id AND r.status = 'applying') AS is_being_written
    FROM workspaces w LEFT JOIN tfstates t ON t.workspace_id = w.id LEFT JOIN state_pins p ON p.workspace_id = w.id
    WHERE w.business_unit_id = $1 AND w.id < coalesce($2, 'ffffffff-ffff-ffff-ffff-ffffffffffff'::uuid) AND w.kind = 'terraform'
      AND (t.head_version_id IS NOT NULL OR w.instance_id IS NULL AND w.proposed_by IS NULL)
    ORDER BY w.id DESC LIMIT $3";

/// One more than a page holds, if there is one.
pub(in crate::state_backend::tfstates) async fn list_current(
    query: &impl Query,
    unit: BusinessUnitId,
    page: PageRequest,
) -> Result<Vec<CurrentState>, DbError> {
    query.query(LIST, &[&unit, &page.cursor, &(page.limit + 1)]).await?.iter().map(read).collect()
}

fn read(row: &Row) -> Result<CurrentState, DbError> {
    let is_external: bool = row.get("is_external");
    let location: Option<Json<BackendLocation>> = row.try_get("location")?;
    let version = match row.get::<_, Option<StateVersionId>>("head_version_id").filter(|_| !is_external) {
        Some(id) => Some(CurrentVersion {
            id,
            serial: row.get("head_serial"),
            sha256: super::sha256(row.get("head_sha256"))?,
        }),
        None => None,
    };
    Ok(from_row!(CurrentState {
        workspace_id,
        name,
        environment,
        repo_url,
        repo_ref,
        directory,
        program,
        var_files,
        terraform_workspace,
        kept_backend: is_external.then(|| location.map(|Json(place)| place.to_string()).unwrap_or_default()),
        version: version,
        doubts: from_row!(Doubts { blocked_reason, has_quarantined, is_being_written, ..row }).describe(),
        ..row
    }))
}

// The trigger `release_state_names` has the same key.
const LIST_UNNAMED: &str = "
    SELECT w.id, format('states/%s/%s.json', w.business_unit_id, w.id), names
    FROM tfstates t JOIN workspaces w ON w.id = t.workspace_id JOIN business_units u ON u.id = w.business_unit_id,
        concat(json_build_object('business_unit', u.slug, 'environment', w.environment, 'workspace', w.name)) AS names
    WHERE t.head_version_id IS NOT NULL AND t.written_names IS DISTINCT FROM names
    ORDER BY w.id LIMIT $1";

/// The workspaces whose names the object store lacks, with the key and the content of the object.
pub(in crate::state_backend::tfstates) async fn list_unnamed(
    query: &impl Query,
    limit: i64,
) -> Result<Vec<(WorkspaceId, String, String)>, DbError> {
    Ok(query
        .query(LIST_UNNAMED, &[&limit])
        .await?
        .iter()
        .map(|row| (row.get(0), row.get(1), row.get(2)))
        .collect())
}

const SET_NAMED: &str = "UPDATE tfstates SET written_names = $2 WHERE workspace_id = $1";

/// Returns whether the workspace still exists.
pub(in crate::state_backend::tfstates) async fn set_named(
    query: &impl Query,
    id: WorkspaceId,
    names: &str,
) -> Result<bool, DbError> {
    Ok(query.execute(SET_NAMED, &[&id, &names]).await? > 0)
}
