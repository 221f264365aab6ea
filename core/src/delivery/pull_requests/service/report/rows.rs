//! The rows of a report: which runs each one shows, and what can be done with them.

use std::collections::HashMap;

use crate::Deps;
use crate::delivery::approval_rules::RuleStanding;
use crate::delivery::pull_requests::model::{
    Detail, Listed, PullRequest, PullRequestRunRole as Role, PullRequestWorkspace, ReportRow, UnmetRule,
};
use crate::delivery::pull_requests::service::shared::snapshot::Snapshot;
use crate::delivery::pull_requests::{freshness, store};
use crate::delivery::repositories::ApplyMode;
use crate::delivery::runs::decision::Objection;
use crate::delivery::runs::{self, EndReason, Run, RunError, RunStatus, Waiting, approvals};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::RunId;
use crate::platform::access::Scope;
use crate::platform::db::Query;
use crate::targets::workspaces;

/// The affected workspaces, followed by the related runs.
pub(super) async fn list(
    query: &impl Query,
    snapshot: &Snapshot,
    pull: &PullRequest,
    undecided: &[RunId],
) -> Result<Vec<ReportRow>, RunError> {
    let mut rows = Vec::from_iter(snapshot.rows.iter().map(|workspace| own(snapshot, pull, workspace)));
    rows.extend(snapshot.related().into_iter().map(|(listed, run)| related(listed, run)));
    let ids = Vec::from_iter(rows.iter().map(|row| row.workspace.workspace_id));
    let ambiguous = workspaces::lookups::with_namesakes(query, &ids).await?;
    let holders = runs::bases::other_holders(query, ids, pull.id).await?;
    let replanned = freshness::replanned(&store::replans::facts(query, pull.id).await?);
    let previews = store::reports::previews(query, pull.id).await?;
    let held = match pull.status {
        PullRequestStatus::Open => store::reports::held_applies(query, pull.id).await?,
        PullRequestStatus::Merged | PullRequestStatus::Closed => HashMap::new(),
    };
    for row in &mut rows {
        let (id, is_own) = (row.workspace.workspace_id, row.listed.is_none());
        let waits = row.current().is_some_and(|run| run.waiting.is_some());
        // A number means nothing in another repository.
        let is_local = row.listed.as_ref().is_none_or(|one| one.is_local);
        if (is_own && pull.status == PullRequestStatus::Open) || (waits && is_local) {
            row.held_by = holders.iter().find(|(held, _)| *held == id).map(|(_, number)| *number);
        }
        if waits && let Some(workspace) = workspaces::service::find(query, Scope::All, id).await? {
            let blocked = workspace.blocked.map(|blocked| Objection::Blocked(blocked.reason));
            row.obstacle = blocked.or(workspace.locked.map(Objection::Locked));
        }
        row.has_namesake = ambiguous.contains(&id);
        row.is_carrying_over = row.current().is_some_and(|run| undecided.contains(&run.id));
        row.held_apply = held.get(&id).copied().filter(|_| is_own);
        row.is_preview = is_own && previews.contains(&id);
        row.is_replanned = is_own && replanned.contains(&id);
    }
    Ok(rows)
}

/// Sets `waiting` on the applies that a freeze or a pause holds. Its author and reason are not for the forge's readers.
pub(super) async fn explain_holds(query: &impl Query, runs: &mut [Run]) -> Result<(), RunError> {
    for run in runs.iter_mut().filter(|run| run.status == RunStatus::Applying && run.waiting.is_none()) {
        run.waiting = store::reports::is_held_by_freeze(query, run.id).await?.map(|is_frozen| {
            let reason = if is_frozen { "the business unit is frozen" } else { "the installation is paused" };
            Waiting { position: 0, reason: reason.to_owned(), blocking_run_id: None }
        });
    }
    Ok(())
}

