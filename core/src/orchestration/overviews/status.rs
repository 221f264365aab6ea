//! The one status of a workspace. Pure: the time is part of the evidence.

use serde::Serialize;

use super::evidence::{Comparison, Evidence, OpenRun};
use super::{Health, HealthReason};
use crate::delivery::drift::{ChangedInput, DriftOutcome, DriftVerdict, age};
use crate::delivery::runs::RunStatus;
use crate::formats::actions::Action;
use crate::formats::ids::RunId;
use crate::formats::notices::Class;
use crate::formats::protocol::RunCommand;
use crate::formats::text::{truncate, words};

const SHORT_COMMIT_CHARS: usize = 7;

words! {
    /// How a workspace stands. The first that applies is its status.
    WorkspaceStatusCode {
        /// Nothing is applied until an admin acts, as after a lost apply.
        Blocked => "blocked",
        /// A run needs an approval.
        AwaitingApproval => "awaiting_approval",
        /// A run is queued, planning or applying.
        Running => "running",
        /// A run is held, for example by a lock, a freeze or a time window.
        Waiting => "waiting",
        /// The latest full run of the tracked branch failed, or an apply did.
        Failed => "failed",
        /// Something differs from what was applied.
        Drifted => "drifted",
        /// The tracked branch has changes that are not deployed, or nothing is deployed.
        NotApplied => "not_applied",
        /// An apply or a full plan showed that the tracked branch is deployed, and its inputs are unchanged.
        InSync => "in_sync",
        /// None of the others is known to apply.
        Unknown => "unknown",
    }
}

use WorkspaceStatusCode as Code;

/// A status with its reason and its action.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceCondition {
    /// The status.
    pub code: WorkspaceStatusCode,
    /// Why, as one or two sentences.
    pub reason: String,
    /// The run that the reason and the action refer to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run_id: Option<RunId>,
    /// What to do next.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
}

/// The one status of a workspace. A plan of another branch, an upload or a pull request, or with a target or a one-off
/// variable, does not change it.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceStatus {
    /// The most urgent condition.
    #[serde(flatten)]
    pub first: WorkspaceCondition,
    /// The other problems and the unfinished run, most urgent first.
    pub others: Vec<WorkspaceCondition>,
}

impl Code {
    /// Lower is more urgent.
    pub(super) fn rank(self) -> u8 {
        self as u8
    }
}

pub(super) fn evaluate(evidence: &Evidence, drift: &DriftVerdict, health: &Health) -> WorkspaceStatus {
    let mut all = Vec::from_iter(health.reasons.iter().filter_map(|reason| of_problem(evidence, reason)));
    all.extend(evidence.history.open_run.as_ref().map(|run| of_open_run(evidence, run)));
    let deployment = of_deployment(evidence, drift);
    // A run that is about to apply the changes says the same.
    let is_news = deployment.code == Code::NotApplied
        && deployment.run_id.is_some()
        && all.iter().all(|one| one.run_id != deployment.run_id);
    if all.is_empty() || is_news {
        all.push(deployment);
    }
    all.sort_by_key(|one| one.code.rank());
    WorkspaceStatus { first: all.remove(0), others: all }
}

fn of_problem(evidence: &Evidence, problem: &HealthReason) -> Option<WorkspaceCondition> {
    let code = match problem.code {
        "blocked" | "quarantined_state" | "unadopted_state" | "unaccepted_backend" | "directory_missing" => {
            Code::Blocked
        }
        "drifted" if evidence.is_drift_only_unapplied => return None,
        "drifted" | "outside_write" | "outside_change" => Code::Drifted,
        _ => Code::Failed,
    };
    let action = match problem.action.clone() {
        Some(action) => action,
        None if problem.run_id.is_some() => Action::ShowRun,
        None => check(evidence),
    };
    Some(WorkspaceCondition {
        code,
        reason: problem.summary.clone(),
        run_id: problem.run_id,
        action: Some(action),
    })
}

fn of_open_run(evidence: &Evidence, run: &OpenRun) -> WorkspaceCondition {
    let subject = match run.command {
        RunCommand::Apply => "An apply",
        RunCommand::Destroy => "A destroy",
        RunCommand::Drift => "A drift check",
        RunCommand::Plan => "A plan",
    };
    let hold = match &run.hold {
        _ if run.is_queued && evidence.blocked.is_some() => Some("the workspace is blocked"),
        _ if run.is_queued && evidence.is_locked => Some("the workspace is locked"),
        Some(hold) => Some(hold.trim_end_matches('.')),
        None if run.is_due && evidence.is_frozen => Some("the business unit is frozen"),
        None if run.is_due && evidence.is_paused => Some("the installation is paused"),
        None => run.is_queued.then_some("a pull request, another run or a state lock holds the workspace"),
    };
    let (code, reason) = match (run.status, hold) {
        (RunStatus::AwaitingApproval, _) => {
            (Code::AwaitingApproval, format!("{subject} needs approval{}.", counts(run)))
        }
        (_, Some(hold)) => (Code::Waiting, format!("{subject} is waiting: {hold}.")),
        (RunStatus::Pending, _) => (Code::Running, format!("{subject} is queued.")),
        (RunStatus::Applying, _) => (Code::Running, "An approved plan is being applied.".to_owned()),
        _ if matches!(run.command, RunCommand::Apply | RunCommand::Destroy) => {
            (Code::Running, format!("{subject} is being planned."))
        }
        _ => (Code::Running, format!("{subject} is in progress.")),
    };
    let action = if code == Code::AwaitingApproval { Action::ReviewRun } else { Action::ShowRun };
    WorkspaceCondition { code, reason, run_id: Some(run.id), action: Some(action) }
}

