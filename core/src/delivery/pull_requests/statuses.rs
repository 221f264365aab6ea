//! Decides the commit statuses of a pull request.

use super::comment::pull_request_url;
use super::model::{FollowUpProgress, Report, ReportRow};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{EndReason, Run, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::{CommitStatus, StatusState};

/// Every status name starts with this.
pub(super) const CONTEXT_PREFIX: &str = "plumbline/";

const DESCRIPTION_CHARS_MAX: usize = 140;
const STILL_DEPLOYED: &str = "An applied change is no longer in the pull request, but is still deployed";

/// What one workspace contributes to a status.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Failed,
    Unfinished,
    /// No run exists, or it was superseded.
    Missing,
    /// The plan has changes, and the merge started no run.
    NotApplied,
    /// A later change took the plan's changes back before their apply.
    TakenBack,
    /// A later change may have done so.
    Uncertain,
    /// The stack is removed, and no user has chosen what happens to its resources.
    Undecided,
    /// The stack is new, and has no credentials for its plan.
    Unconfirmed,
    Deferred,
    Done,
    Moved,
    Removed,
    Unchanged,
}

/// The full name of the status `plan` or `apply`.
pub(super) fn context(unit_slug: &str, name: &str) -> String {
    format!("{CONTEXT_PREFIX}{unit_slug}/{name}")
}

/// [`decide`] for a head that `others` share: the worst result of the open pull requests, or else of the merged or the closed
/// ones.
pub(super) fn combine(own: &Report, others: &[Report]) -> Vec<CommitStatus> {
    let all = others.iter().chain([own]);
    let all = Vec::from_iter(all.flat_map(|report| decide(report).into_iter().map(move |one| (report, one))));
    let rank = |(report, status): &&(&Report, CommitStatus)| {
        let standing = match report.pull.status {
            PullRequestStatus::Open => 2,
            PullRequestStatus::Merged => 1,
            PullRequestStatus::Closed => 0,
        };
        let severity = match status.state {
            StatusState::Failure => 2,
            StatusState::Pending => 1,
            StatusState::Success => 0,
        };
        (standing, severity, report.rows.len(), report.pull.number)
    };
    let worst = |status: CommitStatus| {
        let rivals = all
            .iter()
            .filter(|(_, one)| one.context == status.context && one.commit_sha == status.commit_sha);
        rivals.max_by_key(rank).map_or(status, |(_, one)| one.clone())
    };
    decide(own).into_iter().map(worst).collect()
}

/// The statuses that the pull request's commits should have, if no other has its head.
pub(super) fn decide(report: &Report) -> Vec<CommitStatus> {
    let pull = &report.pull;
    let status =
        |name: &str, sha: &str, branch: Option<&String>, (state, description): (StatusState, String)| {
            CommitStatus {
                commit_sha: sha.to_owned(),
                branch: branch.cloned(),
                context: context(&report.unit_slug, name),
                state,
                description,
                url: pull_request_url(report),
            }
        };
    // A fork's branch does not exist in this repository.
    let head_branch = (!pull.is_fork).then_some(&pull.head_branch);
    // A fast-forward merge may have no commit of its own.
    let merge_sha = (pull.status == PullRequestStatus::Merged)
        .then_some(pull.merge_commit_sha.as_ref().unwrap_or(&pull.head_sha));

    let mut statuses = vec![status("plan", &pull.head_sha, head_branch, plan_status(report))];
    // Also once merged or closed, to replace a status that would otherwise stay pending.
    if report.has_before_merge && merge_sha != Some(&pull.head_sha) {
        let rows = report.rows.iter().filter(|row| row.workspace.apply_mode == ApplyMode::BeforeMerge);
        let applies: Vec<Outcome> = rows.map(|row| early_apply_outcome(report, row)).collect();
        let result = if report.awaits_revert() && pull.status == PullRequestStatus::Closed {
            (StatusState::Failure, "Closed, but the applied change is still deployed".to_owned())
        } else if !report.leftovers.is_empty() {
            (StatusState::Pending, STILL_DEPLOYED.to_owned())
        } else if applies.is_empty() && !report.is_unplanned {
            (StatusState::Success, "Nothing to apply before merging".to_owned())
        } else {
            on_head(report, &applies, "applied")
        };
        statuses.push(status("apply", &pull.head_sha, head_branch, result));
    }
    if let (PullRequestStatus::Open, Some(sha)) = (pull.status, &report.queue_commit_sha) {
        let copy = |head: CommitStatus| CommitStatus { commit_sha: sha.clone(), branch: None, ..head };
        statuses.extend(statuses.clone().into_iter().map(copy));
    }
    if let Some(sha) = merge_sha {
        statuses.push(status("apply", sha, Some(&pull.base_branch), on_merge_commit(report)));
    }
    statuses
}

