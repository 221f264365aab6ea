//! Approval without a user: of an empty plan, by a rule or a schedule, or for the catalog.

use std::collections::BTreeSet;
use std::time::Duration;

use uuid::Uuid;

use super::facts::{self, Moment};
use super::{start_apply, windows};
use crate::Deps;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::auto_apply::{
    self, AutoApplyOutcome, AutoApplyVerdict, AutomaticRefusal, NewAutoApplyRule,
};
use crate::delivery::drift::repairs;
use crate::delivery::runs::decision::{Approver, Objection, Permit, decide};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::notices;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunStatus};
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::formats::notices::{APPROVAL_WITHHELD, HOOKS_SKIPPED, Notice};
use crate::formats::protocol::RunCommand;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::selectors;
use crate::targets::workspaces::{self, Workspace};

/// The most reasons that a refusal keeps.
const REASONS_MAX: usize = 20;
/// How late a schedule may approve and begin its run. An evening's destroy must not happen on the next working day.
const SCHEDULE_DELAY_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// A permit for a plan that is empty, if its run asked to continue then. If a user must decide, a notice says why.
pub(crate) async fn if_empty(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<Option<Permit<'static>>, RunError> {
    if !run.run.auto_approve_if_no_changes || run.run.has_changes != Some(false) {
        return Ok(None);
    }
    unless_withheld(tx, deps, run, workspace, Approver::NoChanges).await
}

/// Approves the run of a catalog instance, unless it needs users. Returns whether it did.
pub(crate) async fn approve_order(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    id: RunId,
    checks_losses: bool,
) -> Result<bool, RunError> {
    let run = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    let Some(permit) = unless_withheld(tx, deps, &run, workspace, Approver::Order { checks_losses }).await?
    else {
        return Ok(false);
    };
    start_apply(tx, deps, &run, permit).await.map(|()| true)
}

async fn unless_withheld(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
    approver: Approver<'static>,
) -> Result<Option<Permit<'static>>, RunError> {
    let facts = facts::load_and_record(tx, deps, run, workspace).await?;
    let objections = match decide(&facts, approver) {
        Ok(permit) => {
            // The decision lets an empty plan with commands pass only if its apply is skipped.
            if matches!(approver, Approver::NoChanges) && !facts.plan.commands.is_empty() {
                let summary = "The plan has no changes, so the apply was skipped and its hooks did not run";
                let notice = Notice::warning(HOOKS_SKIPPED, summary)
                    .remedy("To run them, start an apply and approve it");
                notices::add(tx, run.run.id, &[notice]).await?;
            }
            return Ok(Some(permit));
        }
        Err(objections) => objections,
    };
    // The run shows approval rules and risk anyway, and it is decided again after a lock.
    let is_shown = |one: &Objection| {
        matches!(one, Objection::Locked(_) | Objection::ApprovalRule(_) | Objection::LosesData)
    };
    if let Some(why) = objections.iter().find(|one| !is_shown(one)) {
        let notice = Notice::warning(APPROVAL_WITHHELD, format!("Not approved automatically, because {why}"));
        notices::add(tx, run.run.id, &[notice]).await?;
    }
    Ok(None)
}

/// Lets the rules decide about a plan that was just stored. Returns whether one approved it. Auto-apply rules never cover
/// a drift repair.
#[plumbline_macros::boxed]
pub(crate) async fn ask_rules(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<bool, RunError> {
    let id = run.run.id;
    if run.run.source() == Source::DriftRepair {
        let Some(repair) = repairs::automatic::assess(tx, workspace, id).await? else { return Ok(false) };
        let refusal = first_of(tx, deps, run, workspace, &[(&repair.rule, as_repair(&repair))]).await?;
        if let Some(refusal) = &refusal {
            repairs::automatic::record_refusal(tx, id, &refusal.reasons).await?;
        }
        return Ok(refusal.is_none());
    }
    let rules = rules_of(tx, workspace).await?;
    let mut approvers = Vec::from_iter(rules.iter().map(|(_, rule)| (&rule.name, Approver::Rule(rule))));
    if run.run.source() == Source::Schedule
        && let Some(name) = store::approvals::limit_to_schedule(tx, id, SCHEDULE_DELAY_MAX).await?
    {
        let run = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
        let dependents = dependents_of(tx, &run.run).await?;
        if run.run.command == RunCommand::Destroy {
            // No rule approves a destroy, so its reasons would only hide the schedule's.
            approvers.clear();
        }
        approvers.insert(0, (&name, Approver::Schedule { name: &name, dependents: &dependents }));
        return Ok(first_of(tx, deps, &run, workspace, &approvers).await?.is_none());
    }
    Ok(!approvers.is_empty() && first_of(tx, deps, run, workspace, &approvers).await?.is_none())
}

/// The auto-apply rules that cover a workspace.
pub(super) async fn rules_of(
    tx: &Tx<'_>,
    workspace: &Workspace,
) -> Result<Vec<(Uuid, NewAutoApplyRule)>, RunError> {
    let subject =
        selectors::store::subject(tx, workspace.id).await?.ok_or(RunError::NotFound("workspace"))?;
    Ok(auto_apply::service::concerning(tx, workspace.business_unit_id, &subject).await?)
}

pub(super) fn as_repair(repair: &repairs::automatic::Assessment) -> Approver<'_> {
    Approver::Repair { rule: &repair.rule, types: &repair.types, beyond: &repair.beyond }
}

