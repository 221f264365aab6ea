//! SQL of what runs found in an external state.

use chrono::{DateTime, Utc};
use serde_json::json;

use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::RunPhase;
use crate::platform::db::{DbError, Query, Row};
use crate::state_backend::tfstates::external::read;
use crate::state_backend::tfstates::pins::Found;

const SET_PLANNED: &str = "UPDATE runs SET planned_tfstate = $2 WHERE id = $1";
const SET_PREPARED: &str = "UPDATE runs SET prepared_tfstate = $2 WHERE id = $1";

pub(in crate::delivery::runs) async fn set_found(
    query: &impl Query,
    id: RunId,
    phase: RunPhase,
    found: &Found,
) -> Result<(), DbError> {
    let statement = match phase {
        RunPhase::Plan => SET_PLANNED,
        RunPhase::Apply => SET_PREPARED,
    };
    query.execute(statement, &[&id, &json!(found)]).await.map(drop)
}

const SET_APPLIED: &str = "UPDATE runs SET applied_tfstate = $2 WHERE id = $1";

pub(in crate::delivery::runs) async fn set_applied(
    query: &impl Query,
    id: RunId,
    found: &Found,
) -> Result<(), DbError> {
    query.execute(SET_APPLIED, &[&id, &json!(found)]).await.map(drop)
}

const FOUND: &str = "SELECT planned_tfstate, prepared_tfstate FROM runs WHERE id = $1";

/// What the plan read, or what the apply found before it began.
pub(in crate::delivery::runs) async fn find_found(
    query: &impl Query,
    id: RunId,
    phase: RunPhase,
) -> Result<Option<Found>, DbError> {
    let column = match phase {
        RunPhase::Plan => "planned_tfstate",
        RunPhase::Apply => "prepared_tfstate",
    };
    read(&query.query_one(FOUND, &[&id]).await?, column)
}

const PIN_NEW_STACK: &str =
    "UPDATE runs SET is_new_stack = coalesce($2, is_new_stack) WHERE id = $1 RETURNING is_new_stack";

/// Returns the stored value, after replacing it if one is given.
pub(in crate::delivery::runs) async fn pin_new_stack(
    query: &impl Query,
    id: RunId,
    is_new: Option<bool>,
) -> Result<bool, DbError> {
    Ok(query.query_one(PIN_NEW_STACK, &[&id, &is_new]).await?.get(0))
}

const COPIES_READ: &str = "
    SELECT w.name, p.confirmed_at FROM shared_reads s
    JOIN workspaces w ON w.id = s.workspace_id AND w.state_mode = 'external'
    LEFT JOIN state_pins p ON p.workspace_id = w.id
    WHERE s.run_id = $1 AND NOT s.is_from_backend ORDER BY w.name";

/// The workspaces whose copy served the run's shared outputs, and when each copy was last confirmed.
pub(in crate::delivery::runs) async fn copies_read(
    query: &impl Query,
    id: RunId,
) -> Result<Vec<(String, Option<DateTime<Utc>>)>, DbError> {
    let copy = |row: &Row| (row.get("name"), row.get("confirmed_at"));
    Ok(query.query(COPIES_READ, &[&id]).await?.iter().map(copy).collect())
}

// The conditions on `completed_at` limit the search to the newest entries of the index `runs_applied`.
const APPLIED_SINCE: &str = "
    SELECT EXISTS (
        SELECT FROM (SELECT workspace_id, coalesce(started_at, created_at) AS since FROM runs WHERE id = $1) r, LATERAL (
            SELECT FROM runs WHERE workspace_id = r.workspace_id AND apply_begun_at >= r.since AND completed_at IS NULL
            UNION ALL
            SELECT FROM runs WHERE workspace_id = r.workspace_id AND apply_begun_at >= r.since AND completed_at >= r.since
            OFFSET 0) later)";

/// Whether an apply of the run's workspace began after the run had started.
pub(in crate::delivery::runs) async fn has_applied_since(
    query: &impl Query,
    id: RunId,
) -> Result<bool, DbError> {
    Ok(query.query_one(APPLIED_SINCE, &[&id]).await?.get(0))
}

/// What pull requests mean for a workspace's first pin.
pub(in crate::delivery::runs) struct GitFacts {
    /// A pull request has added the workspace.
    pub is_added: bool,
    /// That pull request is not merged, so its code is the only code of the workspace.
    pub is_unmerged: bool,
    pub applies_before_merge: bool,
}

const GIT_FACTS: &str = "
    SELECT EXISTS (SELECT 1 FROM pull_request_proposals p WHERE p.workspace_id = w.id AND p.kind = 'added'),
           w.repository_id IS NULL, w.apply_mode = 'before_merge'
    FROM workspaces w WHERE w.id = $1";

pub(in crate::delivery::runs) async fn git_facts(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<GitFacts, DbError> {
    let row = query.query_one(GIT_FACTS, &[&id]).await?;
    let is_added: bool = row.get(0);
    Ok(GitFacts { is_added, is_unmerged: is_added && row.get(1), applies_before_merge: row.get(2) })
}
