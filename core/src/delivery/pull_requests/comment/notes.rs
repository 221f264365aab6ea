//! Explains why a workspace failed, waits or needs approval, as far as the comment's readers may know.

use super::entries::{Entry, Stage};
use super::groups::join;
use super::markdown::{code, counted, prose};
use crate::delivery::pull_requests::model::{Detail, Leftover, Report, Revert, UnmetRule};
use crate::delivery::pull_requests::omissions::Omission;
use crate::delivery::runs::{CarryOver, EndReason, Run};
use crate::formats::links;
use crate::formats::notices::{MERGE_CONFLICT, Notice};
use crate::formats::text::short_id;

const REASON_CHARS_MAX: usize = 300;
const ITEM_CHARS_MAX: usize = 120;
const DIFFERENCES_MAX: usize = 10;
/// The parts of an effect that another change of the workspace alters, even if the planned changes stay the same.
const SURROUNDINGS: [&str; 3] = ["state", "configuration", "files"];
const EARLIER_MAX: usize = 10;
const RULES_MAX: usize = 5;
const LEFTOVERS_MAX: usize = 10;
const HELD_LEFTOVER: &str =
    "was applied from this pull request, and the change is still deployed and holds the workspace";

pub(super) fn of_entry(report: &Report, entry: &Entry<'_>) -> Vec<String> {
    // The target branch cannot revert a stack that it never had.
    let revert =
        entry.row.revert.filter(|_| entry.row.proposal.as_ref().is_none_or(|one| one.stack.is_none()));
    let mut notes = Vec::from_iter(revert.map(|revert| reverted(&report.public_url, revert)));
    notes.extend(entry.run.into_iter().flat_map(|run| of_run(report, entry, run)));
    notes.extend(of_other_runs(report, entry));
    let plans = entry.row.code.as_ref().filter(|_| entry.role().is_some());
    notes.extend(plans.map(|plans| format!("has its own code: {}", code(plans, ITEM_CHARS_MAX))));
    notes
}

/// Also for an empty plan, which may be the revert of that apply's change.
pub(super) fn held_apply(report: &Report, entry: &Entry<'_>) -> Option<String> {
    let held = entry.row.held_apply?;
    let of = held.number.map(|number| format!(" of {}", report.reference(number))).unwrap_or_default();
    Some(format!(
        "has an [approved run]({}){of} that is **still to be applied**. This plan does not reflect that apply{}",
        links::run(&report.public_url, held.run_id),
        if held.is_replaced_by_merge { ", and merging before it begins replaces it." } else { "." }
    ))
}

/// Links the runs before and after the one in the table.
fn of_other_runs(report: &Report, entry: &Entry<'_>) -> Vec<String> {
    let row = entry.row;
    let link =
        |run: &Run| format!("[{}]({})", Stage::of(run).label(), links::run(&report.public_url, run.id));
    let mut earlier = Vec::from_iter(row.earlier.iter().chain(&row.record));
    earlier.retain(|run| entry.run.is_none_or(|current| current.id != run.id));
    earlier.sort_by_key(|run| std::cmp::Reverse(run.id));
    earlier.dedup_by_key(|run| run.id);
    let mut notes = Vec::new();
    // A run that is about to plan replaces the record in a moment.
    let is_passing = entry.stage.is_in_progress() && row.earlier.is_empty();
    if !earlier.is_empty() && !is_passing {
        notes.push(format!("has earlier runs: {}", join(earlier.into_iter().map(link), EARLIER_MAX)));
    }
    if let Some((run, number)) = &row.later {
        let by = number.map_or_else(|| "a later commit".to_owned(), |number| report.reference(number));
        let is_settled = row.is_not_applied();
        notes.push(match (&row.omission, Stage::of(run)) {
            (Omission::All, _) if row.workspace.apply_run_id == Some(run.id) => {
                let outcome = if is_settled { "was not applied" } else { "**will not be applied**" };
                format!("{outcome}, because {by} altered or reverted the change: {}", link(run))
            }
            (Omission::Part { addresses, count }, _) => {
                let outcome = if is_settled { "was" } else { "**will be**" };
                let mut named = join(addresses.iter().map(|address| code(address, ITEM_CHARS_MAX)), addresses.len());
                if entry.detail == Detail::Counts {
                    named = counted(*count, "change");
                } else if *count > addresses.len() {
                    named += &format!(" and {} more", count - addresses.len());
                }
                format!("{outcome} applied only in part, because {by} altered or reverted {named}: {}", link(run))
            }
            (Omission::Unknown, _) => format!(
                "shares the run of {by}: {}. That run **may not include this change**: the plans have expired, or hide values that may differ",
                link(run)
            ),
            _ if row.workspace.apply_run_id == Some(run.id) => {
                format!("shares the run of {by}: {}", link(run))
            }
            (_, Stage::Applied) => format!("was {} again by {by}", link(run)),
            _ => format!("has a later run for {by}: {}", link(run)),
        });
    }
    if row.changes.is_empty() && row.changes_left_out > 0 {
        notes.push("has changes that have expired or are only shown in its run".to_owned());
    }
    notes
}

