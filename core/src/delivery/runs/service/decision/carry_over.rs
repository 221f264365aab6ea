//! Carries approvals over to an equivalent plan: from the plan of a pull request to its later plans and to the run that
//! applies it, and from an approved run to its replacement.

use std::time::Duration;

use serde_json::json;

use super::approvals::approved;
use super::{facts, refusal, start_apply};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::decision::{Approver, Facts, Objection, decide};
use crate::delivery::runs::service::records::followers;
use crate::delivery::runs::service::records::reading::is_pull_request_plan;
use crate::delivery::runs::store::{self, StoredRun, git};
use crate::delivery::runs::{CarryOver, RunError, RunStatus, rules};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::targets::workspaces::Workspace;

/// Older approvals are not carried over.
const VOTE_AGE_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);
const LAPSED: &str = "the approvals are over 7 days old, or their users can no longer approve";
/// The parts of an effect that describe what a plan was made from, and not what it changes.
const INPUT_PARTS: [&str; 6] =
    ["files", "configuration", "variables", "environment variables", "chart", "values"];

/// Approves the run if it can. Returns whether its plan must be discarded, because it passed its policies with an
/// `allow_destroy` that was approved for a different plan. The caller has locked the workspace.
pub(crate) async fn attempt(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    id: RunId,
    notifies: bool,
) -> Result<bool, RunError> {
    let Some(run) = store::lock(tx, None, id).await? else { return Ok(false) };
    let is_in_advance = is_pull_request_plan(tx, &run.run).await?;
    if !is_in_advance && run.run.status != RunStatus::AwaitingApproval {
        return Ok(false);
    }
    let mut compared = Vec::new();
    let effect = git::effect(tx, id).await?;
    for plan in git::approved_plans(tx, workspace.id, id).await? {
        let planned = store::find(tx, None, plan).await?.ok_or(RunError::NotFound("run"))?;
        let same_state = planned.base() == run.base();
        // A command can read any file or variable, so only a plan without commands shows all that its apply does.
        let is_replaced = run.replaced_run_id == Some(plan) && git::have_no_commands(tx, [plan, id]).await?;
        let ignored: &[&str] = if is_replaced { &INPUT_PARTS } else { &[] };
        let mut differences =
            rules::differences(git::effect(tx, plan).await?.as_ref(), effect.as_ref(), same_state, ignored);
        // The digest covers the pool, but a pool's executor has the key and can report the digest of another plan.
        if planned.pool_id != run.pool_id {
            differences.insert(0, "agent pool".to_owned());
        }
        compared.push((differences, planned));
    }
    // The first of equals, which is the newest.
    let best = compared.into_iter().min_by_key(|(differences, _)| !differences.is_empty());
    if run.run.allow_destroy && run.run.command == RunCommand::Apply && run.run.source().is_git() {
        let approving =
            best.as_ref().filter(|(differences, plan)| differences.is_empty() && plan.run.allow_destroy);
        let Some((_, plan)) = approving else { return Ok(true) };
        if valid_votes(tx, workspace, plan).await?.is_empty() {
            return Ok(true);
        }
    }
    if let Some((differences, plan)) = best {
        let is_approved = differences.is_empty();
        let result = CarryOver { from_run_id: plan.run.id, is_approved, differences, reason: None };
        // First, because the approval must end with its audit entry.
        git::set_carry_over(tx, id, &result).await?;
        if is_approved {
            let carried = match is_in_advance {
                true => keep_votes(tx, deps, workspace, &plan, &run).await?,
                false => carry_votes(tx, deps, workspace, &plan, &run).await?,
            };
            let Err(reason) = carried else { return Ok(false) };
            git::set_carry_over(tx, id, &CarryOver { is_approved: false, reason: Some(reason), ..result })
                .await?;
        }
    }
    // Until now, the comment has asked for no approval.
    followers::progressed(tx, deps.ids, &run).await?;
    if notifies {
        notifications::service::announce(tx, deps.ids, &run.run, News::AwaitingApproval).await?;
    }
    Ok(false)
}

