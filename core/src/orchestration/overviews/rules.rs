//! The health of a workspace, and of a business unit's workspaces.

use super::{FleetHealth, Health, HealthReason, HealthStatus};
use crate::delivery::drift::{DriftOutcome, DriftVerdict, MATCHED_AT_LAST_APPLY};
use crate::formats::actions::Action;
use crate::formats::gates::GateResult;
use crate::formats::ids::RunId;
use crate::formats::text::truncate;

/// How much of a run's error a reason quotes.
const ERROR_CHARS_MAX: usize = 300;

/// A run that failed.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub(super) run_id: RunId,
    pub(super) error: Option<String>,
}

/// What a workspace's health depends on, beside its drift verdict.
#[derive(Clone, Debug)]
pub(super) struct Evidence {
    /// The reason for a block, and the run that caused it.
    pub(super) blocked: Option<(String, Option<RunId>)>,
    /// An apply that began and failed, and that no later run has resolved.
    pub(super) failed_apply: Option<Failure>,
    /// The last apply, if a later step of its run failed.
    pub(super) failed_after_apply: Option<RunId>,
    /// The run that found the state in another backend, while Plumbline still has none.
    pub(super) unadopted_in: Option<RunId>,
    /// The same finding from discovery, which needs no run.
    pub(super) lacks_declared_state: bool,
    /// The run that did not find the pinned external state, until an admin accepts what it found.
    pub(super) unaccepted_in: Option<RunId>,
    pub(super) is_directory_missing: bool,
    /// The latest full run of the workspace's branch, if a `check` block failed in it. Viewers can read the block's
    /// location, but not its message.
    pub(super) failed_check: Option<Failure>,
    /// The latest run of the workspace's branch, if it failed.
    pub(super) failed_latest: Option<Failure>,
    /// The latest run of the workspace's branch that reached its gates, if a gate failed.
    pub(super) failed_gate: Option<Failure>,
    /// Whether any of that run's scan findings were added to the baseline. Others may still block.
    pub(super) has_accepted_findings: bool,
    /// That run's gate results. Empty if it used break-glass.
    pub(super) gate_results: Vec<GateResult>,
    /// Whether the latest run failed because the state was not adopted at that time.
    pub(super) has_failed_unadopted: bool,
}