fn own(snapshot: &Snapshot, pull: &PullRequest, workspace: &PullRequestWorkspace) -> ReportRow {
    let id = workspace.workspace_id;
    let [plan, apply] = [workspace.plan_run_id, workspace.apply_run_id].map(|run| snapshot.run(run));
    let here = snapshot.listed.iter().filter(|one| one.workspace_id == id);
    let here = Vec::from_iter(here.filter_map(|one| Some((one, snapshot.run(one.run_id)?))));
    let with_role = |role| here.iter().filter(move |(one, _)| one.role == role);
    let has_changes = |run: &&Run| run.has_changes == Some(true);

    let mut row = ReportRow::new(workspace.clone(), plan.cloned(), apply.cloned());
    row.proposal = snapshot.proposals.iter().find(|one| one.id() == id).cloned();
    let is_open = pull.status == PullRequestStatus::Open;
    row.needs_choice =
        row.proposal.as_ref().is_some_and(|one| one.takes_choice(is_open) && one.shown.choice.is_none());
    row.revert = snapshot.reverts.iter().find(|(reverted, _)| *reverted == id).map(|(_, revert)| *revert);
    row.later = with_role(Role::Later).next_back().map(|(one, run)| ((*run).clone(), one.owner));
    let early = with_role(Role::Apply)
        .map(|(_, run)| *run)
        .filter(has_changes)
        .rfind(|run| run.status == RunStatus::Applied);
    let current = apply.or(plan);
    let is_taken_over = current.is_some_and(|run| {
        run.completed_at.is_some() && row.later.as_ref().is_some_and(|(later, _)| later.id == run.id)
    });
    let record = match pull.status {
        _ if row.is_kept() || (workspace.is_removed && apply.filter(has_changes).is_some()) => None,
        PullRequestStatus::Merged if is_taken_over || current.filter(has_changes).is_none() => early.or(plan),
        PullRequestStatus::Open
            if workspace.is_held && current.is_some_and(|run| run.has_changes == Some(false)) =>
        {
            early
        }
        PullRequestStatus::Closed => early,
        PullRequestStatus::Merged | PullRequestStatus::Open => None,
    };
    row.record = record.filter(has_changes).cloned();

    let is_notable = |run: &&Run| match run.status {
        RunStatus::Applied => has_changes(run),
        RunStatus::Applying => is_open,
        RunStatus::Failed => run.status_reason != Some(EndReason::Superseded),
        _ => run.status_reason == Some(EndReason::Rejected),
    };
    let applies = with_role(Role::Apply).chain(with_role(Role::Merge)).chain(with_role(Role::Later));
    let is_last = |run: &Run| {
        current.into_iter().chain(row.later.as_ref().map(|(run, _)| run)).any(|last| last.id == run.id)
    };
    row.earlier =
        applies.map(|(_, run)| *run).filter(is_notable).filter(|run| !is_last(run)).cloned().collect();
    row
}

fn related(listed: &Listed, run: &Run) -> ReportRow {
    let workspace = PullRequestWorkspace {
        workspace_id: listed.workspace_id,
        name: listed.name.clone(),
        environment: listed.environment.clone(),
        apply_mode: ApplyMode::AfterMerge,
        plan_run_id: None,
        apply_run_id: Some(run.id),
        is_removed: false,
        is_outdated: false,
        is_provisional: false,
        is_held: false,
    };
    ReportRow { listed: Some(listed.clone()), ..ReportRow::new(workspace, None, Some(run.clone())) }
}

/// Asks the apply decision and the approval rules about each plan that has a code.
pub(super) async fn add_decisions(
    query: &impl Query,
    deps: &Deps,
    snapshot: &Snapshot,
    detail: Detail,
    rows: &mut [ReportRow],
) -> Result<(), RunError> {
    let groups = snapshot.groups();
    for row in rows {
        let ids = [row.workspace.apply_run_id, row.workspace.plan_run_id];
        let named = groups.iter().find_map(|group| {
            Some((group, group.plans.iter().find(|(_, run)| ids.contains(&Some(run.id)))?.1))
        });
        if let Some((group, run)) = named
            && let Some(workspace) = workspaces::service::find(query, Scope::All, run.workspace_id).await?
        {
            let (tally, detail) = (
                Box::pin(approvals::tally_of(query, run, &workspace, true, None)).await?,
                row.detail(detail),
            );
            row.code = Some(group.code.clone());
            row.obstacle = runs::service::find_obstacle(query, deps, run, &workspace).await?;
            row.attribution
                .approvers
                .retain(|(user, ..)| tally.uncounted.iter().all(|(vote, _)| vote.user_id != *user));
            row.uncounted_approvals = tally.uncounted.into_iter().map(|(_, reason)| reason).collect();
            let unmet = |rule| unmet(rule, detail, tally.has_unknown_author);
            row.missing_approvals = tally.rules.into_iter().filter_map(unmet).collect();
        }
        row.is_retryable = row.current().is_some_and(|run| snapshot.is_retryable(run, row.obstacle.as_ref()));
    }
    Ok(())
}

/// `None` if the rule is met. Public comments name no teams.
fn unmet(rule: RuleStanding, detail: Detail, has_unknown_author: bool) -> Option<UnmetRule> {
    let (missing, is_public) = (rule.state.missing?, detail == Detail::Counts);
    let can_be_met = rule.obstacle.is_none();
    let explanation = match rule.obstacle {
        Some(_) if is_public => Some("too few users can approve".to_owned()),
        Some(obstacle) => Some(format!("{missing}; it cannot be met: {obstacle}")),
        None if is_public && !rule.teams.is_empty() => Some("an approval from a team is required".to_owned()),
        None => (has_unknown_author || !rule.teams.is_empty() || !rule.users.is_empty()).then_some(missing),
    };
    Some(UnmetRule {
        name: rule.state.name,
        counted: rule.state.counted,
        needed: rule.state.needed,
        can_be_met,
        explanation,
    })
}
