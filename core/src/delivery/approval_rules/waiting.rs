//! Finds the plans that wait for one user's approval, among many and across business units.

use std::collections::{HashMap, HashSet};

use super::demands::Demands;
use super::{ApprovalRuleView, Moment, rules, store, votes};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, RunId, UserId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::platform::db::{DbError, Query};
use crate::platform::grants::service::{Held, Operation};
use crate::platform::selectors::{self, Candidate};

/// The plan of a run that awaits approval.
pub(crate) struct WaitingPlan {
    pub(crate) run_id: RunId,
    pub(crate) unit: BusinessUnitId,
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) author: Option<UserId>,
    pub(crate) risk: RiskClass,
    /// Whether break-glass has lifted the approval rules.
    pub(crate) is_overridden: bool,
    /// What its votes bind to. `None` if the run has no votes.
    pub(crate) voted_digest: Option<Sha256Digest>,
}

/// The runs that the user may approve and that their approval would advance. Time windows are ignored: such a run still waits
/// for the user. Only a run with votes costs statements of its own.
pub(crate) async fn waiting_for(
    query: &impl Query,
    user: UserId,
    plans: &[WaitingPlan],
) -> Result<HashSet<RunId>, DbError> {
    let ids = Vec::from_iter(plans.iter().map(|plan| plan.workspace_id));
    let workspaces = selectors::store::candidates(query, &ids).await?;
    let workspaces = HashMap::from_iter(workspaces.into_iter().map(|workspace| (workspace.id, workspace)));
    let plans = permitted(query, user, plans, &workspaces).await?;
    if plans.is_empty() {
        return Ok(HashSet::new());
    }
    let by_unit = store::of_units(query, plans.iter().map(|plan| plan.unit).collect()).await?;
    let rules_of = |plan: &WaitingPlan| {
        let of_unit = by_unit.get(&plan.unit).into_iter().flatten();
        Vec::from_iter(of_unit.filter(|(view, _)| applies(view, plan, &workspaces[&plan.workspace_id])))
    };
    let excludes_authors = |rule: &&(ApprovalRuleView, Moment)| rule.0.rule.asked.not_author;
    let authored = plans.iter().filter(|plan| rules_of(plan).iter().any(excludes_authors));
    let authored = Vec::from_iter(authored.map(|plan| plan.run_id));
    let mut authors = store::authors(query, authored).await?;

    let mut waiting = HashSet::new();
    for plan in plans {
        let mut authors = authors.remove(&plan.run_id).unwrap_or_default();
        authors.extend(plan.author.map(Some));
        let demands = Demands { rules: rules_of(plan).into_iter().cloned().collect(), authors };
        let given = match plan.voted_digest {
            Some(digest) => votes::ballots_of(query, plan.workspace_id, plan.run_id, digest, None).await?.0,
            None => Vec::new(),
        };
        if demands.without_windows().awaits(user, &given) {
            waiting.insert(plan.run_id);
        }
    }
    Ok(waiting)
}

/// The plans in whose workspaces the user's role or grants allow approvals.
async fn permitted<'a>(
    query: &impl Query,
    user: UserId,
    plans: &'a [WaitingPlan],
    workspaces: &HashMap<WorkspaceId, Candidate>,
) -> Result<Vec<&'a WaitingPlan>, DbError> {
    let units: HashSet<BusinessUnitId> = plans.iter().map(|plan| plan.unit).collect();
    let mut held = HashMap::new();
    for unit in units {
        held.insert(unit, Held::of_user(query, unit, user).await?);
    }
    let is_allowed = |plan: &&WaitingPlan| {
        let workspace = workspaces.get(&plan.workspace_id);
        workspace.is_some_and(|workspace| held[&plan.unit].allows(&workspace.subject, Operation::Approve))
    };
    Ok(plans.iter().filter(is_allowed).collect())
}

fn applies(view: &ApprovalRuleView, plan: &WaitingPlan, workspace: &Candidate) -> bool {
    !plan.is_overridden && rules::applies(&view.rule, plan.risk) && view.restriction.covers(workspace)
}
