//! The end of the comment: the next step, with its command in a code block.

use super::{Step, decide};
use crate::delivery::pull_requests::auto_merge::{self, Obstacle};
use crate::delivery::pull_requests::comment::entries::{Entry, Stage};
use crate::delivery::pull_requests::comment::markdown::{code, command_block, prose};
use crate::delivery::pull_requests::comment::{MESSAGE_CHARS_MAX, groups, proposals};
use crate::delivery::pull_requests::model::{Detail, ProposalKind, PullRequestRunRole as Role, Report};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::decision::Objection;
use crate::formats::actions::{Action, Subject};
use crate::formats::forges::PullRequestStatus;
use crate::formats::notices::{MERGE_CONFLICT, PREVENT_DESTROY, UNADOPTED_STATE};

const ITEM_CHARS_MAX: usize = 200;
const NAMES_MAX: usize = 5;

/// A review counts only if the comment `is_whole`.
pub(in crate::delivery::pull_requests::comment) fn render(
    report: &Report,
    entries: &[Entry<'_>],
    is_whole: bool,
) -> String {
    let (pull, is_open) = (&report.pull, report.pull.status == PullRequestStatus::Open);
    let plan = command("plan", if pull.is_fork { &pull.head_sha } else { "" });
    let step = decide(report, entries);
    let may_expect_merge = is_open && matches!(step, Step::Merge | Step::Approve(_) | Step::AddWorkspaces);
    let text = match step {
        Step::AddApprovers(entry, plans) => format!(
            "Too few users can approve {}. Once an admin has added approvers or changed the rule, comment{}",
            entry.name(code),
            command("approve", plans)
        ),
        Step::Decide(_, plans) if !report.forge_obstacles.is_empty() => apply(report, plans),
        Step::Decide(entry, plans) => decision(report, entries, entry, plans),
        Step::Resolve(entry, obstacle) => resolution(entry, obstacle),
        Step::Recover(entry) => recovery(report, entry, &plan),
        Step::Approve(plans) if is_whole && report.automation.reviews_since.is_some() => {
            format!("Approve these plans with a review, or comment{}", command("approve", plans))
        }
        Step::Approve(plans) => format!("To approve these plans, comment{}", command("approve", plans)),
        Step::Apply(plans) => apply(report, plans),
        Step::Plan if pull.is_fork => {
            format!("If forks are allowed, a user who may plan can review this commit and comment{plan}")
        }
        Step::Plan => format!("To start planning, comment{plan}"),
        Step::AddWorkspaces if is_open => unplanned(report, &plan),
        Step::AddWorkspaces => "Resolve what is listed as not planned, then start a run.".to_owned(),
        Step::Unlock => {
            format!(
                "To plan the revert of the change that is still deployed, comment{}",
                command("unlock", "")
            )
        }
        Step::Choose(removed) if report.rows.iter().any(|row| row.proposes(ProposalKind::Added)) => format!(
            "{}**The new stack does not take over these resources.** A move keeps the code and the backend key unchanged.",
            choice(report, &removed)
        ),
        Step::Choose(removed) => choice(report, &removed),
        Step::EndPreview(entry) => {
            format!(
                "To destroy {}, delete its code. To replace its destroy preview, comment{plan}",
                entry.name(code)
            )
        }
        Step::StartRun(entry) => start_run(entry),
        Step::Compare(entry) => format!(
            "Check that {} still has this change to {}. If it does, the change is applied.",
            code(&pull.base_branch, ITEM_CHARS_MAX),
            entry.name(code)
        ),
        Step::AwaitPullRequest(number) => {
            format!("Wait until {} is merged or closed.", report.reference(number))
        }
        Step::AwaitNewPlans => "Wait for the new plans, which start automatically.".to_owned(),
        Step::AwaitRuns => "Wait for the runs to finish. This comment updates automatically.".to_owned(),
        Step::AwaitApplies => {
            "No action is needed. The approved changes are applied automatically when their wait ends."
                .to_owned()
        }
        Step::AwaitMerge => automatic_merge(report),
        Step::Merge
            if report.rows.iter().any(|row| row.held_apply.is_some_and(|one| one.is_replaced_by_merge)) =>
        {
            "Merge to replace the approved run that is still to be applied.".to_owned()
        }
        Step::Merge if report.code.is_some() => "Merge to apply the approved plans.".to_owned(),
        Step::Merge => "Merge when ready.".to_owned(),
        Step::Reopen => "Reopen the pull request to plan it again.".to_owned(),
        Step::Nothing => "Nothing left to do.".to_owned(),
    };
    let obstacle = merge_obstacle(report, entries).filter(|_| may_expect_merge).unwrap_or_default();
    format!("**Next:** {}\n", (text + &obstacle).trim_end())
}

fn unplanned(report: &Report, plan: &str) -> String {
    if let Some(file) = report.invalid_file() {
        format!("Fix `{file}`, and push.")
    } else if let Some(skipped) = report.unplanned.iter().find(|one| one.is_skipped()) {
        format!(
            "If the repository has an `atlantis.yaml`, add {} to its projects, and push.",
            code(&skipped.directory, ITEM_CHARS_MAX)
        )
    } else {
        format!("Resolve what is listed as not planned, then comment{plan}")
    }
}

/// The step after a run that did not succeed, or whose plan cannot be applied.
fn recovery(report: &Report, entry: &Entry<'_>, plan: &str) -> String {
    let (row, name, retry) = (entry.row, entry.name(code), command("retry", ""));
    let is_open = report.pull.status == PullRequestStatus::Open && entry.role().is_none();
    // A retry would be blocked again. Only a comment on an open pull request repeats one of its own runs.
    let is_blocked = row.notices.notices.iter().any(|notice| notice.action == Some(Action::AllowDestroy));
    let allowance = (row.current().filter(|_| is_blocked && !entry.is_anonymous))
        .map(|run| {
            Subject::workspace(entry.argument()).in_run(run.id, run.pull_request_id.map(|_| run.workspace_id))
        })
        .filter(|subject| !Action::AllowDestroy.is_comment(subject) || (is_open && !report.pull.is_fork));
    let step = match &row.obstacle {
        Some(obstacle) if entry.stage == Stage::AwaitingApproval => {
            format!("{} For a new plan, comment{retry}", refusal(entry, obstacle))
        }
        _ if is_open && row.has_notice(MERGE_CONFLICT) => {
            return format!(
                "Resolve the conflict with {}, and push.",
                code(&report.pull.base_branch, ITEM_CHARS_MAX)
            );
        }
        _ if is_protected(entry) => return protection(report, entry),
        _ if entry.stage == Stage::AwaitingConfirmation => "If the code has an error, push a fix.".to_owned(),
        _ if row.is_backend_refused()
            && is_open
            && row.proposes(ProposalKind::Added)
            && row.has_notice(UNADOPTED_STATE) =>
        {
            format!(
                "Plumbline would store the state of {name}, but its code declares another. Remove that from the code if the stack \
             is new, or ask an admin for a directory rule with `--keep-backend`."
            )
        }
        _ if row.is_backend_refused() => format!(
            "The backend of {name} is not accepted, as its run explains. {} an admin has accepted it, comment{}",
            if row.workspace.is_removed { "Once" } else { "Correct it in the code. Or, once" },
            if is_open { plan } else { &retry }
        ),
        _ if let Some(subject) = &allowance => {
            let is_comment = Action::AllowDestroy.is_comment(subject);
            let (first, how) = if is_comment { ("Push a fix", "comment") } else { ("Merge a fix", "run") };
            let allow = command_block(&Action::AllowDestroy.command(subject));
            format!("{first}, or if the deletions of {name} are intended, {how}{allow}")
        }
        _ if is_open && report.pull.is_fork => format!("Push a fix, or comment{plan}"),
        // It runs the code from before the removal, which no push changes.
        _ if row.workspace.is_removed => {
            let run = if row.apply.is_some() { "destroy" } else { "destroy plan" };
            format!("The {run} of {name} did not succeed. Resolve the cause, then comment{retry}")
        }
        _ if is_open && row.current().is_some_and(|run| !run.options.replace.is_empty()) => {
            format!(
                "Plan again, and add `--replace ADDRESS` if you still need it{}",
                command("plan", &entry.selector())
            )
        }
        _ if is_open => format!("Push a fix, or comment{retry}"),
        _ if entry.stage == Stage::Rejected
            && entry.role().is_none()
            && report.is_landed
            && row.later.is_none() =>
        {
            format!(
                "The run of {name} was rejected, but the branch still has its change. Merge a fix or a revert, or comment{retry}"
            )
        }
        _ if entry.stage == Stage::Superseded => format!(
            "The run of {name} was superseded before its apply began. Unless a later run applies its change, comment{retry}"
        ),
        _ => format!("The run of {name} did not succeed. Merge a fix, or comment{retry}"),
    };
    if row.proposes(ProposalKind::Removed) {
        format!("{step}To keep its resources instead, comment{}", command("keep", &entry.selector()))
    } else if row.may_lack_credentials() {
        format!(
            "To give {name} the credentials of another workspace, an admin reviews its code and comments{}{step}",
            command_block(&proposals::confirmation(entry))
        )
    } else {
        step
    }
}

fn is_protected(entry: &Entry<'_>) -> bool {
    entry.row.proposes(ProposalKind::Removed) && entry.row.has_notice(PREVENT_DESTROY)
}

/// A destroy runs the code from before the removal, so no retry succeeds while that code has `prevent_destroy`.
fn protection(report: &Report, entry: &Entry<'_>) -> String {
    let is_on_branch = entry.row.proposal.iter().all(|one| one.stack.is_none());
    let lift = if report.pull.status == PullRequestStatus::Open && is_on_branch {
        format!(
            "remove it on {} first, then rebase this pull request",
            code(&report.pull.base_branch, ITEM_CHARS_MAX)
        )
    } else {
        "push the code without it to a branch, and start a destroy run of that branch".to_owned()
    };
    format!(
        "`prevent_destroy` protects resources of {}. To destroy them, {lift}. To keep them, comment{}",
        entry.name(code),
        command("keep", &entry.selector())
    )
}

fn start_run(entry: &Entry<'_>) -> String {
    let name = entry.name(code);
    if entry.row.has_only_failed_plan() {
        format!("The plan of {name} failed, and the merge started no run there. Merge a fix.")
    } else if entry.stage == Stage::NotApplied {
        format!("The merge started no run in {name}. Start a run if the change is still needed.")
    } else {
        format!(
            "The change is not applied in {name}, which no longer follows this branch. Start a run if it is still needed."
        )
    }
}

fn choice(report: &Report, removed: &[&Entry<'_>]) -> String {
    if let Some(entry) = removed.iter().find(|entry| is_protected(entry)) {
        return protection(report, entry);
    }
    let (plan_only, others): (Vec<&Entry<'_>>, Vec<_>) =
        removed.iter().partition(|entry| entry.row.workspace.apply_mode == ApplyMode::PlanOnly);
    let selected = if others.is_empty() { &plan_only } else { &others };
    let selection = Vec::from_iter(selected.iter().take(NAMES_MAX).map(|entry| entry.selector())).join(" ");
    let [destroy, keep] = ["destroy", "keep"].map(|verb| command(verb, &selection));
    if others.is_empty() {
        return format!("A plan-only workspace destroys nothing. To keep the resources, comment{keep}");
    }
    format!(
        "To destroy the resources once that plan is approved, comment{destroy}To keep them, comment{keep}"
    )
}

fn decision(report: &Report, entries: &[Entry<'_>], entry: &Entry<'_>, plans: &str) -> String {
    let named = Vec::from_iter(entries.iter().filter(|one| one.row.code.as_deref() == Some(plans)));
    let names = groups::join(named.iter().map(|one| one.name(code)), NAMES_MAX);
    let instead = match (entry.role(), report.pull.status) {
        (Some(Role::Revert), PullRequestStatus::Closed) => {
            "reopen the pull request to keep the change".to_owned()
        }
        (Some(Role::Revert), PullRequestStatus::Open) if report.leftovers.is_empty() => {
            "merge to keep the change".to_owned()
        }
        _ => format!("comment {}", code(&format!("plumb reject {plans}"), ITEM_CHARS_MAX)),
    };
    format!("Review {names}. To apply, comment{}Otherwise, {instead}.", command("approve", plans))
}

/// Unlocking a workspace queues no report, so the step includes what follows.
fn resolution(entry: &Entry<'_>, obstacle: &Objection) -> String {
    let (refusal, remedy) = (refusal(entry, obstacle), obstacle.advice().unwrap_or_default());
    match (obstacle, &entry.row.code) {
        (_, None) => format!("{refusal} {remedy}"),
        (Objection::Locked(_) | Objection::Blocked(_) | Objection::ShortLogin(_), Some(plans)) => {
            format!("{refusal} {remedy} Once that is resolved, comment{}", command("approve", plans))
        }
        (_, Some(plans)) => {
            format!(
                "{refusal} Comment{}",
                command("reject", &format!("{plans} -w {}", entry.row.workspace.workspace_id))
            )
        }
    }
}

fn refusal(entry: &Entry<'_>, obstacle: &Objection) -> String {
    // An objection can name another workspace.
    let why =
        if entry.detail == Detail::Counts { obstacle.code().replace('_', " ") } else { obstacle.to_string() };
    format!("The run of {} cannot continue: {}.", entry.name(code), prose(&why, MESSAGE_CHARS_MAX))
}

fn apply(report: &Report, plans: &str) -> String {
    let draft = report.pull.is_draft.then_some("it is a draft");
    let obstacles =
        Vec::from_iter(draft.into_iter().chain(report.forge_obstacles.iter().map(String::as_str)));
    let apply = command("apply", plans);
    if obstacles.is_empty() {
        return format!("To apply before merging, comment{apply}");
    }
    format!(
        "This pull request cannot be applied yet: {}. Once that is resolved, comment{apply}",
        prose(&obstacles.join("; "), MESSAGE_CHARS_MAX)
    )
}

fn automatic_merge(report: &Report) -> String {
    match &report.automation.merge_refusal {
        Some(why) => format!(
            "The automatic merge has not happened yet: {}. Plumbline checks again.",
            prose(why, MESSAGE_CHARS_MAX)
        ),
        None => "Everything is applied, so Plumbline merges this pull request.".to_owned(),
    }
}

/// Why there is no automatic merge, with a leading space. A reader expects one only after an apply.
fn merge_obstacle(report: &Report, entries: &[Entry<'_>]) -> Option<String> {
    let is_applied = |entry: &Entry<'_>| entry.stage == Stage::Applied || entry.row.workspace.is_held;
    if !(report.automation.merges && entries.iter().any(is_applied)) {
        return None;
    }
    let why = match auto_merge::obstacle(report)? {
        Obstacle::Draft => "it is a draft".to_owned(),
        Obstacle::Fork => "it is from a fork".to_owned(),
        Obstacle::UnplannedDirectories => "a changed directory is not planned".to_owned(),
        Obstacle::Leftovers => "a change that it no longer contains is still deployed".to_owned(),
        Obstacle::NothingApplied => "nothing is applied from its current commit".to_owned(),
        Obstacle::Workspace(row) => {
            let name = entries.iter().find(|entry| std::ptr::eq(entry.row, row))?.name(code);
            match row.held_by {
                Some(number) => format!("{} holds {name}", report.reference(number)),
                None if row.workspace.is_outdated => format!("the plan of {name} is outdated"),
                None if row.workspace.apply_mode == ApplyMode::BeforeMerge => {
                    format!("{name} is not applied")
                }
                None => format!("{name} is not applied before merging"),
            }
        }
    };
    Some(format!(" Plumbline does not merge this pull request automatically, because {why}."))
}

fn command(verb: &str, argument: &str) -> String {
    command_block(format!("plumb {verb} {argument}").trim_end())
}
