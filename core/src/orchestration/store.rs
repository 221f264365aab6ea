//! SQL of `deployments`, `remote_requests` and `stored_objects`, which reads the tables of several domains.

use chrono::{DateTime, Utc};
use serde_json::Value;
use uuid::Uuid;

use super::deployments::DeployedRun;
use crate::delivery::runs::pipeline::names;
use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, from_row};

const APPLIED: &str = "
    SELECT r.id, r.completed_at, r.command = 'destroy' AS is_destroy, r.commit_sha, r.commit_subject,
        coalesce(NOT is_whole_run(r.options), false) AS is_targeted, cost.summary AS cost
    FROM last_successful_apply($1) a JOIN runs r ON r.id = a.run_id
    LEFT JOIN run_steps cost ON cost.run_id = r.id AND cost.name = $2";

/// The last successful apply without its link, upload and cost, and the summary of its cost step.
pub(super) async fn find_applied(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<Option<(DeployedRun, Option<Value>)>, DbError> {
    let Some(row) = query.query_opt(APPLIED, &[&id, &names::COST]).await? else { return Ok(None) };
    let run = from_row!(DeployedRun {
        run_id: row.get("id"),
        applied_at: row.get("completed_at"),
        is_destroy,
        is_targeted,
        commit_sha,
        commit_subject,
        commit_url: None,
        upload: None,
        cost: None,
        ..row
    });
    Ok(Some((run, row.get("cost"))))
}

const INCOMPLETE: &str = "
    SELECT id FROM runs
    WHERE workspace_id = $1 AND status IN ('failed', 'cancelled') AND apply_begun_at IS NOT NULL
      AND completed_at > coalesce($2::timestamptz, '-infinity')
    ORDER BY completed_at DESC LIMIT 1";

pub(super) async fn find_incomplete(
    query: &impl Query,
    id: WorkspaceId,
    since: Option<DateTime<Utc>>,
) -> Result<Option<RunId>, DbError> {
    Ok(query.query_opt(INCOMPLETE, &[&id, &since]).await?.map(|row| row.get(0)))
}

// A run that skipped its apply left the release as it was.
const INSTALLED: &str = "
    SELECT helm_installed || jsonb_build_object('run_id', id, 'applied_at', completed_at) FROM runs
    WHERE workspace_id = $1 AND status = 'applied' AND apply_begun_at IS NOT NULL
    ORDER BY completed_at DESC LIMIT 1";

pub(super) async fn find_installed(query: &impl Query, id: WorkspaceId) -> Result<Option<Value>, DbError> {
    Ok(query.query_opt(INSTALLED, &[&id]).await?.and_then(|row| row.get(0)))
}

const UNIT_OF: &str = "
    SELECT slug FROM business_units WHERE id = (
        SELECT business_unit_id FROM workspaces WHERE id = $1
        UNION ALL SELECT business_unit_id FROM runs WHERE id = $1
        UNION ALL SELECT business_unit_id FROM source_uploads WHERE id = $1
        UNION ALL SELECT business_unit_id FROM state_versions WHERE id = $1
        UNION ALL SELECT business_unit_id FROM staged_states WHERE id = $1
        LIMIT 1)";

/// The slug of the business unit that has an object with this ID. It does not authorize.
pub async fn find_unit(query: &impl Query, id: Uuid) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(UNIT_OF, &[&id]).await?.map(|row| row.get(0)))
}

// Of all business units. The oldest too, because a restored store can be older than the database.
const SAMPLE_STATES: &str = "
    SELECT key FROM (
        (SELECT key, store_id, expired_at FROM state_versions ORDER BY id DESC LIMIT 10)
        UNION ALL (SELECT key, store_id, expired_at FROM state_versions ORDER BY id LIMIT 10)) AS ends
    WHERE store_id IS NULL AND expired_at IS NULL";
const SAMPLE_BLOBS: &str = "
    (SELECT key FROM blobs WHERE committed_at IS NOT NULL ORDER BY id DESC LIMIT 10)
    UNION ALL (SELECT key FROM blobs WHERE committed_at IS NOT NULL ORDER BY id LIMIT 10)";

/// The keys of some states that the installation's object store should have.
pub(super) async fn sample_states(query: &impl Query) -> Result<Vec<String>, DbError> {
    Ok(query.query(SAMPLE_STATES, &[]).await?.iter().map(|row| row.get("key")).collect())
}

/// The same for the objects of runs.
pub(super) async fn sample_blobs(query: &impl Query) -> Result<Vec<String>, DbError> {
    Ok(query.query(SAMPLE_BLOBS, &[]).await?.iter().map(|row| row.get("key")).collect())
}
