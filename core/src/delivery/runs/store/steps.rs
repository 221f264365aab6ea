//! SQL of the steps of runs, but for what executors report.

use chrono::{DateTime, Utc};

use crate::delivery::runs::{Step, StepPhase};
use crate::formats::ids::RunId;
use crate::formats::protocol::StepStatus;
use crate::platform::db::{DbError, Query, Row, word};

const STEPS: &str = "
    SELECT position, phase, name, attempt, status, summary, log_bytes, log_truncated, started_at, completed_at
    FROM run_steps WHERE run_id = $1 ORDER BY position";

pub(crate) async fn steps(query: &impl Query, id: RunId) -> Result<Vec<Step>, DbError> {
    query.query(STEPS, &[&id]).await?.iter().map(step).collect()
}

fn step(row: &Row) -> Result<Step, DbError> {
    let started_at: Option<DateTime<Utc>> = row.get("started_at");
    let completed_at: Option<DateTime<Utc>> = row.get("completed_at");
    Ok(Step {
        position: row.get("position"),
        phase: word(row, "phase", StepPhase::parse)?,
        name: row.get("name"),
        attempt: row.get("attempt"),
        status: word(row, "status", StepStatus::parse)?,
        summary: row.get("summary"),
        log_bytes: row.get("log_bytes"),
        log_truncated: row.get("log_truncated"),
        started_at,
        completed_at,
        duration_seconds: started_at.zip(completed_at).map(|(from, to)| (to - from).num_seconds()),
    })
}

const CLOSE_STEPS: &str = "
    UPDATE run_steps
    SET status = CASE WHEN status = 'pending' THEN 'skipped' WHEN phase = 'approval' THEN $3 ELSE $2 END,
        completed_at = plumbline_now()
    WHERE run_id = $1 AND status IN ('pending', 'running')";

/// Closes what an ended run leaves open: running steps and an open approval get the given statuses, pending
/// ones are skipped.
pub(crate) async fn close_steps(
    query: &impl Query,
    id: RunId,
    running_become: StepStatus,
    approval_becomes: StepStatus,
) -> Result<(), DbError> {
    query.execute(CLOSE_STEPS, &[&id, &running_become.as_str(), &approval_becomes.as_str()]).await?;
    Ok(())
}

const SET_APPROVAL_STEP: &str = "
    UPDATE run_steps
    SET status = $2, started_at = coalesce(started_at, plumbline_now()),
        completed_at = CASE WHEN $2 = 'running' THEN NULL ELSE plumbline_now() END
    WHERE run_id = $1 AND phase = 'approval'";

/// The step that a person does.
pub(crate) async fn set_approval_step(
    query: &impl Query,
    id: RunId,
    status: StepStatus,
) -> Result<(), DbError> {
    query.execute(SET_APPROVAL_STEP, &[&id, &status.as_str()]).await?;
    Ok(())
}

const CLOSE_PHASE: &str = "
    UPDATE run_steps
    SET status = CASE WHEN status = 'running' THEN 'succeeded' ELSE 'skipped' END, completed_at = plumbline_now()
    WHERE run_id = $1 AND phase = $2 AND status IN ('pending', 'running')";

/// Closes the steps of a phase that has succeeded.
pub(crate) async fn close_phase(query: &impl Query, id: RunId, phase: StepPhase) -> Result<(), DbError> {
    query.execute(CLOSE_PHASE, &[&id, &phase.as_str()]).await.map(drop)
}