fn plan_status(report: &Report) -> (StatusState, String) {
    let plan = |row: &ReportRow| match plan_outcome(row) {
        Outcome::Unchanged if row.is_moved() => Outcome::Moved,
        Outcome::Missing if report.is_landed => merged_plan_outcome(row),
        other => other,
    };
    let plans = Vec::from_iter(report.rows.iter().map(plan));
    let (state, mut counts) = on_head(report, &plans, "planned");
    let mut removed = report.rows.iter().flat_map(|row| &row.removed_outputs);
    if state == StatusState::Success && removed.any(|outputs| !outputs.names.is_empty()) {
        counts += ". Removes outputs that other workspaces may read";
    }
    let unchecked = match report.unchecked() {
        0 if plans.is_empty() && !report.unplanned.is_empty() && !report.is_unplanned => {
            return (state, "Only ignored directories are affected".to_owned());
        }
        0 => return (state, counts.chars().take(DESCRIPTION_CHARS_MAX).collect()),
        _ if let Some(file) = report.invalid_file() => format!("{file} is invalid"),
        1 => "1 changed directory is not planned".to_owned(),
        count => format!("{count} changed directories are not planned"),
    };
    let description = if plans.is_empty() { unchecked } else { format!("{unchecked}. {counts}") };
    (
        if state == StatusState::Success { StatusState::Pending } else { state },
        description.chars().take(DESCRIPTION_CHARS_MAX).collect(),
    )
}

fn outcome(run: &Run) -> Outcome {
    match run.status {
        _ if run.status_reason == Some(EndReason::Superseded) => Outcome::Missing,
        RunStatus::Failed | RunStatus::Cancelled => Outcome::Failed,
        RunStatus::Planned | RunStatus::Applied if run.has_changes == Some(false) => Outcome::Unchanged,
        RunStatus::Planned | RunStatus::Applied => Outcome::Done,
        RunStatus::Pending
        | RunStatus::Running
        | RunStatus::Planning
        | RunStatus::AwaitingApproval
        | RunStatus::Applying => Outcome::Unfinished,
    }
}

fn plan_outcome(row: &ReportRow) -> Outcome {
    match &row.plan {
        _ if row.needs_choice => Outcome::Undecided,
        _ if row.is_kept() => Outcome::Removed,
        // Closing has discarded the choice.
        Some(_) if row.workspace.is_removed && row.proposal.is_none() => Outcome::Undecided,
        Some(_) if row.is_preview => Outcome::Missing,
        Some(_) if row.is_deferred => Outcome::Deferred,
        Some(_) if row.is_backend_refused() => Outcome::Failed,
        Some(_) if row.apply.is_none() && row.may_lack_credentials() => Outcome::Unconfirmed,
        Some(plan) => outcome(plan),
        None => Outcome::Missing,
    }
}

/// A merged pull request is never planned again, so the plan of the run that applies it replaces a missing plan.
fn merged_plan_outcome(row: &ReportRow) -> Outcome {
    let Some(run) = row.apply.as_ref().filter(|run| run.source() != Source::PullRequest) else {
        return Outcome::Missing;
    };
    let is_planned = run.approved_at.is_some() || run.status == RunStatus::AwaitingApproval;
    if is_planned { Outcome::Done } else { outcome(run) }
}

fn early_apply_outcome(report: &Report, row: &ReportRow) -> Outcome {
    let head_sha = report.pull.head_sha.as_str();
    // The apply of an earlier head does not cover what was pushed since.
    let apply = row.apply.as_ref().filter(|run| row.is_for_head(run, head_sha));
    // After the merge, a run of the target branch covers the head.
    let merged = row.apply.as_ref().filter(|run| run.source() != Source::PullRequest);
    if matches!(merged.map(outcome), Some(Outcome::Done | Outcome::Unchanged)) {
        return Outcome::Done;
    }
    // Nothing tracks whether the plan of a closed pull request is outdated.
    let is_current = !row.workspace.is_outdated && report.pull.status != PullRequestStatus::Closed;
    match apply.map_or(Outcome::Missing, outcome) {
        Outcome::Missing | Outcome::Failed if is_current && plan_outcome(row) == Outcome::Unchanged => {
            Outcome::Unchanged
        }
        Outcome::Missing if plan_outcome(row) == Outcome::Removed => Outcome::Removed,
        other => other,
    }
}

