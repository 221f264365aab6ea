//! Collects what an automatic approval depends on. It only reads, so a dry run can use it too.

use std::collections::BTreeSet;

use super::{approvals, doubts, followers, gates, notices, variables};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::auto_apply::{Facts, Readiness, Revision, Tooling};
use crate::delivery::runs::store::automatic::Circumstances;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError};
use crate::formats::notices::{Notice, Notices};
use crate::formats::plans::RiskClass;
use crate::platform::db::Query;
use crate::platform::grants::{self, Operation};
use crate::platform::selectors::Subject;
use crate::targets::variables::Origin;
use crate::targets::workspaces::{Workspace, WorkspaceKind};

/// When the plan awaited approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Moment {
    Now,
    Past { was_locked: bool },
}

pub(super) async fn collect(
    query: &impl Query,
    deps: &Deps,
    stored: &StoredRun,
    workspace: &Workspace,
    subject: Subject,
    moment: Moment,
) -> Result<Facts, RunError> {
    let run = &stored.run;
    let circumstances = store::automatic::circumstances(query, run.id).await?;
    let lists = notices::of_plan(query, run.id).await?;
    let hides_codes = lists.iter().any(Notices::may_hide_codes);
    // The stored notices about changed inputs are from some time after the plan.
    let (changed_later, mut found): (Vec<Notice>, Vec<Notice>) = lists
        .into_iter()
        .flat_map(|list| list.notices)
        .partition(|notice| doubts::CHANGED_INPUTS.contains(&notice.code.as_str()));
    let readiness = match moment {
        Moment::Now => {
            found.extend(doubts::changed_inputs(query, deps, run).await?);
            readiness(query, deps, stored, workspace).await?
        }
        Moment::Past { .. } if circumstances.was_auto_applied => Readiness::Ready,
        // Its approval checked the state and the gates, and recorded changed inputs.
        Moment::Past { was_locked: false } if run.approved_at.is_some() && changed_later.is_empty() => {
            Readiness::Ready
        }
        Moment::Past { .. } => Readiness::Unknown,
    };
    let mut caveats = codes(&found, Notice::is_caveat);
    caveats.extend(hides_codes.then(|| "too_many_notices".to_owned()));
    let pinned = variables::pinned_variables(query, run.id).await?;
    let has_starter_lost_access =
        moment == Moment::Now && has_lost_access(query, run, &circumstances).await?;
    let risk = run.risk.unwrap_or(RiskClass::StatefulDestroy);
    Ok(Facts {
        subject,
        command: run.command,
        revision: revision(run, workspace, &circumstances, moment),
        options: run.options.clone(),
        has_one_off_variables: pinned.is_none_or(|all| all.pins.iter().any(|pin| pin.source == Origin::Run)),
        allows_destroy: stored.allow_destroy,
        is_break_glass: run.break_glass.is_some(),
        has_starter_lost_access,
        summary: run.plan_summary.clone(),
        risk: run.risk,
        tooling: match workspace.kind {
            WorkspaceKind::Terraform => Tooling::Terraform,
            WorkspaceKind::Helm => Tooling::Helm(circumstances.side_effects),
        },
        estimate: circumstances.estimate,
        gates: run.gates.clone(),
        doubts: codes(&found, Notice::doubts_plan),
        caveats,
        approval_rules: approval_rules::service::matching(query, workspace, risk).await?,
        readiness,
    })
}

/// Whether the user or API key that started the run could not start it now.
async fn has_lost_access(query: &impl Query, run: &Run, seen: &Circumstances) -> Result<bool, RunError> {
    if followers::is_from_git(run) {
        return Ok(false);
    }
    let Some(user) = run.triggered_by else { return Ok(seen.is_key_revoked) };
    let may_apply = grants::service::user_may(query, user, run.workspace_id, Operation::Apply).await?;
    Ok(seen.is_key_revoked || !may_apply)
}

fn codes(notices: &[Notice], is_wanted: fn(&Notice) -> bool) -> Vec<String> {
    let codes = notices.iter().filter(|notice| is_wanted(notice)).map(|notice| notice.code.clone());
    Vec::from_iter(BTreeSet::from_iter(codes))
}

async fn readiness(
    query: &impl Query,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<Readiness, RunError> {
    if workspace.locked.is_some() {
        return Ok(Readiness::Prevented("the workspace is locked".into()));
    }
    if workspace.blocked.is_some() {
        return Ok(Readiness::Prevented("the workspace is blocked".into()));
    }
    let checked = async {
        approvals::check_not_stale(query, run).await?;
        gates::check_now(query, deps, run).await
    };
    match checked.await {
        Ok(()) => Ok(Readiness::Ready),
        Err(RunError::StalePlan { .. }) => {
            Ok(Readiness::Prevented("the state changed during the plan".into()))
        }
        Err(RunError::GateClosed(refused)) => {
            Ok(Readiness::Prevented(format!("the {} gate changed during the plan", refused.gate)))
        }
        Err(error) => Err(error),
    }
}

fn revision(run: &Run, workspace: &Workspace, seen: &Circumstances, moment: Moment) -> Revision {
    if run.pull_request_id.is_some() {
        return Revision::PullRequest;
    }
    if run.branch == crate::formats::uploads::BRANCH {
        return Revision::Uploaded;
    }
    if run.branch != workspace.repo_ref {
        return Revision::OtherBranch;
    }
    match (run.trigger_source.as_str(), seen.is_commit_pinned) {
        ("promotion", _) => return Revision::Promotion,
        (_, Some(true)) => return Revision::Repeated,
        ("repetition", None) => return Revision::Unknown,
        _ => {}
    }
    if moment != Moment::Now && seen.was_auto_applied {
        return Revision::Head;
    }
    if seen.has_later_push {
        return Revision::Outdated;
    }
    // Git gives its runs the commit of a sync. Every other run cloned the head itself, which only a later sync can refute.
    let has_cloned_head = !followers::is_from_git(run);
    let is_head = match &seen.tip {
        None => has_cloned_head,
        Some(tip) => {
            seen.follows_pushes
                || run.commit_sha.as_ref() == Some(tip)
                || (has_cloned_head && !seen.is_synced_since_start)
        }
    };
    match moment {
        _ if is_head => Revision::Head,
        Moment::Now if seen.tip.is_some() => Revision::Outdated,
        Moment::Now | Moment::Past { .. } => Revision::Unknown,
    }
}