/// The list of workspaces that have no row, but whose change is still deployed.
pub(super) fn leftovers(report: &Report) -> String {
    let item = |one: &Leftover| {
        let note = one
            .revert
            .map_or_else(|| HELD_LEFTOVER.to_owned(), |revert| reverted(&report.public_url, revert));
        format!("- {} {note}\n", code(&one.name, ITEM_CHARS_MAX))
    };
    let list = String::from_iter(report.leftovers.iter().take(LEFTOVERS_MAX).map(item));
    if list.is_empty() { list } else { format!("**No longer in this pull request:**\n\n{list}\n") }
}

fn reverted(public_url: &str, revert: Revert) -> String {
    let link = |run| links::run(public_url, run);
    let rest = match revert {
        Revert::Outstanding(Some(run)) => {
            format!("the change is still deployed: see the [revert run]({})", link(run))
        }
        Revert::Outstanding(None) => {
            "the change is still deployed: apply the target branch to revert it".to_owned()
        }
        Revert::Done(run) => format!("a [later run]({}) has reverted it", link(run)),
    };
    format!("was applied from this pull request, and {rest}")
}

fn of_run(report: &Report, entry: &Entry<'_>, run: &Run) -> Vec<String> {
    let (detail, mut notes) = (entry.detail, Vec::new());
    let notices = &entry.row.notices.notices;
    let is_cause =
        |notice: &Notice| notice.is_error() && (notice.file.is_some() || notice.code == MERGE_CONFLICT);
    // The list of notices has the cause.
    let is_explained = detail != Detail::Counts
        && run.status_reason == Some(EndReason::Error)
        && notices.iter().any(is_cause);
    if entry.stage.is_unsuccessful() && !is_explained {
        notes.extend(failure(detail, run));
    }
    for finding in entry.row.findings.iter().filter(|_| detail == Detail::Diffs).take(RULES_MAX) {
        let place = finding.resource.as_ref().map(|address| format!(" in {}", code(address, ITEM_CHARS_MAX)));
        let (rule, message) = (code(&finding.rule, ITEM_CHARS_MAX), code(&finding.message, REASON_CHARS_MAX));
        notes.push(format!("violates {rule}{}: {message}", place.unwrap_or_default()));
    }
    if let completed @ [_, ..] = entry.row.completed.as_slice() {
        let shown = match detail {
            Detail::Counts => counted(completed.len(), "resource"),
            _ => join(completed.iter().map(|address| code(address, ITEM_CHARS_MAX)), DIFFERENCES_MAX),
        };
        notes.push(format!("changed {shown} before it failed"));
    }
    if let Some(number) = entry.row.held_by.filter(|_| entry.stage == Stage::Planned && !entry.is_outdated) {
        notes.push(format!(
            "has a plan that would undo {}, which was applied but is not merged and holds the workspace",
            report.reference(number)
        ));
    }
    if entry.stage == Stage::Superseded && entry.row.has_outdated_base {
        notes.push(
            "was not applied: its inputs have changed on the target branch, and the apply would undo that"
                .into(),
        );
    } else if entry.stage == Stage::Superseded && run.approved_at.is_some() && detail != Detail::Counts {
        notes
            .extend(run.error.iter().map(|why| format!("was not applied: {}", prose(why, REASON_CHARS_MAX))));
    }
    if let Some(waiting) = run.waiting.as_ref().filter(|_| detail != Detail::Counts) {
        notes.push(format!("is waiting: {}", prose(&waiting.reason, REASON_CHARS_MAX)));
    }
    if entry.is_postponed() && entry.role().is_none() {
        notes.push("is approved. Until its apply begins, `plumb reject` withdraws the approval".to_owned());
    }
    if let Some((replaced, why)) = &entry.row.attribution.replaces
        && entry.stage == Stage::AwaitingApproval
    {
        let why = if detail == Detail::Counts {
            String::new()
        } else {
            format!(": {}", prose(why, REASON_CHARS_MAX))
        };
        notes.push(format!("replaces an [approved run]({}){why}", links::run(&report.public_url, *replaced)));
    }
    let has_votes = !entry.row.attribution.approvers.is_empty();
    if entry.stage == Stage::AwaitingApproval || (entry.stage == Stage::Planned && !has_votes) {
        // Votes that were kept but are too few are counted in the table.
        let lacks_votes = has_votes && !missing_approvals(entry).is_empty();
        let carry_over = run.carry_over.as_ref().filter(|one| !(lacks_votes && one.differences.is_empty()));
        notes.extend(carry_over.and_then(|carry_over| comparison(report, entry, carry_over)));
    }
    for UnmetRule { name: rule, explanation, .. } in missing_approvals(entry) {
        let Some(missing) = explanation else { continue };
        let rule = if detail == Detail::Counts {
            "an approval rule".to_owned()
        } else {
            format!("the approval rule {}", code(rule, ITEM_CHARS_MAX))
        };
        notes.push(format!("does not meet {rule}: {}", prose(missing, REASON_CHARS_MAX)));
    }
    if matches!(entry.stage, Stage::Planned | Stage::AwaitingApproval) {
        for why in entry.row.uncounted_approvals.iter().take(RULES_MAX) {
            notes.push(match detail {
                Detail::Counts => "has an approval that no longer counts".to_owned(),
                _ => format!("has an approval that no longer counts: {}", prose(why, REASON_CHARS_MAX)),
            });
        }
    }
    notes
}

