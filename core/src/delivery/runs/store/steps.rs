//! SQL of the steps of runs.

use chrono::{DateTime, Utc};

use crate::delivery::runs::remote::transcripts::STEP_RESERVE_BYTES;
use crate::delivery::runs::{Run, Step, StepPhase, steps_of};
use crate::formats::ids::RunId;
use crate::formats::protocol::{StepReport, StepSpec, StepStatus};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Param, Query, Row, from_row, word};
use crate::targets::workspaces::WorkspaceKind;

const STEPS: &str = "
    SELECT position, phase, name, attempt, status, summary, log_bytes, log_truncated, started_at, completed_at
    FROM run_steps WHERE run_id = $1 ORDER BY position";

// Retention removes steps.
const KIND_UNLESS_EXPIRED: &str = "SELECT w.kind FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = $1 AND r.details_expired_at IS NULL";

/// Before its first attempt, a run has no rows: its steps are pending, or skipped if it has ended.
pub(crate) async fn steps(query: &impl Query, run: &Run) -> Result<Vec<Step>, DbError> {
    let rows = query.query(STEPS, &[&run.id]).await?;
    if !rows.is_empty() {
        return rows.iter().map(step).collect();
    }
    let Some(row) = query.query_opt(KIND_UNLESS_EXPIRED, &[&run.id]).await? else { return Ok(Vec::new()) };
    let unstarted = |(position, phase, name): (i16, StepPhase, &str)| Step {
        position,
        phase,
        name: name.into(),
        attempt: 0,
        status: if run.completed_at.is_some() { StepStatus::Skipped } else { StepStatus::Pending },
        summary: None,
        log_bytes: 0,
        log_truncated: false,
        started_at: None,
        completed_at: run.completed_at,
        duration_seconds: None,
    };
    let kind = word(&row, "kind", WorkspaceKind::parse)?;
    Ok(steps_of(kind, run.command.mutates()).into_iter().map(unstarted).collect())
}

/// Finds a step that has no row yet, or has just got one.
pub(crate) async fn find_unstarted(
    query: &impl Query,
    run: &Run,
    position: i16,
) -> Result<Option<Step>, DbError> {
    Ok(steps(query, run).await?.into_iter().find(|step| step.position == position))
}

// All at once, so that an upgrade between the plan and the apply cannot change their positions.
const INSERT: &str = "
    INSERT INTO run_steps (business_unit_id, run_id, position, phase, name, attempt)
    SELECT $1, $2, step.position, step.phase, step.name, CASE WHEN step.phase = 'plan' THEN $3 ELSE 0 END
    FROM unnest($4, $5, $6) AS step (position, phase, name)
    WHERE NOT EXISTS (SELECT FROM run_steps WHERE run_id = $2)";

/// Adds the steps for an attempt of the plan. `false` if the run has steps already.
pub(crate) async fn insert(
    query: &impl Query,
    run: &Run,
    kind: WorkspaceKind,
    attempt: i32,
) -> Result<bool, DbError> {
    let steps = steps_of(kind, run.command.mutates());
    let positions = Vec::from_iter(steps.iter().map(|step| step.0));
    let phases = Vec::from_iter(steps.iter().map(|step| step.1.as_str()));
    let names = Vec::from_iter(steps.iter().map(|step| step.2));
    let params: [&dyn Param; 6] = [&run.business_unit_id, &run.id, &attempt, &positions, &phases, &names];
    Ok(query.execute(INSERT, &params).await? > 0)
}

