//! What executors report of single steps. Refused once the lease is lost; steps only go forward.

use super::leases::{self, require_lease};
use crate::Deps;
use crate::delivery::runs::{RunError, pipeline, rules, store};
use crate::formats::protocol::{StepReport, StepStatus};
use crate::formats::repositories::{commit_subject, is_commit_id};
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::db::Query;
use crate::targets::workspaces::{Tool, check_version};

/// A step's new status. Steps only go forward; repeating a report is fine.
pub async fn report(
    deps: &Deps,
    caller: &ExecutorCaller,
    position: i16,
    report: &StepReport,
) -> Result<(), RunError> {
    require_lease(caller)?;
    if report.summary.as_ref().is_some_and(|summary| !rules::fits_a_row(summary)) {
        return Err(RunError::Step { position, reason: "the summary exceeds 4 KiB" });
    }
    let mut conn = deps.db.conn().await?;
    let pins = report.commit.is_some() || report.tool.is_some() || report.tool_version.is_some();
    let may_begin_planning = pipeline::may_be_plan_step(position) && report.status == StepStatus::Running;
    // Most reports are one statement, and a transaction would triple their round trips.
    if !pins && !may_begin_planning {
        return set_step(&conn, caller, position, report).await;
    }
    let tx = conn.begin().await?;
    // The run before its steps, as whoever ends a run locks them: the other way round would be a deadlock.
    if pins {
        pin(&tx, caller, position, report).await?;
    }
    if may_begin_planning {
        store::begin_planning(&tx, caller.run_id, position).await?;
    }
    set_step(&tx, caller, position, report).await?;
    tx.commit().await?;
    Ok(())
}

async fn set_step(
    query: &impl Query,
    caller: &ExecutorCaller,
    position: i16,
    report: &StepReport,
) -> Result<(), RunError> {
    let phase = leases::step_phase(caller.phase);
    if store::steps::set(query, caller, phase, position, report).await? {
        return Ok(());
    }
    if !store::steps::exists(query, caller.run_id, phase, position).await? {
        return Err(RunError::NotFound("step in this run phase"));
    }
    if !attempts::still_holds(query, caller).await? {
        return Err(RunError::LeaseLost);
    }
    Err(RunError::Step { position, reason: "a step cannot return to an earlier status" })
}

/// Pins the commit and the tool at the first report; later attempts must report the same.
async fn pin(
    query: &impl Query,
    caller: &ExecutorCaller,
    position: i16,
    report: &StepReport,
) -> Result<(), RunError> {
    if !report.commit.as_deref().is_none_or(is_commit_id) {
        return Err(RunError::Step { position, reason: "the commit must be 40 or 64 hex digits" });
    }
    if report.tool.as_deref().is_some_and(|tool| Tool::parse(tool).is_none()) {
        return Err(RunError::Step { position, reason: "the tool must be terraform or tofu" });
    }
    if report.tool_version.as_deref().is_some_and(|version| check_version(version).is_err()) {
        return Err(RunError::Step { position, reason: "the tool version must be an exact version" });
    }
    let subject = report.commit.as_ref().and(report.commit_subject.as_deref()).and_then(commit_subject);
    if !store::steps::pin(query, caller.run_id, report, subject.as_deref()).await? {
        return Err(RunError::Step { position, reason: "the run is pinned to another commit or tool" });
    }
    Ok(())
}
