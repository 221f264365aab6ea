//! Asks `runs::decision::decide` whether a plan is applied, and starts the apply. Callers have locked the workspace and the run.

pub(crate) mod approvals;
pub(crate) mod automatic;
pub(crate) mod begin;
pub(crate) mod carry_over;
pub mod confirmations;
pub(crate) mod facts;
pub(crate) mod gate_settings;
mod holds;
pub mod locks;
pub(crate) mod replacements;
mod saved_plans;
mod standing;
pub(crate) mod windows;

use serde_json::json;

use crate::Deps;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::auto_apply::{AutomaticApproval, AutomaticKind};
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::decision::{Approver, Facts, Objection, Permit};
use crate::delivery::runs::service::ending::{self, Ending};
use crate::delivery::runs::service::records::{self, followers};
use crate::delivery::runs::store::approvals::Given;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus};
use crate::delivery::source_uploads::service::MODE_FIELD;
use crate::formats::actions::Subject;
use crate::formats::ids::{RunId, UserId};
use crate::formats::protocol::StepStatus;
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::{self, Action};
use crate::platform::db::Tx;
use crate::platform::tasks::urgency::Work;
use crate::platform::tasks::{self, NewTask, TaskKind};
use crate::targets::workspaces;

/// The only place that approves a run and queues its apply. Ends with the audit entry, which locks the chain.
#[plumbline_macros::boxed]
pub(crate) async fn start_apply(
    tx: &Tx<'_>,
    deps: &Deps,
    stored: &StoredRun,
    permit: Permit<'_>,
) -> Result<(), RunError> {
    let (run, digest) = (&stored.run, permit.digest());
    let by_rule = |kind, rule: &str| Some(AutomaticApproval { kind, rule: rule.to_owned() });
    let (mut ballot, mut rule, mut is_empty) = (None, None, false);
    let (action, comment) = match permit.approver() {
        Approver::User(user) => {
            ballot = Some(user);
            (Action::RunApprove, user.comment.map(str::to_owned))
        }
        Approver::Rule(named) => {
            rule = by_rule(AutomaticKind::AutoApply, &named.name);
            (Action::RunAutoApprove, None)
        }
        Approver::Repair { rule: names, .. } => {
            rule = by_rule(AutomaticKind::DriftRepair, names);
            (Action::RunAutoApprove, None)
        }
        Approver::Schedule { name, .. } => {
            rule = by_rule(AutomaticKind::Schedule, name);
            (Action::RunAutoApprove, None)
        }
        Approver::CarryOver { plan, .. } => {
            (Action::RunCarryOver, Some(format!("approved in the equivalent plan of run {plan}")))
        }
        Approver::Order { .. } => (Action::RunAutoApprove, Some("requested through the catalog".into())),
        Approver::NoChanges => {
            is_empty = true;
            (Action::RunAutoApprove, None)
        }
    };
    let comment = rule.as_ref().map(|rule| format!("approved by {rule}")).or(comment);
    let actor = ballot.map_or(Actor::System, |user| user.actor.clone());
    if let Some(rule) = &rule {
        // First, because the notification reads it.
        store::automatic::set(tx, run.id, Ok(rule)).await?;
    }
    if rule.is_some() || is_empty {
        notifications::service::announce(tx, deps.ids, run, News::AutoApproved).await?;
    }
    if !store_approval(tx, deps, run, &permit, actor.user_id(), comment.as_deref()).await? {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::Applying });
    }
    store::steps::set_approval_step(tx, run.id, StepStatus::Succeeded).await?;
    // From here on the infrastructure may be ahead of the base branch, whose next apply would undo the pull request.
    if let Some(pull_request) = run.pull_request_id {
        store::git::hold_workspace(tx, run.workspace_id, pull_request).await?;
    }
    // After a failover, only an apply finds out whether the plan has read an outdated state.
    let is_skipped =
        is_empty && run.auto_approve_skip_apply && store::touched::is_compared(tx, run.workspace_id).await?;
    if !is_skipped {
        let trace = ballot.map_or(stored.traceparent.as_ref(), |user| user.traceparent).cloned();
        let work = if ballot.is_some() { Work::ApprovedApply } else { Work::AutomaticApply };
        let task = records::task(TaskKind::RunApply, run.business_unit_id, run.id, work.priority(), trace);
        let delay = permit.hold().map(ClosedWindow::delay).unwrap_or_default();
        tasks::service::enqueue(tx, deps.ids, &NewTask { delay, ..task }).await?;
    }
    match permit.hold() {
        Some(_) => followers::held(tx, deps.ids, stored).await?,
        None => followers::progressed(tx, deps.ids, stored).await?,
    }
    if let Some(reason) = ballot.and_then(|user| user.break_glass) {
        records::record_break_glass(tx, run, actor.clone(), reason).await?;
    }
    let details = json!({"digest": digest, "comment": comment, "summary": run.plan_summary});
    audit::service::record(tx, &records::entry(run, actor, action, details)).await?;
    if is_skipped { skip_apply(tx, deps, run.id).await } else { Ok(()) }
}

