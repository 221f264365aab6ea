//! Chooses the one thing that a reader should do now. The rows say what the commands would accept.

mod wording;

pub(super) use wording::render;

use super::entries::{Entry, Stage};
use super::{dependents, notes};
use crate::delivery::pull_requests::auto_merge;
use crate::delivery::pull_requests::model::{PullRequestRunRole as Role, Report};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::decision::Objection;
use crate::formats::forges::PullRequestStatus;

/// Every `&str` is a plan code.
pub(super) enum Step<'a> {
    /// Approve or reject a run that awaits approval.
    Decide(&'a Entry<'a>, &'a str),
    /// The run can neither start nor be approved, and no command repeats it.
    Resolve(&'a Entry<'a>, &'a Objection),
    /// The run did not succeed, or its plan cannot be applied. The step depends on the reason.
    Recover(&'a Entry<'a>),
    Approve(&'a str),
    Apply(&'a str),
    Plan,
    AddWorkspaces,
    Unlock,
    /// Destroy or keep the resources of removed stacks.
    Choose(Vec<&'a Entry<'a>>),
    /// The plan is only the preview of a destroy.
    EndPreview(&'a Entry<'a>),
    /// The merge is not applied, and the workspace no longer follows the branch.
    StartRun(&'a Entry<'a>),
    /// The branch is applied, but a later commit may have altered the merged change.
    Compare(&'a Entry<'a>),
    /// Too few users can meet an approval rule of these plans.
    AddApprovers(&'a Entry<'a>, &'a str),
    AwaitPullRequest(i64),
    AwaitNewPlans,
    AwaitRuns,
    /// Every unfinished run is approved, and waits for a time window, a freeze or a pause.
    AwaitApplies,
    AwaitMerge,
    Merge,
    Reopen,
    Nothing,
}

pub(super) fn decide<'a>(report: &'a Report, entries: &'a [Entry<'a>]) -> Step<'a> {
    let step = of_pull_request(report, entries);
    let (Step::Decide(_, plans) | Step::Approve(plans)) = step else { return step };
    let is_unmeetable = |entry: &&Entry<'_>| {
        entry.row.code.as_deref() == Some(plans)
            && notes::missing_approvals(entry).iter().any(|rule| !rule.can_be_met)
    };
    entries.iter().find(is_unmeetable).map_or(step, |entry| Step::AddApprovers(entry, plans))
}

fn of_pull_request<'a>(report: &'a Report, entries: &'a [Entry<'a>]) -> Step<'a> {
    let (own, related) = entries.split_at(report.rows.len());
    // The codes change with each approval that is carried over.
    if entries.iter().any(|entry| entry.row.is_carrying_over && entry.stage == Stage::Planning) {
        return Step::AwaitRuns;
    }
    let blocking = related.iter().filter(|entry| entry.row.listed.as_ref().is_some_and(|one| one.is_awaited));
    if let Some(step) = of_runs(blocking) {
        return step;
    }
    match report.pull.status {
        PullRequestStatus::Open if auto_merge::is_due(report) => Step::AwaitMerge,
        PullRequestStatus::Open => of_open(report, own, related)
            .or_else(|| {
                of_runs(
                    related
                        .iter()
                        .filter(|entry| entry.stage != Stage::Rejected || entry.role() == Some(Role::Revert)),
                )
            })
            .unwrap_or(Step::Merge),
        PullRequestStatus::Merged if !report.is_landed => Step::AwaitRuns,
        PullRequestStatus::Merged => of_runs(entries.iter())
            .or_else(|| of_removals(own))
            .or_else(|| of_progress(entries))
            .unwrap_or_else(|| of_remains(report, own)),
        PullRequestStatus::Closed => {
            of_runs(entries.iter().filter(|entry| entry.role().is_some() || entry.row.proposal.is_some()))
                .or_else(|| of_removals(own))
                .or_else(|| of_progress(entries))
                .unwrap_or(Step::Reopen)
        }
    }
}

/// The step of the first apply run that needs a user. Obstacles precede approvals, whose code would cover them.
fn of_runs<'a>(entries: impl Iterator<Item = &'a Entry<'a>>) -> Option<Step<'a>> {
    let steps = entries.filter_map(|entry| {
        let row = entry.row;
        match (entry.stage, &row.obstacle, &row.code) {
            (Stage::AwaitingApproval, Some(_), _) if row.is_retryable => Some((0, Step::Recover(entry))),
            (Stage::AwaitingApproval, Some(obstacle), _) => Some((1, Step::Resolve(entry, obstacle))),
            (Stage::Waiting, Some(obstacle), _) => Some((4, Step::Resolve(entry, obstacle))),
            (Stage::AwaitingApproval, None, Some(code)) => Some((2, Step::Decide(entry, code))),
            (Stage::AwaitingApproval, None, None) => {
                Some((4, Step::AwaitPullRequest(row.listed.as_ref()?.owner?)))
            }
            _ => (row.apply.is_some() && row.is_retryable).then_some((3, Step::Recover(entry))),
        }
    });
    steps.min_by_key(|(rank, _)| *rank).map(|(_, step)| step)
}