/// The health of one workspace.
pub(super) fn evaluate(evidence: &Evidence, drift: &DriftVerdict) -> Health {
    let mut reasons = Vec::new();
    let mut add = |code, summary: String, run_id| {
        reasons.push(HealthReason { code, summary, run_id, action: Action::of_code(code) });
    };
    if let Some((reason, run_id)) = &evidence.blocked {
        add("blocked", quoting("The workspace is blocked", Some(reason)), *run_id);
    }
    if let Some(Failure { run_id, error }) = &evidence.failed_apply {
        add(
            "apply_failed",
            quoting("An apply failed and may be incomplete", error.as_deref()),
            Some(*run_id),
        );
    }
    if let Some(run_id) = evidence.failed_after_apply {
        let summary = "A hook or another step failed after the last apply. Fix the cause and apply again.";
        add("post_apply_failed", summary.to_owned(), Some(run_id));
    }
    if evidence.lacks_declared_state || evidence.unadopted_in.is_some() {
        let summary = "The state has not been adopted, so an apply would create existing resources again.";
        add("unadopted_state", summary.to_owned(), evidence.unadopted_in);
    }
    if let Some(run_id) = evidence.unaccepted_in {
        let summary =
            "The backend has no state or another state, so nothing is applied until an admin accepts it.";
        add("unaccepted_backend", summary.to_owned(), Some(run_id));
    }
    if evidence.is_directory_missing {
        add("directory_missing", "The working directory is missing from the branch.".to_owned(), None);
    }
    if drift.outcome == DriftOutcome::Problem {
        add("drifted", drift.summary.clone(), drift.examined.as_ref().and_then(|examined| examined.run_id));
    }
    let explained = [
        evidence.failed_apply.as_ref().map(|failure| failure.run_id),
        evidence.unadopted_in,
        evidence.unaccepted_in,
    ];
    // A plan only warns about its state, so the same run can also fail a gate.
    let gated = evidence.failed_gate.as_ref().map(|failure| failure.run_id);
    if let Some(Failure { run_id, error }) = &evidence.failed_latest
        && (gated == Some(*run_id) || !explained.contains(&Some(*run_id)))
    {
        let statement = "The latest run failed";
        let summary = if gated == Some(*run_id) {
            gate_summary(statement, error.as_deref(), evidence)
        } else if evidence.has_failed_unadopted {
            format!("{statement} because the state was not adopted. That is resolved; plan again.")
        } else {
            quoting(statement, error.as_deref())
        };
        add("run_failed", summary, Some(*run_id));
    }
    if let Some(Failure { run_id, error }) = &evidence.failed_gate
        && evidence.failed_latest.as_ref().is_none_or(|latest| latest.run_id != *run_id)
    {
        add(
            "gate_failed",
            gate_summary("An earlier run failed a gate", error.as_deref(), evidence),
            Some(*run_id),
        );
    }
    if let Some(Failure { run_id, error }) = &evidence.failed_check {
        add("check_failed", quoting("A check block failed", error.as_deref()), Some(*run_id));
    }
    let has_matched = drift.outcome == DriftOutcome::Confirmed || drift.code == MATCHED_AT_LAST_APPLY;
    let (status, summary) = match reasons.first() {
        Some(first) => (HealthStatus::Attention, &first.summary),
        None if has_matched => (HealthStatus::Ok, &drift.summary),
        None => (HealthStatus::NotChecked, &drift.summary),
    };
    Health { status, summary: summary.clone(), reasons }
}

/// The health of a set of workspaces.
pub(super) fn evaluate_fleet(statuses: &[HealthStatus]) -> FleetHealth {
    let count = |wanted| statuses.iter().filter(|status| **status == wanted).count();
    let (attention, not_checked) = (count(HealthStatus::Attention), count(HealthStatus::NotChecked));
    let of_all = |count: usize, singular: &str, plural: &str| {
        let noun = if statuses.len() == 1 { "workspace" } else { "workspaces" };
        format!("{count} of {} {noun} {}", statuses.len(), if count == 1 { singular } else { plural })
    };
    let (status, summary) = if attention > 0 {
        (HealthStatus::Attention, format!("{} attention.", of_all(attention, "needs", "need")))
    } else if not_checked > 0 {
        let some = of_all(not_checked, "has", "have");
        (HealthStatus::NotChecked, format!("No problem is known, but {some} no current drift check."))
    } else if statuses.is_empty() {
        (HealthStatus::NotChecked, "There are no workspaces.".to_owned())
    } else {
        (HealthStatus::Ok, "No workspace needs attention.".to_owned())
    };
    FleetHealth { status, summary, ok: count(HealthStatus::Ok), attention, not_checked }
}

/// Names the failed gate without the remedies, which the run has. Quotes the error if no result explains it.
fn gate_summary(statement: &str, error: Option<&str>, evidence: &Evidence) -> String {
    if evidence.has_accepted_findings {
        return format!("{statement}. The baseline has changed since then; plan again.");
    }
    let failed = evidence.gate_results.iter().find(|result| result.is_closed());
    let cause = failed.map(|result| format!("the {} gate failed: {}", result.gate, result.describe()));
    quoting(statement, cause.as_deref().or(error))
}

/// A statement, followed by the first line of its cause.
fn quoting(statement: &str, cause: Option<&str>) -> String {
    match cause.and_then(|cause| cause.trim().lines().next()) {
        Some(line) if line.chars().count() > ERROR_CHARS_MAX => {
            format!("{statement}: {}…", truncate(line, ERROR_CHARS_MAX))
        }
        Some(line) => format!("{statement}: {line}"),
        None => format!("{statement}."),
    }
}