/// The names of the deployed workspaces that would lose their upstream workspace, if the run is a destroy.
pub(super) async fn dependents_of(tx: &Tx<'_>, run: &Run) -> Result<Vec<String>, DbError> {
    if run.command != RunCommand::Destroy {
        return Ok(Vec::new());
    }
    let deployed = store::deployments::deployed_dependents(tx, run.workspace_id).await?;
    Ok(deployed.into_iter().map(|(_, name, _)| name).collect())
}

/// Starts the apply in the name of the rule that lets it begin first. Otherwise stores and returns the refusal of the rule
/// with the fewest objections.
async fn first_of(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
    rules: &[(&String, Approver<'_>)],
) -> Result<Option<AutomaticRefusal>, RunError> {
    let facts = facts::load(tx, deps, run, workspace, Moment::Now).await?;
    let mut decided = Vec::new();
    for rule in rules {
        let closed = match rule.1 {
            Approver::Rule(rule) => windows::of_rule(tx, &run.run, rule).await?,
            _ => None,
        };
        let decision = decide(&facts, rule.1).and_then(|permit| match closed {
            // Otherwise no user could apply such a plan outside the window.
            Some(_) if run.run.source() == Source::User => {
                Err(vec![Objection::Limit("the rule's time window is closed".into())])
            }
            closed => Ok(permit.held_by(closed)),
        });
        decided.push((rule, decision));
    }
    let best = decided.into_iter().min_by_key(|(_, decision)| match decision {
        Ok(permit) => (0, permit.hold().map(ClosedWindow::until)),
        Err(objections) => (objections.len(), None),
    });
    match best.ok_or(RunError::NotFound("rule"))? {
        (_, Ok(permit)) => start_apply(tx, deps, run, permit).await.map(|()| None),
        ((name, approver), Err(objections)) => {
            let refusal = AutomaticRefusal {
                rule: (*name).clone(),
                reasons: explain(&objections).1,
                codes: codes(&objections),
                is_schedule: matches!(approver, Approver::Schedule { .. }),
            };
            store::automatic::set(tx, run.run.id, Err(&refusal)).await?;
            Ok(Some(refusal))
        }
    }
}

fn codes(objections: &[Objection]) -> Vec<String> {
    BTreeSet::from_iter(objections.iter().map(Objection::code)).into_iter().map(str::to_owned).collect()
}

/// The known objections or, without any, the missing facts.
fn explain(objections: &[Objection]) -> (AutoApplyOutcome, Vec<String>) {
    let (missing, known): (Vec<_>, Vec<_>) =
        objections.iter().partition(|one| matches!(one, Objection::Unknown(_)));
    let (outcome, shown) = match (known.is_empty(), missing.is_empty()) {
        (true, true) => (AutoApplyOutcome::Applied, known),
        (true, false) => (AutoApplyOutcome::Unknown, missing),
        (false, _) => (AutoApplyOutcome::UserDecides, known),
    };
    let mut reasons: Vec<String> = Vec::new();
    for reason in shown.iter().map(ToString::to_string) {
        if reasons.len() < REASONS_MAX && !reasons.contains(&reason) {
            reasons.push(reason);
        }
    }
    (outcome, reasons)
}

/// What a rule would have done with the newest runs of these workspaces. Needs no lock.
pub(crate) async fn dry_run(
    query: &impl Query,
    deps: &Deps,
    unit: BusinessUnitId,
    rule: &NewAutoApplyRule,
    covered: Vec<WorkspaceId>,
    limit: i64,
) -> Result<Vec<AutoApplyVerdict>, DbError> {
    let mut verdicts = Vec::new();
    for (id, was_locked) in
        store::automatic::recent(query, unit, covered, Source::DriftRepair.as_str(), limit).await?
    {
        // Its workspace may have been deleted since.
        let Some(stored) = store::find(query, Some(unit), id).await? else { continue };
        let Run { workspace_id, status, created_at, risk, .. } = stored.run;
        let Some(workspace) = workspaces::service::find(query, Scope::One(unit), workspace_id).await? else {
            continue;
        };
        let moment =
            if status == RunStatus::AwaitingApproval { Moment::Now } else { Moment::Past { was_locked } };
        let facts = facts::load(query, deps, &stored, &workspace, moment).await.map_err(RunError::into_db)?;
        let objections = decide(&facts, Approver::Rule(rule)).err().unwrap_or_default();
        let (outcome, reasons) = explain(&objections);
        let workspace_name = workspace.name;
        verdicts.push(AutoApplyVerdict {
            run_id: id,
            workspace_id,
            workspace_name,
            status,
            created_at,
            risk,
            outcome,
            reasons,
            codes: codes(&objections),
        });
    }
    Ok(verdicts)
}