/// A user chooses once the destroy plans are shown.
fn of_removals<'a>(own: &'a [Entry<'a>]) -> Option<Step<'a>> {
    let undecided = Vec::from_iter(own.iter().filter(|entry| entry.row.needs_choice));
    if undecided.iter().any(|entry| entry.stage.is_in_progress()) {
        return Some(Step::AwaitRuns);
    }
    (!undecided.is_empty()).then_some(Step::Choose(undecided))
}

fn of_progress<'a>(entries: &[Entry<'_>]) -> Option<Step<'a>> {
    let unfinished = entries.iter().filter(|entry| entry.stage.is_in_progress());
    let step = if unfinished.clone().all(Entry::is_postponed) { Step::AwaitApplies } else { Step::AwaitRuns };
    Some(unfinished.map(|entry| entry.row.held_by).max()?.map_or(step, Step::AwaitPullRequest))
}

fn of_open<'a>(report: &'a Report, own: &'a [Entry<'a>], related: &'a [Entry<'a>]) -> Option<Step<'a>> {
    let manual = || own.iter().filter(|entry| !entry.row.is_replanned);
    let failed = manual().find(|entry| entry.stage.is_unsuccessful() || entry.row.is_backend_refused());
    if let Some(entry) = failed.or_else(|| manual().find(|entry| entry.stage == Stage::AwaitingConfirmation))
    {
        return Some(Step::Recover(entry));
    } else if let Some(entry) = own.iter().find(|entry| entry.row.is_preview && !entry.stage.is_in_progress())
    {
        return Some(Step::EndPreview(entry));
    } else if report.unchecked() > 0 {
        return Some(Step::AddWorkspaces);
    } else if own.iter().any(|entry| entry.stage == Stage::NotPlanned) {
        return Some(Step::Plan);
    } else if let Some(number) = own.iter().find_map(|entry| entry.row.held_by) {
        return Some(Step::AwaitPullRequest(number));
    } else if own.iter().any(|entry| entry.row.is_replanned) {
        return Some(Step::AwaitNewPlans);
    }
    if own.iter().any(Entry::is_applying_earlier_commit) {
        return Some(Step::AwaitRuns);
    }
    let is_void = |entry: &Entry<'_>| {
        entry.is_outdated
            || entry.stage == Stage::Superseded
            || (entry.stage == Stage::Planned && entry.row.obstacle.is_some())
    };
    if own.iter().any(is_void) {
        return Some(Step::Plan);
    }
    let is_left_over = report.leftovers.iter().any(|one| one.revert.is_none());
    // The apply of a new plan takes the place of its workspace's revert.
    let is_planned =
        |id| own.iter().any(|one| one.row.workspace.workspace_id == id && one.stage == Stage::Planned);
    let reverts = related.iter().filter(|entry| {
        (entry.role(), entry.stage) == (Some(Role::Revert), Stage::AwaitingApproval)
            && !is_planned(entry.row.workspace.workspace_id)
    });
    (of_runs(own.iter()).or_else(|| of_progress(own)))
        .or_else(|| of_runs(reverts))
        .or_else(|| of_removals(own))
        .or(is_left_over.then_some(Step::Unlock))
        .or_else(|| of_plans(report, own))
}

fn of_plans<'a>(report: &'a Report, own: &[Entry<'_>]) -> Option<Step<'a>> {
    let code = report.code.as_deref()?;
    let rows = || {
        own.iter()
            .filter(|entry| entry.stage == Stage::Planned && entry.row.code.is_some())
            .map(|entry| entry.row)
    };
    let applies_first = |mode| mode == ApplyMode::BeforeMerge && !report.pull.is_fork;
    // `plumb apply` is an approval too.
    let needs_approval = rows().any(|row| {
        !row.missing_approvals.is_empty()
            || (row.attribution.approvers.is_empty() && !applies_first(row.workspace.apply_mode))
    });
    if needs_approval {
        Some(Step::Approve(code))
    } else {
        rows().any(|row| applies_first(row.workspace.apply_mode)).then_some(Step::Apply(code))
    }
}

/// What a merge leaves to do when no listed run is in progress or needs a user.
fn of_remains<'a>(report: &Report, own: &'a [Entry<'a>]) -> Step<'a> {
    let is_unapplied = |entry: &&Entry<'_>| {
        let last = entry.row.later.as_ref().map_or(entry.stage, |(run, _)| Stage::of(run));
        last.is_unsuccessful() || matches!(last, Stage::Superseded | Stage::NotApplied)
    };
    if report.follow_ups.iter().filter_map(dependents::stage).any(Stage::is_in_progress) {
        Step::AwaitRuns
    } else if report.unchecked() > 0 {
        Step::AddWorkspaces
    } else if let Some(entry) = own.iter().find(is_unapplied) {
        Step::StartRun(entry)
    } else {
        own.iter().find(|entry| entry.stage == Stage::Uncertain).map_or(Step::Nothing, Step::Compare)
    }
}