/// Gives the pull request's new plan the votes that are still valid. The inner error is why not.
async fn keep_votes(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    plan: &StoredRun,
    new: &StoredRun,
) -> Result<Result<(), String>, RunError> {
    let (from, run) = (plan.run.id, &new.run);
    let facts = facts::load(tx, deps, new, workspace, facts::Moment::InAdvance).await?;
    let (votes, overrules) = standing_votes(tx, workspace, plan, &facts).await?;
    if let Err(mut found) = decide(&facts, Approver::CarryOver { plan: from, overrules, counted: Some(&[]) })
    {
        return Ok(Err(found.swap_remove(0).to_string()));
    }
    let users = Vec::from_iter(votes.iter().map(|vote| vote.user_id));
    if users.is_empty() {
        return Ok(Err(LAPSED.to_owned()));
    }
    approval_rules::service::copy_votes(tx, (from, &users), (run.id, facts.digest)).await?;
    followers::progressed(tx, deps.ids, new).await?;
    let details = json!({ "from_run_id": from, "user_ids": users, "digest": facts.digest });
    let entry = Entry::new(
        Some(run.business_unit_id),
        Actor::System,
        Action::RunVoteCarryOver,
        "run",
        run.id,
        details,
    );
    audit::service::record(tx, &entry.in_workspace(run.workspace_id).in_run(run.id)).await?;
    Ok(Ok(()))
}

/// Repeats each vote that is still valid, and starts the apply if they are enough. The inner error is why not.
async fn carry_votes(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    plan: &StoredRun,
    run: &StoredRun,
) -> Result<Result<(), String>, RunError> {
    let facts = facts::load_and_record(tx, deps, run, workspace).await?;
    let why = |objection| refusal(&facts, objection).to_string();
    let (votes, overrules) = standing_votes(tx, workspace, plan, &facts).await?;
    let before =
        decide(&facts, Approver::CarryOver { plan: plan.run.id, overrules, counted: Some(&[]) }).err();
    // Under a lock or a short login the votes are kept, so that they count when a user approves the run afterwards.
    let is_temporary = |one: &Objection| matches!(one, Objection::Locked(_) | Objection::ShortLogin(_));
    if let Some(objection) = before.into_iter().flatten().find(|one| !is_temporary(one)) {
        return Ok(Err(why(objection)));
    }
    let approved = approved(&run.run, workspace, facts.digest);
    let mut counted = Err(LAPSED.to_owned());
    for vote in votes {
        match approval_rules::service::vote(tx, &approved, Some(vote.user_id), vote.comment.as_deref())
            .await?
        {
            Ok(states) => counted = Ok(states),
            Err(why) if counted.is_err() => counted = Err(format!("an approval does not count now: {why}")),
            Err(_) => {}
        }
    }
    let states = match counted {
        Ok(states) => states,
        Err(why) => return Ok(Err(why)),
    };
    let permit =
        match decide(&facts, Approver::CarryOver { plan: plan.run.id, overrules, counted: Some(&states) }) {
            Ok(permit) => permit,
            Err(mut found) => return Ok(Err(found.pop().map(why).unwrap_or_default())),
        };
    let started =
        approval_rules::service::start_if_still_met(tx, &approved, start_apply(tx, deps, run, permit))
            .await?;
    Ok(started.map_err(|_| "an approval no longer counts, or an approval rule has just changed".to_owned()))
}

/// The valid votes that no rejection of the same changes has followed, and the rejection that they overrule.
async fn standing_votes(
    tx: &Tx<'_>,
    workspace: &Workspace,
    plan: &StoredRun,
    facts: &Facts,
) -> Result<(Vec<approval_rules::Vote>, Option<RunId>), RunError> {
    let mut votes = valid_votes(tx, workspace, plan).await?;
    let Some(rejection) = facts.history.rejection else { return Ok((votes, None)) };
    let rejected_at = store::find(tx, None, rejection).await?.and_then(|rejected| rejected.run.completed_at);
    votes.retain(|vote| rejected_at.is_some_and(|at| vote.at > at));
    let overrules = (!votes.is_empty()).then_some(rejection);
    Ok((votes, overrules))
}

async fn valid_votes(
    tx: &Tx<'_>,
    workspace: &Workspace,
    plan: &StoredRun,
) -> Result<Vec<approval_rules::Vote>, RunError> {
    let digest = plan.run.approval_digest.ok_or(RunError::NotFound("plan"))?;
    Ok(approval_rules::service::valid_votes(tx, &approved(&plan.run, workspace, digest), VOTE_AGE_MAX)
        .await?)
}