/// Stores the approval with the rules that it met, and the time in which its apply must begin.
async fn store_approval(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &Run,
    permit: &Permit<'_>,
    by: Option<UserId>,
    comment: Option<&str>,
) -> Result<bool, RunError> {
    let mut rules = Vec::new();
    // Approval rules do not apply to an empty plan that approves itself.
    if permit.has_approval_rules() && !matches!(permit.approver(), Approver::NoChanges) {
        let workspace = workspaces::service::find(tx, Scope::All, run.workspace_id).await?;
        let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
        rules = Box::pin(approvals::tally_of(tx, run, &workspace, true, None)).await?.rules;
    }
    let mut lifetime = deps.limits.plan_age;
    if let Some(closed) = permit.hold() {
        lifetime += closed.delay();
        store::approvals::set_hold(tx, run.id, Some(closed)).await?;
    }
    let lifetime = (!matches!(permit.approver(), Approver::Schedule { .. })).then_some(lifetime);
    let given =
        Given { by, comment, digest: permit.digest(), rules: &rules, grounds: permit.grounds(), lifetime };
    Ok(store::approvals::approve(tx, run.id, &given).await?)
}

/// The run passes through `applying` within one transaction, so nobody sees it there.
async fn skip_apply(tx: &Tx<'_>, deps: &Deps, id: RunId) -> Result<(), RunError> {
    let approved = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    let ending = Ending {
        to: RunStatus::Applied,
        reason: Some(EndReason::NoChanges),
        error: None,
        actor: Actor::System,
        action: Action::RunApplySkipped,
    };
    ending::end(tx, deps.ids, &approved, &ending).await
}

/// The error with which an objection refuses a request.
pub(crate) fn refusal(facts: &Facts, objection: Objection) -> RunError {
    let invalid = |field: &str, reason: String| RunError::Invalid { field: field.into(), reason };
    match objection {
        Objection::UploadsDisallowed(reason) => invalid(MODE_FIELD, reason),
        Objection::MockOutputs => invalid(
            "run",
            "uses mock outputs, so it cannot be approved; apply its upstream units and plan again".into(),
        ),
        Objection::Locked(locked) => RunError::WorkspaceLocked(locked),
        Objection::Blocked(reason) => RunError::WorkspaceBlocked { reason },
        Objection::Expired => RunError::PlanExpired,
        Objection::OtherPlan => RunError::DigestMismatch { actual: facts.digest },
        Objection::Stale { planned, now } => RunError::StalePlan { planned, now },
        Objection::SavedPlan(obstacle) => invalid("run", format!("is a saved plan, and {obstacle}")),
        Objection::GateClosed { refused, .. } => RunError::GateClosed(refused),
        Objection::ShortLogin(_) | Objection::ProtectedInstance(_) => invalid(
            "run",
            format!(
                "cannot be applied, because {objection}. {}",
                objection.remedy(&Subject::default()).unwrap_or_default()
            ),
        ),
        needs_users => RunError::NotCounted(needs_users.to_string()),
    }
}

/// Why a refusal ends a run that no user will approve again. `None` for a failure that a retry may resolve.
fn end_reason(error: &RunError) -> Option<EndReason> {
    Some(match error {
        RunError::StalePlan { .. } | RunError::DigestMismatch { .. } => EndReason::StalePlan,
        RunError::PlanExpired => EndReason::Expired,
        RunError::GateClosed(_) => EndReason::GateClosed,
        RunError::WorkspaceLocked(_) => EndReason::WorkspaceLocked,
        RunError::Access(_)
        | RunError::NotFound(_)
        | RunError::NotCounted(_)
        | RunError::WorkspaceBlocked { .. }
        | RunError::Invalid { .. } => EndReason::Error,
        _ => return None,
    })
}