/// With a leading colon. Empty if the plan has only other changes.
fn counts(run: &OpenRun) -> String {
    let [add, change, replace, destroy] =
        ["add", "change", "replace", "destroy"].map(|action| run.changes[action].as_u64().unwrap_or(0));
    // The summary also counts a replacement as added and as destroyed.
    let counts = [
        (add.saturating_sub(replace), "add"),
        (change, "change"),
        (replace, "replace"),
        (destroy.saturating_sub(replace), "destroy"),
    ];
    let counts = Vec::from_iter(
        counts.iter().filter(|(count, _)| *count > 0).map(|(count, action)| format!("{count} to {action}")),
    );
    if counts.is_empty() { String::new() } else { format!(": {}", counts.join(", ")) }
}

/// Whether the tracked branch is deployed.
fn of_deployment(evidence: &Evidence, drift: &DriftVerdict) -> WorkspaceCondition {
    let last = evidence.history.comparison.as_ref();
    let (code, reason) = match last {
        Some(last) => compare(evidence, drift, last),
        None if evidence.is_state_empty => (Code::NotApplied, "Nothing is deployed.".to_owned()),
        None if evidence.history.has_applied => {
            (Code::Unknown, "No run has compared all of the tracked branch with what was applied.".to_owned())
        }
        None if evidence.has_repository => {
            (Code::Unknown, "The tracked branch has not been planned.".to_owned())
        }
        None => (Code::Unknown, "No uploaded code has been applied.".to_owned()),
    };
    let action = match code {
        Code::NotApplied if evidence.has_repository => Some(start("apply")),
        Code::Unknown if evidence.has_repository || last.is_some() => Some(check(evidence)),
        _ => None,
    };
    WorkspaceCondition { code, reason, run_id: last.map(|last| last.run_id), action }
}

fn compare(evidence: &Evidence, drift: &DriftVerdict, last: &Comparison) -> (Code, String) {
    let is_check = last.command == RunCommand::Drift;
    let what = match last.command {
        RunCommand::Destroy if last.is_applied => "destroy",
        RunCommand::Drift => "drift check",
        _ if last.is_applied => "apply",
        _ => "plan",
    };
    let when = format!("the last {what}, {}", age(evidence.now - last.at.unwrap_or(last.commit_seen_at)));
    let has_moved = evidence.tip.as_ref().is_some_and(|tip| {
        tip.has_left(last.commit.as_deref(), last.commit_seen_at, last.is_commit_unsynced)
    });
    let changed = last.changed_input.or(has_moved.then_some(ChangedInput::Code));
    let is_empty = match changed {
        Some(ChangedInput::Deployment | ChangedInput::State) => evidence.is_state_empty,
        _ => {
            what == "destroy"
                || (evidence.is_state_empty && !last.is_applied && last.has_changes == Some(true))
        }
    };
    if is_empty {
        return (Code::NotApplied, "Nothing is deployed.".to_owned());
    }
    if let Some(changed) = changed {
        let had_changes = !is_check && !last.is_applied && last.has_changes == Some(true);
        let pending = if had_changes { " That plan had changes, and was not applied." } else { "" };
        return (Code::Unknown, format!("Since {when}, {}.{pending}", changed.clause()));
    }
    // A check also has changes if it finds additions, which an admin can accept afterwards.
    let is_pending = if is_check {
        drift.outcome == DriftOutcome::Problem
    } else {
        !last.is_applied && last.has_changes != Some(false)
    };
    let is_recorded = drift.examined.as_ref().is_some_and(|examined| examined.run_id == Some(last.run_id));
    let doubt = match &evidence.drift_doubt {
        Some(doubt) if is_check => Some(doubt.trim_end_matches('.')),
        _ if is_check && !is_recorded => Some("its result was not recorded"),
        _ if is_pending => None,
        _ if evidence.unreadable_at.is_some_and(|at| at > last.commit_seen_at) => {
            Some("the last sync could not read the branch")
        }
        _ if last.is_promoted && evidence.has_repository && evidence.tip.is_none() => {
            Some("its commit was promoted, and the branch has not been read since")
        }
        _ if last.is_incomplete => Some("its plan left some resources for later"),
        _ => last
            .codes
            .iter()
            .any(|code| Class::of(code) == Class::Doubt)
            .then_some("a warning puts its plan in doubt"),
    };
    match doubt {
        Some(doubt) => (Code::Unknown, format!("Not confirmed by {when}: {doubt}.")),
        None if is_pending => (Code::NotApplied, format!("Changes are not deployed, according to {when}.")),
        None => {
            let code =
                last.commit.as_ref().map(|commit| format!("commit {}", truncate(commit, SHORT_COMMIT_CHARS)));
            (Code::InSync, format!("Matched {} at {when}.", code.as_deref().unwrap_or("the uploaded code")))
        }
    }
}

/// Uploaded code is compared by a drift check.
fn check(evidence: &Evidence) -> Action {
    if evidence.has_repository { start("plan") } else { Action::ShowDrift }
}

fn start(command: &str) -> Action {
    Action::StartRun { command: command.into(), workspace: None }
}
