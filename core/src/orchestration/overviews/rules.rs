//! The health of a workspace, and of a business unit's workspaces.

use serde::Deserialize as _;

use super::evidence::{Evidence, History};
use super::{FleetHealth, Health, HealthReason, HealthStatus};
use crate::delivery::drift::{DriftOutcome, DriftVerdict, MATCHED_AT_LAST_APPLY};
use crate::formats::actions::Action;
use crate::formats::gates::GateResult;
use crate::formats::notices::Notice;
use crate::formats::text::truncate;

/// How much of a run's error a reason quotes.
const ERROR_CHARS_MAX: usize = 300;

/// The health of one workspace.
pub(super) fn evaluate(evidence: &Evidence, drift: &DriftVerdict) -> Health {
    let history = &evidence.history;
    let unadopted_in = history.latest_id.filter(|_| history.is_unadopted);
    let mut reasons = Vec::new();
    let mut add = |code, summary: String, run_id| {
        reasons.push(HealthReason { code, summary, run_id, action: Action::of_code(code) });
    };
    if let Some((reason, run_id)) = &evidence.blocked {
        add("blocked", quoting("The workspace is blocked", Some(reason)), *run_id);
    }
    if history.has_quarantine {
        add(
            "quarantined_state",
            "A state is in quarantine until an admin promotes or discards it.".to_owned(),
            None,
        );
    }
    if let Some(run_id) = history.failed_apply_id {
        let error = history.failed_apply_error.as_deref();
        add("apply_failed", quoting("An apply failed and may be incomplete", error), Some(run_id));
    }
    if let Some(run_id) = history.failed_after_apply {
        let summary = "A hook or another step failed after the last apply. Fix the cause and apply again.";
        add("post_apply_failed", summary.to_owned(), Some(run_id));
    }
    if history.lacks_declared_state || unadopted_in.is_some() {
        let summary = "The state has not been adopted, so an apply would create existing resources again.";
        add("unadopted_state", summary.to_owned(), unadopted_in);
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
    if history.has_outside_write {
        add("outside_write", "The state was written outside a run after the last apply.".to_owned(), None);
    } else if history.undoes_outside_change {
        add(
            "outside_change",
            "The latest plan may undo a change that was made elsewhere.".to_owned(),
            history.latest_id,
        );
    }
    let explained = [history.failed_apply_id, unadopted_in, evidence.unaccepted_in];
    let failed = history.latest_id.filter(|_| history.has_latest_failed);
    // A plan only warns about its state, so the same run can also fail a gate.
    if failed.is_some() && (failed == history.failed_gate_id || !explained.contains(&failed)) {
        let statement = "The latest run failed";
        let summary = if failed == history.failed_gate_id {
            gate_summary(statement, history)
        } else if history.has_failed_unadopted {
            format!("{statement} because the state was not adopted. That is resolved; plan again.")
        } else {
            quoting(statement, history.latest_error.as_deref())
        };
        add("run_failed", summary, failed);
    }
    if history.failed_gate_id.is_some() && history.failed_gate_id != failed {
        add("gate_failed", gate_summary("An earlier run failed a gate", history), history.failed_gate_id);
    }
    if let Some(notice) = &history.failed_check {
        // Viewers can read the block's location, but not its message.
        let location = Notice::deserialize(notice).ok().and_then(|notice| notice.location());
        add("check_failed", quoting("A check block failed", location.as_deref()), history.checked_id);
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
fn gate_summary(statement: &str, history: &History) -> String {
    if history.has_accepted_findings {
        return format!("{statement}. The baseline has changed since then; plan again.");
    }
    let results = Vec::<GateResult>::deserialize(&history.gate_results).unwrap_or_default();
    let failed = results.iter().find(|result| result.is_closed());
    let cause = failed.map(|result| format!("the {} gate failed: {}", result.gate, result.describe()));
    quoting(statement, cause.as_deref().or(history.failed_gate_error.as_deref()))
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
