//! Decides whether the plan of an open pull request is outdated, and whether it is replaced without a command.

use serde::Deserialize;

use crate::formats::ids::{PullRequestId, RunId, StateVersionId, WorkspaceId};

/// A finished plan that no apply has used, and its workspace as it is now.
#[derive(Deserialize)]
pub(crate) struct Facts {
    pub(super) pull_request_id: PullRequestId,
    pub(super) workspace_id: WorkspaceId,
    pub(super) plan_run_id: RunId,
    has_failed: bool,
    is_fork: bool,
    /// Whether a push or a command has planned the workspace recently.
    is_active: bool,
    is_replan_requested: bool,
    /// The cause of the last automatic plan.
    replanned_for: Option<String>,
    /// Of the inputs on the target branch, in hex. Empty if the directory is missing, and `None` if no sync has read it.
    fingerprint: Option<String>,
    base_fingerprint: String,
    /// The hash of the inputs that only the merge adds, if it has changed since the plan.
    changed_inputs: Option<String>,
    is_state_managed: bool,
    state_version_id: Option<StateVersionId>,
    base_state_version_id: Option<StateVersionId>,
    /// Whether the state's lineage or serial differs from the plan's.
    has_other_serial: bool,
    is_reverting: bool,
    /// The last upstream apply since the plan that changed outputs or, for a failed plan, anything.
    upstream_run_id: Option<RunId>,
    /// The last edit since the plan, in epoch seconds.
    variables_edited_at: Option<String>,
    /// A digest of the plan's variables that were deleted, or whose set was detached.
    removed_variables: Option<String>,
}

pub(super) struct Freshness {
    pub(super) is_outdated: bool,
    /// Set if the plan is replaced automatically.
    pub(super) replan_cause: Option<String>,
}

pub(super) fn decide(facts: &Facts) -> Freshness {
    // A plan can be ahead of the copy of an external state.
    let has_new_state = facts.has_other_serial
        && (facts.is_state_managed || facts.state_version_id != facts.base_state_version_id);
    let has_changed = facts.fingerprint.as_ref().is_some_and(|now| *now != facts.base_fingerprint)
        // Code that cannot be parsed has the whole repository as its input, so every push would repeat its plan.
        || (!facts.has_failed && facts.changed_inputs.is_some())
        || facts.upstream_run_id.is_some()
        // Only the next plan shows whether an edit matters. If not, it keeps the approvals.
        || facts.variables_edited_at.is_some()
        || facts.removed_variables.is_some()
        // A revert changes the infrastructure before it writes the state.
        || (!facts.has_failed && (has_new_state || facts.is_reverting));
    let may_replan = has_changed && facts.is_active && !facts.is_fork;
    // One automatic plan for each cause, even if that plan is outdated too.
    let is_unhandled =
        |cause: &String| facts.is_replan_requested || facts.replanned_for.as_ref() != Some(cause);
    Freshness {
        is_outdated: has_changed && !facts.has_failed,
        replan_cause: may_replan.then(|| cause(facts)).filter(is_unhandled),
    }
}

/// The workspaces that are planned again without a command.
pub(super) fn replanned(all: &[Facts]) -> Vec<WorkspaceId> {
    all.iter().filter(|one| decide(one).replan_cause.is_some()).map(|one| one.workspace_id).collect()
}

/// Causes are stored, so another format would repeat their plans after an upgrade.
fn cause(facts: &Facts) -> String {
    let parts = [
        facts.fingerprint.as_ref().map(|hex| format!("\\x{hex}")),
        facts.state_version_id.map(|id| id.0.to_string()),
        facts.upstream_run_id.map(|id| id.0.to_string()),
        facts.variables_edited_at.clone(),
        facts.removed_variables.clone(),
        facts.changed_inputs.clone(),
    ];
    parts.into_iter().flatten().collect()
}
