//! Asks whether an approval still holds, and ends the run if it does not.

use super::approvals::approved;
use super::{automatic, end_reason, refusal, replacements, windows};
use crate::Deps;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::approval_rules::{self, RuleState};
use crate::delivery::auto_apply::{AutomaticApproval, AutomaticKind};
use crate::delivery::drift::repairs;
use crate::delivery::runs::decision::again::{ANY_USER, ApproverKind, Standing, decide_again};
use crate::delivery::runs::decision::{Approver, Ballot, Change, Facts, Objection};
use crate::delivery::runs::service::ending::{self, Ending};
use crate::delivery::runs::store::approvals::StoredApproval;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{EndReason, Run, RunError};
use crate::platform::access::Permission;
use crate::platform::db::{DbError, Tx};
use crate::platform::grants::{self, Operation};
use crate::targets::workspaces::Workspace;

/// The decision about an approved run.
pub(super) struct Verdict {
    pub(super) objections: Vec<Objection>,
    /// The window that the apply waits for.
    pub(super) hold: Option<ClosedWindow>,
}

/// Decides as the run's original approver, with today's rules, votes and rights.
#[plumbline_macros::boxed]
pub(super) async fn decide(
    tx: &Tx<'_>,
    stored: &StoredRun,
    workspace: &Workspace,
    facts: &Facts,
    is_same_plan: bool,
) -> Result<Verdict, RunError> {
    let run = &stored.run;
    let approval = store::approvals::find(tx, run.id).await?;
    let ask = |approver: Result<Approver<'_>, &str>| {
        let standing = Standing {
            approver,
            seen: approval.grounds.as_ref().map(|grounds| grounds.seen.as_slice()),
            is_same_plan: is_same_plan && stored.approved_digest == Some(facts.digest),
            was_held: approval.was_held,
        };
        Verdict { objections: decide_again(facts, standing), hold: facts.closed_window.clone() }
    };
    if let Some(automatic @ AutomaticApproval { kind, rule: name }) = &approval.automatic {
        return Ok(match kind {
            AutomaticKind::AutoApply => {
                let rules = automatic::rules_of(tx, workspace).await?;
                let gone = format!("{automatic} was deleted, or no longer covers the workspace");
                let rule =
                    rules.iter().find_map(|(id, rule)| (approval.rule_id == Some(*id)).then_some(rule));
                let mut verdict = ask(rule.map(Approver::Rule).ok_or(&gone));
                if let Some(rule) = rule {
                    verdict.hold = verdict.hold.or(windows::of_rule(tx, run, rule).await?);
                }
                verdict
            }
            AutomaticKind::DriftRepair => {
                let repair = repairs::automatic::assess(tx, workspace, run.id).await?;
                ask(repair.as_ref().map(automatic::as_repair).ok_or("the repair no longer exists"))
            }
            AutomaticKind::Schedule => {
                let dependents = automatic::dependents_of(tx, run).await?;
                let gone = format!("{automatic} was paused or deleted, or no longer approves its runs");
                let schedule = Approver::Schedule { name, dependents: &dependents };
                ask(approval.is_scheduled.then_some(schedule).ok_or(&gone))
            }
        });
    }
    Ok(match approval.grounds.as_ref().map(|grounds| grounds.approver) {
        Some(ApproverKind::Users { key }) => {
            let counted = count(tx, run, workspace, facts, (key.is_some(), &approval)).await?;
            let ballot = |states| Approver::User(Ballot { counted: Some(states), ..ANY_USER });
            ask(counted.as_deref().map(ballot).map_err(|why| *why))
        }
        Some(ApproverKind::Order { checks_losses }) => ask(Ok(Approver::Order { checks_losses })),
        Some(ApproverKind::NoChanges) => ask(Ok(Approver::NoChanges)),
        Some(ApproverKind::Automatic) => ask(Err("the rule that approved the run is not recorded")),
        // The approver was not recorded.
        None => ask(Ok(Approver::User(ANY_USER))),
    })
}