/// The first unmet approval rules, while the plan can still be approved.
pub(super) fn missing_approvals<'a>(entry: &Entry<'a>) -> &'a [UnmetRule] {
    if matches!(entry.stage, Stage::Planned | Stage::AwaitingApproval) {
        &entry.row.missing_approvals[..RULES_MAX.min(entry.row.missing_approvals.len())]
    } else {
        &[]
    }
}

fn failure(detail: Detail, run: &Run) -> Option<String> {
    // Other errors may quote logs or values, which readers of the pull request may not be allowed to see.
    let error = run.error.as_deref().filter(|error| match detail {
        Detail::Counts => false,
        // A stored run may have the error of a conflict without its notice.
        Detail::Addresses => {
            run.status_reason == Some(EndReason::GateClosed)
                || error.contains("the pull request conflicts with")
        }
        Detail::Diffs => true,
    });
    if let Some(error) = error {
        let error =
            error.replace("plumb run findings RUN", &format!("plumb run findings {}", short_id(run.id.0)));
        return Some(format!("stopped: {}", code(error.trim(), REASON_CHARS_MAX)));
    }
    let reason = match run.status_reason? {
        // The status column already says so.
        EndReason::Cancelled | EndReason::Rejected | EndReason::Superseded | EndReason::NoChanges => {
            return None;
        }
        EndReason::Expired => "the plan expired before it was applied",
        EndReason::StalePlan => "the plan was outdated before its apply began; its run says why",
        EndReason::WorkspaceLocked => "the workspace was locked",
        EndReason::Lost => "the executor did not start or stopped responding",
        EndReason::Error => "an error occurred, which its run shows",
        EndReason::TimedOut => "the run exceeded its time limit",
        EndReason::UnitArchived => "the business unit was archived",
        EndReason::GateClosed => "a gate failed",
    };
    Some(format!("stopped: {reason}"))
}

fn comparison(report: &Report, entry: &Entry<'_>, carry_over: &CarryOver) -> Option<String> {
    let (detail, is_doubted) = (entry.detail, entry.row.notices.notices.iter().any(Notice::doubts_plan));
    if carry_over.is_approved {
        return None;
    }
    // A stored reason can name rules, policies and users.
    let reason = carry_over.reason.as_deref().map(|why| match detail {
        Detail::Counts if is_doubted => "the plan is in doubt",
        Detail::Counts => {
            "the approvals have expired, or the state, a gate, an approval rule or a lock prevents it"
        }
        Detail::Addresses | Detail::Diffs => why,
    });
    let reason = reason.map(|reason| prose(reason, REASON_CHARS_MAX));
    if carry_over.differences.is_empty() {
        return Some(format!(
            "did not keep its approval{}",
            reason.map(|why| format!(": {why}")).unwrap_or_default()
        ));
    }
    // Categories such as `state` are lower-case words. Anything else may be an address.
    let is_category =
        |text: &str| text.bytes().all(|byte| byte.is_ascii_lowercase() || b" _".contains(&byte));
    let visible = carry_over.differences.iter().filter(|text| detail != Detail::Counts || is_category(text));
    let describe = |text: &String| match text.as_str() {
        "files" => "its source files".to_owned(),
        "options" => "its directory, var files or plan options".to_owned(),
        text if is_category(text) => format!("its {}", prose(text, ITEM_CHARS_MAX)),
        text => code(text, ITEM_CHARS_MAX),
    };
    let mut shown = Vec::from_iter(visible.take(DIFFERENCES_MAX).map(describe));
    let hidden = carry_over.differences.len() - shown.len();
    if hidden > 0 {
        shown.push(counted(hidden, if shown.is_empty() { "item" } else { "more item" }));
    }
    let cause = match entry.row.attribution.between.as_slice() {
        [] => String::new(),
        numbers => format!(
            ", after the apply of {}",
            join(numbers.iter().map(|number| report.reference(*number)), DIFFERENCES_MAX)
        ),
    };
    let shown = shown.join(", ");
    Some(if carry_over.differences.iter().all(|part| SURROUNDINGS.contains(&part.as_str())) {
        format!("has the **same resource changes** as the approved plan, but differs in {shown}{cause}")
    } else {
        format!("differs from the approved plan in {shown}{cause}")
    })
}
