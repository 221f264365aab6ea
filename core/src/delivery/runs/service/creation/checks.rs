//! Preconditions of starting, repeating, promoting and releasing a run. They only read, so that `actions` can
//! call them without the locks that the use cases hold.

use crate::Deps;
use crate::delivery::runs::decision::Objection;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::variables;
use crate::delivery::runs::store::{ordered, waiting};
use crate::delivery::runs::{Run, RunError, RunStatus};
use crate::formats::actions::Subject;
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::platform::db::Query;
use crate::targets::workspaces::Workspace;

/// Refuses a new run that the workspace cannot take. Returns whether the run has to wait.
pub(crate) async fn admit(
    query: &impl Query,
    deps: &Deps,
    workspace: &Workspace,
    command: RunCommand,
) -> Result<bool, RunError> {
    let mutates = command.mutates();
    if let Some(blocked) = workspace.blocked.as_ref().filter(|_| mutates) {
        return Err(RunError::WorkspaceBlocked { reason: blocked.reason.clone() });
    }
    if command == RunCommand::Destroy
        && let Some(instance) = ordered::find_protected(query, workspace.id).await?
    {
        let objection = Objection::ProtectedInstance(instance);
        let reason = format!(
            "cannot start, because {objection}. {}",
            objection.remedy(&Subject::default()).unwrap_or_default()
        );
        return Err(RunError::Invalid { field: "run".into(), reason });
    }
    let waiting =
        mutates && (!workspace.takes_next_run() || waiting::must_queue(query, workspace.id).await?);
    if waiting {
        let already = waiting::count_waiting(query, workspace.id).await?;
        if already >= deps.limits.waiting_runs_max {
            return Err(RunError::TooManyWaiting { waiting: already });
        }
    }
    Ok(waiting)
}

pub(crate) fn check_promotable(run: &Run) -> Result<(), RunError> {
    if run.command != RunCommand::Plan || run.status != RunStatus::Planned {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::AwaitingApproval });
    }
    Ok(())
}

pub(crate) fn check_repeatable(run: &Run) -> Result<(), RunError> {
    let has_ended = run.status.is_terminal() || run.status == RunStatus::Planned;
    if !has_ended {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Pending });
    }
    Ok(())
}

/// Refuses a run whose code and variables cannot be used for a new run.
pub(crate) async fn check_reusable(query: &impl Query, run: &Run) -> Result<(), RunError> {
    // Only a comment or the merge may run the code of a pull request again: they check who asks, and for which commit.
    if run.pull_request_id.is_some() {
        let reason =
            "belongs to a pull request; comment `plumb plan` or `plumb apply` there, or merge it".into();
        return Err(RunError::Invalid { field: "run".into(), reason });
    }
    // At the newest commit it would apply more than a repair does, and its own commit may be outdated by now.
    if run.source() == Source::DriftRepair {
        let reason =
            "is a drift repair; start another from the drift report, or with `plumb drift repair`".into();
        return Err(RunError::Invalid { field: "run".into(), reason });
    }
    if run.source() == Source::Rehearsal {
        let reason = "belongs to a rehearsal, and has no plan; start a new run or another rehearsal".into();
        return Err(RunError::Invalid { field: "run".into(), reason });
    }
    // It would be another run without the values that it was given.
    if variables::removed_at(query, run.id).await?.is_some() {
        return Err(RunError::PlanExpired);
    }
    Ok(())
}

/// Refuses a run that no upstream workspace holds back.
pub(crate) async fn check_releasable(query: &impl Query, id: RunId) -> Result<(), RunError> {
    if waiting::is_held(query, id).await? {
        return Ok(());
    }
    let reason = "the run is not waiting for an upstream workspace".into();
    Err(RunError::Invalid { field: "id".into(), reason })
}
