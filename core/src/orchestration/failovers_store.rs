//! SQL of the comparison between the database and the object store.

use chrono::{DateTime, Utc};

use super::failovers::Troubles;
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query, Row, from_row};

/// What the database knows about the applies of a workspace.
pub(super) struct Known {
    pub(super) id: WorkspaceId,
    pub(super) business_unit_id: BusinessUnitId,
    pub(super) is_helm: bool,
    pub(super) applies_begun: i64,
    pub(super) states_reported_until: Option<DateTime<Utc>>,
    /// Whether Postgres has restarted or failed over since the last comparison.
    pub(super) is_server_new: bool,
    server_started_at: DateTime<Utc>,
    pub(super) active_run_id: Option<RunId>,
    pub(super) blocked_at: Option<DateTime<Utc>>,
    /// Whether the apply of the given run has begun.
    pub(super) has_begun: bool,
}

impl Known {
    /// The trigger `release_apply_marker` has the same key.
    pub(super) fn marker_key(&self) -> String {
        format!("runs/{}/{}/last-apply.json", self.business_unit_id, self.id)
    }
}

fn known(row: &Row) -> Known {
    from_row!(Known {
        id,
        business_unit_id,
        is_helm,
        applies_begun,
        states_reported_until,
        is_server_new,
        server_started_at,
        active_run_id,
        blocked_at,
        has_begun,
        ..row
    })
}

macro_rules! select_known {
    ($rest:literal) => {
        concat!(
            "SELECT id, business_unit_id, kind = 'helm' AS is_helm, applies_begun, states_reported_until, active_run_id, blocked_at,
                compared_server_at <> pg_postmaster_start_time() AS is_server_new, pg_postmaster_start_time() AS server_started_at, ",
            $rest
        )
    };
}

const FIND: &str = select_known!(
    "EXISTS (SELECT FROM runs WHERE id = $2 AND apply_begun_at IS NOT NULL) AS has_begun FROM workspaces WHERE id = $1"
);

pub(super) async fn find(
    query: &impl Query,
    id: WorkspaceId,
    run: Option<RunId>,
) -> Result<Option<Known>, DbError> {
    Ok(query.query_opt(FIND, &[&id, &run]).await?.as_ref().map(known))
}

const FIND_BEGUN: &str = "
    SELECT w.applies_begun FROM runs r JOIN workspaces w ON w.id = r.workspace_id
    WHERE r.id = $1 AND r.apply_begun_at IS NOT NULL
      AND EXISTS (SELECT FROM executors e JOIN tasks t ON t.id = e.task_id AND t.lease_token = e.lease_token WHERE e.id = $2)";

/// The number of the apply, if this executor has begun it.
pub(super) async fn find_begun(query: &impl Query, caller: &ExecutorCaller) -> Result<Option<i64>, DbError> {
    Ok(query.query_opt(FIND_BEGUN, &[&caller.run_id, &caller.executor_id]).await?.map(|row| row.get(0)))
}

// A writer that is still at work has files that are about to become versions. The sweep ($3) waits during a pause, which may be
// that of a restore: `after-restore` must find the losses to report them.
const LIST_DUE: &str = select_known!(
    "true AS has_begun FROM workspaces w
    WHERE ($3 OR id = ANY ($1))
      AND (blocked_at IS NOT NULL AND blocked_run_id IS NOT NULL AND blocked_at IS DISTINCT FROM compared_block_at
           OR compared_server_at <> pg_postmaster_start_time()
              AND NOT EXISTS (SELECT FROM launch_budget WHERE $3 AND paused_at IS NOT NULL)
              AND NOT EXISTS (SELECT FROM tfstates t WHERE t.workspace_id = w.id AND t.lock_id IS NOT NULL)
              AND NOT EXISTS (SELECT FROM tasks t WHERE t.subject_id = w.active_run_id AND t.kind = 'run_apply' AND t.status = 'running'))
    ORDER BY blocked_at IS NULL, id LIMIT $2"
);

/// The workspaces that were not compared since an apply blocked them, or since Postgres started.
pub(super) async fn list_due(
    query: &impl Query,
    among: Option<&[WorkspaceId]>,
    limit: i64,
) -> Result<Vec<Known>, DbError> {
    let rows =
        query.query(LIST_DUE, &[&among.unwrap_or_default().to_vec(), &limit, &among.is_none()]).await?;
    Ok(rows.iter().map(known).collect())
}

// If the database has failed over since it was read, the row stays due.
const SET_COMPARED: &str =
    "UPDATE workspaces SET compared_block_at = $2, compared_server_at = $3 WHERE id = $1";

pub(super) async fn set_compared(query: &impl Query, known: &Known) -> Result<(), DbError> {
    query.execute(SET_COMPARED, &[&known.id, &known.blocked_at, &known.server_started_at]).await.map(drop)
}

const SET_REPORTED: &str = "
    UPDATE workspaces SET applies_begun = greatest(applies_begun, $2), states_reported_until = greatest(states_reported_until, $3)
    WHERE id = $1";

/// Records the lost apply and the time of the lost state, so that neither is reported again.
pub(super) async fn set_reported(
    query: &impl Query,
    id: WorkspaceId,
    apply: Option<i64>,
    state_at: Option<DateTime<Utc>>,
) -> Result<(), DbError> {
    query.execute(SET_REPORTED, &[&id, &apply, &state_at]).await.map(drop)
}

const NOTE_UNSAVED: &str = "UPDATE runs SET state_unsaved_at = plumbline_now() WHERE id = $1";

pub(super) async fn note_unsaved(query: &impl Query, run: RunId) -> Result<(), DbError> {
    query.execute(NOTE_UNSAVED, &[&run]).await.map(drop)
}

// An executor repeats its report every 30 seconds.
const COUNT_TROUBLES: &str = "
    SELECT (SELECT count(*) FROM workspaces WHERE blocked_at IS NOT NULL) AS blocked_workspaces,
        (SELECT count(*) FROM quarantined_states WHERE resolved_at IS NULL) AS quarantined_states,
        (SELECT count(*) FROM tasks t JOIN runs r ON r.id = t.subject_id
         WHERE t.kind = 'run_apply' AND r.state_unsaved_at > (SELECT plumbline_now()) - interval '90 seconds') AS unsaved_applies";

pub(super) async fn count_troubles(query: &impl Query) -> Result<Troubles, DbError> {
    let row = query.query_one(COUNT_TROUBLES, &[]).await?;
    Ok(from_row!(Troubles { blocked_workspaces, quarantined_states, unsaved_applies, ..row }))
}