/// The run's progress with today's approval rules, or why no approval counts any longer.
async fn count(
    tx: &Tx<'_>,
    run: &Run,
    workspace: &Workspace,
    facts: &Facts,
    (is_by_key, approval): (bool, &StoredApproval),
) -> Result<Result<Vec<RuleState>, &'static str>, DbError> {
    const LOST: &str = "the user who approved it can no longer approve in this workspace";
    if approval.is_key_revoked {
        return Ok(Err("the API key that approved it was revoked"));
    }
    // An emergency override leaves no votes.
    if let Some(glass) = &run.break_glass {
        if let Some(admin) = glass.by
            && !grants::service::user_has(tx, admin, run.business_unit_id, Permission::BreakGlass).await?
        {
            return Ok(Err("the user who used break-glass is no longer an admin"));
        }
        let may_approve = match run.approved_by {
            Some(user) => grants::service::user_may(tx, user, workspace.id, Operation::Approve).await?,
            None => true,
        };
        return Ok(may_approve.then(Vec::new).ok_or(LOST));
    }
    let (votes, states) =
        approval_rules::service::standing(tx, &approved(run, workspace, facts.digest)).await?;
    Ok(if votes.is_empty() && states.is_empty() && !is_by_key { Err(LOST) } else { Ok(states) })
}

/// Whether a user can resolve the objection without a new plan or approval.
pub(super) fn is_temporary(objection: &Objection) -> bool {
    matches!(objection, Objection::Locked(_) | Objection::Blocked(_) | Objection::ShortLogin(_))
}

/// Why an approved run ends.
pub(super) struct Lapse {
    pub(super) error: RunError,
    /// The change that outdated the plan, if nothing else is wrong with the run.
    change: Option<Change>,
}

impl Lapse {
    /// `None` without objections.
    pub(super) fn of(facts: &Facts, mut found: Vec<Objection>) -> Option<Self> {
        // A new commit goes before a changed input, because it gives the replacement other code.
        found.sort_by_key(|one| match one {
            Objection::Changed(Change::Code(_)) => 1,
            Objection::Changed(Change::Input(_)) => 2,
            _ if is_temporary(one) => 3,
            _ => 0,
        });
        let first = found.into_iter().next()?;
        let change = if let Objection::Changed(change) = &first { Some(change.clone()) } else { None };
        let error = match refusal(facts, first) {
            RunError::NotCounted(why) => RunError::NotCounted(format!("the approval no longer holds: {why}")),
            other => other,
        };
        Some(Self { error, change })
    }

    pub(super) fn refused(error: RunError) -> Self {
        Self { error, change: None }
    }

    /// Ends the run, whose task the caller has finished. An outdated plan is made again if that is possible.
    pub(super) async fn end(
        &self,
        tx: &Tx<'_>,
        deps: &Deps,
        run: &StoredRun,
        facts: &Facts,
    ) -> Result<(), RunError> {
        store::git::release_unused_holds(tx, vec![run.run.workspace_id], Some(run.run.id)).await?;
        let mut successor = None;
        if let Some(change) = &self.change {
            successor = replacements::find_or_create(tx, deps, run, facts, change).await?;
        }
        let reason = match (&self.change, successor) {
            (Some(Change::Code(_)), _) | (_, Some(_)) => EndReason::Superseded,
            (Some(Change::Input(_)), None) => EndReason::StalePlan,
            (None, None) => end_reason(&self.error).unwrap_or(EndReason::Error),
        };
        let why = match (&self.error, successor) {
            (error, Some(next)) => format!("{error}; run {next} plans again"),
            (RunError::NotCounted(why), None) => format!("{why}; start a new run"),
            (error, None) => error.to_string(),
        };
        ending::end(tx, deps.ids, run, &Ending::failed(reason, &why)).await
    }
}