/// An unchecked head stays pending after the pull request has ended, because a new one would inherit its status.
fn on_head(report: &Report, outcomes: &[Outcome], done: &str) -> (StatusState, String) {
    let is_incomplete = report.is_unplanned
        || outcomes.contains(&Outcome::Unfinished)
        || outcomes.contains(&Outcome::Undecided)
        || outcomes.contains(&Outcome::Unconfirmed)
        || outcomes.contains(&Outcome::Missing);
    let counts = describe(outcomes, done, &format!("not {done}"));
    let state = final_state(outcomes);
    match report.pull.status {
        PullRequestStatus::Open if is_incomplete => (StatusState::Pending, counts),
        PullRequestStatus::Merged if is_incomplete && state == StatusState::Success => {
            (StatusState::Pending, format!("Merged before every workspace was {done}"))
        }
        PullRequestStatus::Closed if is_incomplete && state == StatusState::Success => {
            (StatusState::Pending, format!("Closed before every workspace was {done}"))
        }
        _ => (state, counts),
    }
}

fn on_merge_commit(report: &Report) -> (StatusState, String) {
    if !report.is_landed {
        return (StatusState::Pending, "Waiting for the runs to start".to_owned());
    }
    if report.awaits_revert() {
        return (StatusState::Pending, STILL_DEPLOYED.to_owned());
    }
    let applied = |row: &ReportRow| match &row.apply {
        Some(run) if row.is_not_applied() && run.status == RunStatus::Applied => Outcome::TakenBack,
        _ if row.is_not_applied() => Outcome::NotApplied,
        _ if row.is_uncertain() => Outcome::Uncertain,
        Some(run) => outcome(run),
        None if row.needs_choice => Outcome::Undecided,
        None if row.workspace.is_removed => Outcome::Removed,
        None if row.has_only_failed_plan() => Outcome::Failed,
        None => Outcome::Unchanged,
    };
    let following = report.follow_ups.iter().filter_map(|one| match &one.progress {
        FollowUpProgress::Expected => None,
        FollowUpProgress::Queued => Some(Outcome::Unfinished),
        FollowUpProgress::Started(run) => Some(outcome(run)),
    });
    let outcomes = Vec::from_iter(report.rows.iter().map(applied).chain(following));
    let is_refused =
        report.unplanned.iter().any(|one| one.rule_obstacle.is_some() && one.ignored_by.is_none());
    if is_refused {
        return (
            StatusState::Failure,
            "A change to a stack was not applied; the pull request says why".to_owned(),
        );
    }
    if outcomes.is_empty() && report.unchecked() > 0 {
        return (
            StatusState::Success,
            "Nothing was applied: no workspace that runs from Git has the changed code".to_owned(),
        );
    }
    let state = if outcomes.contains(&Outcome::Unfinished) || outcomes.contains(&Outcome::Undecided) {
        StatusState::Pending
    } else if outcomes.contains(&Outcome::Missing) || outcomes.contains(&Outcome::NotApplied) {
        // A row follows the run that replaces its own, so no run has taken over this change.
        StatusState::Failure
    } else {
        final_state(&outcomes)
    };
    let mut description = describe(&outcomes, "succeeded", "superseded");
    let is_only_planned = |row: &ReportRow| {
        row.apply
            .as_ref()
            .is_some_and(|run| run.status == RunStatus::Planned && run.has_changes != Some(false))
    };
    if report.unchecked() > 0 || report.rows.iter().any(is_only_planned) {
        description =
            format!("Not applied where a workspace is plan-only or does not run from Git. {description}");
    }
    (state, description.chars().take(DESCRIPTION_CHARS_MAX).collect())
}

fn final_state(outcomes: &[Outcome]) -> StatusState {
    if outcomes.contains(&Outcome::Failed) { StatusState::Failure } else { StatusState::Success }
}

fn describe(outcomes: &[Outcome], done: &str, missing: &str) -> String {
    let labels = [
        (Outcome::Failed, "failed or cancelled"),
        (Outcome::Unfinished, "unfinished"),
        (Outcome::Missing, missing),
        (Outcome::NotApplied, "not applied"),
        (Outcome::TakenBack, "altered or reverted by a later change"),
        (Outcome::Uncertain, "possibly altered by a later change"),
        (Outcome::Undecided, "to destroy or keep"),
        (Outcome::Unconfirmed, "awaiting confirmation"),
        (Outcome::Deferred, "deferred"),
        (Outcome::Done, done),
        (Outcome::Moved, "moved"),
        (Outcome::Removed, "removed"),
        (Outcome::Unchanged, "unchanged"),
    ];
    let parts: Vec<String> = labels
        .into_iter()
        .filter_map(|(wanted, label)| {
            let count = outcomes.iter().filter(|outcome| **outcome == wanted).count();
            (count > 0).then(|| format!("{count} {label}"))
        })
        .collect();
    if parts.is_empty() {
        "No workspace is affected".to_owned()
    } else {
        format!("Workspaces: {}", parts.join(", "))
    }
}
