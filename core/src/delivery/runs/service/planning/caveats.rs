//! Notices about what a finished plan and its gates did not examine.

use crate::delivery::gates::{GateKind, GateResult, Verdict};
use crate::delivery::policies;
use crate::delivery::runs::service::records::notices;
use crate::delivery::runs::store::StoredRun;
use crate::delivery::runs::{Run, store};
use crate::formats::actions::Action;
use crate::formats::notices::{
    GATE_INCOMPLETE, Notice, OUTDATED_BASE_CODE, PARTIAL_PLAN, POLICY_NOT_APPLIED, UNCOUNTED_CHANGES,
};
use crate::formats::plans::PlanSummary;
use crate::formats::protocol::{PlanDone, PolicyText};
use crate::platform::db::{DbError, Query};

/// Adds the notices of a plan that its gates let through.
pub(super) async fn add(query: &impl Query, stored: &StoredRun, done: &PlanDone) -> Result<(), DbError> {
    let mut found = done.summary.as_ref().map_or_else(Vec::new, |summary| of_plan(stored, summary));
    found.extend(done.gates.iter().filter_map(|result| of_gate(&result.clone().corrected())));
    notices::add(query, stored.run.id, &found).await
}

/// Adds a notice for each policy without a valid version, whatever the verdict of the policy gate.
pub(super) async fn add_invalid_policies(
    query: &impl Query,
    run: &Run,
    gates: &[GateResult],
) -> Result<(), DbError> {
    if !gates.iter().any(|result| result.gate == GateKind::Policy && result.verdict != Verdict::Off) {
        return Ok(());
    }
    let invalid = policies::service::without_valid_version(query, run.business_unit_id).await?;
    let found = invalid.iter().map(|PolicyText { name, .. }| {
        Notice::warning(POLICY_NOT_APPLIED, format!("Policy {name} checked nothing: it has no valid version"))
            .resolved_by(
                "Correct or disable the policy. Its versions show the cause.",
                Action::ShowPolicy { policy: Some(name.clone()) },
            )
    });
    notices::add(query, run.id, &Vec::from_iter(found)).await
}

fn of_plan(stored: &StoredRun, summary: &PlanSummary) -> Vec<Notice> {
    let mut found = Vec::new();
    // Only an empty plan can be mistaken for "everything matches". Terraform calls every targeted plan incomplete.
    let is_empty = !PlanSummary { complete: true, ..summary.clone() }.has_changes();
    if let Some(unexamined) = unexamined(stored).filter(|_| is_empty) {
        found.push(
            Notice::warning(PARTIAL_PLAN, unexamined)
                .remedy("Start a run without this option to compare everything"),
        );
    }
    if summary.deferred > 0 {
        let text = format!("The plan is incomplete. Changes deferred to a later run: {}", summary.deferred);
        found.push(Notice::warning(PARTIAL_PLAN, text).remedy("Start another run after the apply"));
    }
    let uncounted = summary.invoke.saturating_add(summary.unknown);
    if uncounted > 0 {
        let text =
            format!("Provider actions or unrecognized changes that the plan's counts leave out: {uncounted}");
        found.push(
            Notice::warning(UNCOUNTED_CHANGES, text).remedy("Read the full plan before you approve it"),
        );
    }
    found
}

fn unexamined(stored: &StoredRun) -> Option<&'static str> {
    let options = &stored.run.options;
    if !stored.run.selection.exclude.is_empty() {
        Some("The excluded resources and their dependents were not planned, and may have changes")
    } else if !options.targets.is_empty() {
        Some("Only the targeted resources were planned; others may have changes")
    } else if options.refresh_only {
        Some("This refresh-only plan did not compare the configuration, which may have changes")
    } else if options.refresh == Some(false) {
        Some("This plan skipped the refresh, so changes made outside of Terraform are not shown")
    } else {
        None
    }
}

/// A gate that only warns, or that break-glass overrides, does not stop a run that it could not check.
fn of_gate(result: &GateResult) -> Option<Notice> {
    (result.verdict == Verdict::Broken).then(|| Notice {
        detail: result.reason.clone(),
        ..Notice::warning(GATE_INCOMPLETE, format!("The {} gate did not complete its check", result.gate))
    })
}

/// Warns the reviewers of a pull request's plan if another pull request was applied and is not merged yet.
pub(super) async fn warn_of_hold(query: &impl Query, run: &Run) -> Result<(), DbError> {
    let Some(pull_request) = run.pull_request_id else { return Ok(()) };
    let holders = store::git::other_holders(query, vec![run.workspace_id], pull_request).await?;
    let Some((_, number)) = holders.first() else { return Ok(()) };
    let summary = format!("This plan would undo pull request {number}, which was applied but is not merged");
    let remedy = format!("Wait until pull request {number} is merged or closed, then plan again.");
    notices::add(query, run.id, &[Notice::warning(OUTDATED_BASE_CODE, summary).remedy(remedy)]).await
}
