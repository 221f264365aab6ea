//! The statuses that clients are told.

use chrono::{DateTime, TimeDelta, Utc};

use super::{PhaseStatus, RemoteOptions, RemoteStatus};
use crate::delivery::runs::{EndReason, Run, RunStatus};
use crate::formats::protocol::RunPhase;

/// The longest that Terraform takes from the end of a plan to its prompt.
const PROMPT_DELAY_MAX: TimeDelta = TimeDelta::seconds(15);

/// The reported status of a run.
pub fn status(status: RunStatus, reason: Option<EndReason>, is_saved: bool) -> RemoteStatus {
    match status {
        RunStatus::Pending => RemoteStatus::PlanQueued,
        RunStatus::Running | RunStatus::Planning => RemoteStatus::Planning,
        RunStatus::Planned if is_saved => RemoteStatus::PlannedAndSaved,
        RunStatus::Planned => RemoteStatus::PlannedAndFinished,
        RunStatus::AwaitingApproval => RemoteStatus::Planned,
        RunStatus::Applying => RemoteStatus::Applying,
        RunStatus::Applied if reason == Some(EndReason::NoChanges) => RemoteStatus::PlannedAndFinished,
        RunStatus::Applied => RemoteStatus::Applied,
        RunStatus::Failed | RunStatus::Cancelled if is_cancellation(reason) => RemoteStatus::Canceled,
        RunStatus::Failed | RunStatus::Cancelled => RemoteStatus::Errored,
    }
}

/// The reported status of a phase. A plan stays finished whatever happens to its run afterwards.
pub fn phase_status(run: &Run, phase: RunPhase) -> PhaseStatus {
    // A plan that fails a gate is stored too, but never gets an expiry time.
    let has_passed = run.plan_expires_at.is_some() || run.status_reason != Some(EndReason::GateClosed);
    let is_skipped = run.approved_at.is_none() || run.status_reason == Some(EndReason::NoChanges);
    let has_ended = run.completed_at.is_some();
    match phase {
        RunPhase::Plan if run.planned_at.is_some() && has_passed => PhaseStatus::Finished,
        RunPhase::Apply if has_ended && is_skipped => PhaseStatus::Unreachable,
        RunPhase::Apply if run.status == RunStatus::Applied => PhaseStatus::Finished,
        _ if has_ended && is_cancellation(run.status_reason) => PhaseStatus::Canceled,
        _ if has_ended => PhaseStatus::Errored,
        RunPhase::Plan if run.status != RunStatus::Pending => PhaseStatus::Running,
        RunPhase::Apply if run.status == RunStatus::Applying => PhaseStatus::Running,
        RunPhase::Plan | RunPhase::Apply => PhaseStatus::Pending,
    }
}

/// Whether the run is a saved plan that has not taken its workspace.
pub fn is_unconfirmed(run: &Run) -> bool {
    run.status == RunStatus::Planned && run.completed_at.is_none()
}

/// It does not depend on the caller: if a plan is not confirmable, `terraform apply` exits 0 without applying it.
pub fn is_confirmable(run: &Run) -> bool {
    run.status == RunStatus::AwaitingApproval || is_unconfirmed(run)
}

/// What clients are told instead of [`is_confirmable`]. If another user approves before Terraform has reached its prompt,
/// it would exit 0 without waiting for the result of the apply.
pub(crate) fn offers_confirmation(run: &Run, remote: Option<RemoteOptions>, now: DateTime<Utc>) -> bool {
    let prompts = remote.is_some_and(|remote| !remote.is_auto_approved && !remote.is_saved);
    let is_early = run.planned_at.is_some_and(|planned_at| now < planned_at + PROMPT_DELAY_MAX);
    is_confirmable(run) || (run.status == RunStatus::Applying && prompts && is_early)
}

/// Decides the exit code of `plan -detailed-exitcode`. Terraform marks every targeted plan as incomplete, so its run
/// counts as having changes even if the plan is empty.
pub fn has_changes(run: &Run) -> bool {
    let is_targeted_plan =
        run.status == RunStatus::Planned && !run.options.targets.is_empty() && !run.options.refresh_only;
    match run.plan_summary.clone().filter(|summary| is_targeted_plan && !summary.complete) {
        Some(mut summary) => {
            summary.complete = true;
            summary.has_changes()
        }
        None => run.has_changes == Some(true),
    }
}

fn is_cancellation(reason: Option<EndReason>) -> bool {
    matches!(reason, Some(EndReason::Cancelled | EndReason::Superseded | EndReason::UnitArchived))
}
