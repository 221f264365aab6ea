//! Decisions about pull requests.

use std::time::Duration;

use chrono::{DateTime, Utc};

use super::model::{PullRequest, PullRequestWorkspace};
use crate::delivery::repositories::tracked::Tracked;
use crate::delivery::repositories::{ApplyMode, Repository};
use crate::delivery::runs::{Run, RunStatus};
use crate::formats::digest::Sha256Digest;
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::RunId;
use crate::formats::notices::{Notices, UNACCEPTED_BACKEND, UNADOPTED_STATE};
use crate::targets::forges::ForgePullRequest;

/// Most workspaces that a pull request plans without being asked.
const AUTOMATIC_PLANS_MAX: usize = 50;
const CODE_CHARS: usize = 12;
/// The gap between reports grows by its own length after this many reports of mere progress.
const PROGRESS_REPORTS_PER_STEP: u32 = 3;
/// The longest gap, as a multiple of the shortest.
const GAP_FACTOR_MAX: u32 = 6;

/// Why a pull request is not planned automatically. A plan runs its code with credentials.
pub(super) fn notice(repository: &Repository, pull: &ForgePullRequest, affected: usize) -> Option<String> {
    let is_trusted = repository.trusted_bots.iter().any(|bot| bot.eq_ignore_ascii_case(&pull.author.login));
    Some(if pull.is_fork && !repository.allow_forks {
        "Plans for pull requests from forks are turned off for this repository.".into()
    } else if pull.is_fork {
        "This pull request is from a fork. A user who may plan must review the code and name its commit."
            .into()
    } else if pull.is_draft {
        "Drafts are not planned automatically.".into()
    } else if pull.author.is_bot && !is_trusted {
        "Pull requests from this bot are not planned automatically.".into()
    } else if affected > AUTOMATIC_PLANS_MAX {
        format!(
            "More than {AUTOMATIC_PLANS_MAX} workspaces are affected, so they are not planned automatically."
        )
    } else {
        return None;
    })
}

/// Why `plumb plan` may not run this head.
pub(super) fn plan_refusal(
    repository: &Repository,
    pull: &ForgePullRequest,
    named: Option<&str>,
) -> Option<String> {
    match named {
        _ if pull.is_fork && !repository.allow_forks => {
            Some("Plans for forks are turned off for this repository.".into())
        }
        Some(commit) if !commit.eq_ignore_ascii_case(&pull.head_sha) => {
            Some("That commit is not the head of this pull request. Review the new commits first.".into())
        }
        None if pull.is_fork => {
            Some("For a fork, name the commit that you reviewed: `plumb plan FULL_COMMIT_ID`".into())
        }
        _ => None,
    }
}

/// Whether the plans can be approved. With polling, one sync often sees an approval together with the merge that followed it.
pub(super) fn takes_votes(status: PullRequestStatus, is_landed: bool) -> bool {
    status != PullRequestStatus::Closed && !is_landed
}

/// The run of a workspace that `plumb approve` would vote for.
pub(super) fn approvable<'r>(
    workspace: &PullRequestWorkspace,
    runs: &'r [Run],
    takes_votes: bool,
) -> Option<&'r Run> {
    let find = |id| runs.iter().find(|run| Some(run.id) == id);
    match find(workspace.apply_run_id) {
        Some(apply) if apply.status == RunStatus::AwaitingApproval => Some(apply),
        Some(apply) if !matches!(apply.status, RunStatus::Failed | RunStatus::Cancelled) => None,
        _ if !takes_votes || workspace.apply_mode == ApplyMode::PlanOnly => None,
        _ => find(workspace.plan_run_id)
            .filter(|plan| plan.status == RunStatus::Planned && plan.has_changes != Some(false))
            // Only a plan from mock outputs has no effect digest in a pull request.
            .filter(|plan| plan.base_sha.is_none() || plan.effect_digest.is_some()),
    }
}

/// Names exactly these plans; `None` if there are none.
pub(super) fn code<'r>(plans: impl Iterator<Item = &'r Run>) -> Option<String> {
    let mut plans =
        Vec::from_iter(plans.filter_map(|run| Some(format!("{} {}", run.id, run.approval_digest?))));
    plans.sort();
    (!plans.is_empty())
        .then(|| Sha256Digest::of(plans.join("\n").as_bytes()).to_string()[..CODE_CHARS].to_owned())
}

pub(super) fn run_ids(rows: &[PullRequestWorkspace]) -> Vec<RunId> {
    rows.iter().flat_map(|row| [row.plan_run_id, row.apply_run_id]).flatten().collect()
}

/// Whether the stored workspaces and plans are about the pull request as it is now.
pub(super) fn has_same_code(known: &PullRequest, now: &ForgePullRequest) -> bool {
    known.status == PullRequestStatus::Open
        && known.head_sha == now.head_sha
        && known.base_branch == now.base_branch
}

/// A proposed workspace has no repository yet, and does not count.
pub(super) fn is_opted_out(workspace: &Tracked) -> bool {
    !workspace.is_opted_in && workspace.repository_id.is_some()
}

/// Names a finished plan under one opt-in, so that what was shown before that opt-in does not count.
pub(super) fn shown_plan_key(plan: &Run, opted_in_at: DateTime<Utc>) -> Option<String> {
    let digest = plan.approval_digest.filter(|_| plan.status == RunStatus::Planned)?;
    Some(format!("{} {digest} {}", plan.id, opted_in_at.timestamp_micros()))
}

/// The key of a status in `published`. A null value means that the commit may have that status, in any state.
pub(super) fn status_key(context: &str, commit_sha: &str) -> String {
    format!("{context} {commit_sha}")
}

/// How long to wait after `streak` reports of mere progress. Never more than `gap`, so that a final result is noticed soon.
pub(super) fn report_delay(gap: Duration, age: Duration, streak: u32) -> Option<Duration> {
    let factor = (1 + streak / PROGRESS_REPORTS_PER_STEP).min(GAP_FACTOR_MAX);
    gap.saturating_mul(factor).checked_sub(age).filter(|rest| !rest.is_zero()).map(|rest| rest.min(gap))
}

/// Whether a plan has found a state that an apply would refuse.
pub(super) fn refuses_backend(notices: &Notices) -> bool {
    notices.notices.iter().any(|notice| [UNACCEPTED_BACKEND, UNADOPTED_STATE].contains(&notice.code.as_str()))
}