fn step(row: &Row) -> Result<Step, DbError> {
    let started_at: Option<DateTime<Utc>> = row.get("started_at");
    let completed_at: Option<DateTime<Utc>> = row.get("completed_at");
    Ok(from_row!(Step {
        position,
        phase: word(row, "phase", StepPhase::parse)?,
        name,
        attempt,
        status: word(row, "status", StepStatus::parse)?,
        summary,
        log_bytes,
        log_truncated,
        started_at: started_at,
        completed_at: completed_at,
        duration_seconds: started_at.zip(completed_at).map(|(from, to)| (to - from).num_seconds()),
        ..row
    }))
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

const SPECS: &str = "SELECT position, name FROM run_steps WHERE run_id = $1 AND phase = $2 ORDER BY position";

/// The stored steps of a phase: a run that an earlier version created can have other positions than a new one.
pub(crate) async fn specs(query: &impl Query, id: RunId, phase: StepPhase) -> Result<Vec<StepSpec>, DbError> {
    let rows = query.query(SPECS, &[&id, &phase.as_str()]).await?;
    Ok(rows.iter().map(|row| from_row!(StepSpec { position, name, ..row })).collect())
}

const RESET_STEPS: &str = "
    UPDATE run_steps
    SET status = 'pending', attempt = $3, summary = NULL, log_bytes = 0, log_truncated = false, log_blob_id = NULL,
        notices = NULL, started_at = NULL, completed_at = NULL,
        log_discarded_bytes = log_discarded_bytes + CASE WHEN log_bytes > 0 THEN log_bytes + $4 ELSE 0 END
    WHERE run_id = $1 AND phase = $2";

/// Clears the steps of a phase for a new attempt.
pub(crate) async fn reset(
    query: &impl Query,
    id: RunId,
    phase: StepPhase,
    attempt: i32,
) -> Result<(), DbError> {
    query.execute(RESET_STEPS, &[&id, &phase.as_str(), &attempt, &STEP_RESERVE_BYTES]).await.map(drop)
}

const SET_STEP: &str = include_str!("../sql/set_step.sql");

/// The result of consecutive reports of one step.
pub(crate) struct StepUpdate {
    pub(crate) position: i16,
    pub(crate) status: StepStatus,
    pub(crate) summary: Option<serde_json::Value>,
    /// `None` if the step was skipped without starting.
    pub(crate) first_age_ms: Option<i64>,
    pub(crate) last_age_ms: i64,
}

/// Returns the positions that were stored. A step is left out if it is missing or further on, or the lease is lost.
pub(crate) async fn set(
    query: &impl Query,
    caller: &ExecutorCaller,
    phase: StepPhase,
    updates: &[StepUpdate],
) -> Result<Vec<i16>, DbError> {
    let positions = Vec::from_iter(updates.iter().map(|update| update.position));
    let statuses = Vec::from_iter(updates.iter().map(|update| update.status.as_str()));
    let summaries = Vec::from_iter(updates.iter().map(|update| update.summary.clone()));
    let first = Vec::from_iter(updates.iter().map(|update| update.first_age_ms));
    let last = Vec::from_iter(updates.iter().map(|update| update.last_age_ms));
    let (run, phase, lease) = (caller.run_id, phase.as_str(), caller.lease);
    let params: [&dyn Param; 9] =
        [&run, &positions, &phase, &statuses, &summaries, &lease.task_id, &lease.token, &first, &last];
    Ok(query.query(SET_STEP, &params).await?.iter().map(|row| row.get(0)).collect())
}

const STEP_EXISTS: &str = "SELECT 1 FROM run_steps WHERE run_id = $1 AND position = $2 AND phase = $3";

pub(crate) async fn exists(
    query: &impl Query,
    id: RunId,
    phase: StepPhase,
    position: i16,
) -> Result<bool, DbError> {
    Ok(query.query_opt(STEP_EXISTS, &[&id, &position, &phase.as_str()]).await?.is_some())
}

const PIN: &str = "
    UPDATE runs
    SET commit_sha = coalesce(commit_sha, $2), tool_version = coalesce(tool_version, $3), tool = coalesce(tool, $4),
        commit_subject = coalesce(commit_subject, $5),
        is_commit_unsynced = is_commit_unsynced OR commit_sha IS NULL AND EXISTS (
            SELECT 1 FROM workspaces w JOIN repositories repository ON repository.id = w.repository_id
            WHERE w.id = runs.workspace_id AND repository.branches -> w.repo_ref ->> 'commit' <> $2)
    WHERE id = $1 AND coalesce(commit_sha = $2, true) AND coalesce(tool_version = $3, true)
      AND coalesce(tool = $4, true) AND (upload_id IS NULL OR $2 IS NULL)";

/// Pins the commit and the tool that a step reports. `false` if the run has others.
pub(crate) async fn pin(
    query: &impl Query,
    id: RunId,
    report: &StepReport,
    commit_subject: Option<&str>,
) -> Result<bool, DbError> {
    let params: [&dyn Param; 5] = [&id, &report.commit, &report.tool_version, &report.tool, &commit_subject];
    Ok(query.execute(PIN, &params).await? > 0)
}
