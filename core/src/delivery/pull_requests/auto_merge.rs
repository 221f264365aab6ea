//! Decides whether a pull request is merged automatically.

use super::model::{Report, ReportRow};
use crate::delivery::runs::RunStatus;
use crate::formats::forges::PullRequestStatus;

/// Whether the repository has opted in, and merging would leave nothing to apply or to check.
pub(super) fn is_due(report: &Report) -> bool {
    report.automation.merges && report.pull.status == PullRequestStatus::Open && obstacle(report).is_none()
}

/// What keeps an open pull request from being merged automatically.
pub(super) enum Obstacle<'a> {
    Draft,
    Fork,
    UnplannedDirectories,
    Leftovers,
    /// Its change is not applied at the head, or its plan is not current.
    Workspace(&'a ReportRow),
    NothingApplied,
}

/// The first obstacle that Plumbline itself knows of. Those on the forge are the refusal of an attempt.
pub(super) fn obstacle(report: &Report) -> Option<Obstacle<'_>> {
    let pull = &report.pull;
    // Without the hold, the target branch may have undone the apply.
    let is_applied = |row: &ReportRow| {
        row.workspace.is_held
            && row
                .apply
                .iter()
                .filter(|run| row.is_for_head(run, &pull.head_sha))
                .any(|run| run.status == RunStatus::Applied)
    };
    let is_unchanged = |row: &ReportRow| {
        let latest =
            row.apply.as_ref().or(row.plan.as_ref()).filter(|run| row.is_for_head(run, &pull.head_sha));
        latest.is_some_and(|run| {
            matches!(run.status, RunStatus::Planned | RunStatus::Applied) && run.has_changes == Some(false)
        })
    };
    let is_settled = |row: &ReportRow| {
        let is_undecided = row.needs_choice || row.is_preview || row.is_backend_refused();
        (is_applied(row) || is_unchanged(row) || row.is_kept())
            && !is_undecided
            && !row.workspace.is_outdated
            && row.held_by.is_none()
    };
    if pull.is_draft {
        Some(Obstacle::Draft)
    } else if pull.is_fork {
        Some(Obstacle::Fork)
    } else if report.unchecked() > 0 {
        Some(Obstacle::UnplannedDirectories)
    } else if !report.leftovers.is_empty() {
        Some(Obstacle::Leftovers)
    } else if let Some(row) = report.rows.iter().find(|row| !is_settled(row)) {
        Some(Obstacle::Workspace(row))
    } else {
        (!report.rows.iter().any(is_applied)).then_some(Obstacle::NothingApplied)
    }
}
