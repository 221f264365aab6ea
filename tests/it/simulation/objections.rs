//! The kinds of objection, and which approver each one stops. `findings` predicts those that a review lists.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::cloud::{Change, Flaw, Plan};
use super::code::Item;
use super::deployments::Deviation;
use super::model::Approver::{self, CarryOver, NoChanges, Repair, Rule, Schedule, User};
use super::model::{Model, Run};
use super::policies::{Allow, Kind, Risk, Terms};

pub type Codes = BTreeSet<&'static str>;

const EVERYONE: &[Approver] = &[User, CarryOver, Rule, Repair, Schedule, NoChanges];
const AUTOMATION: &[Approver] = &[Rule, Repair, Schedule];

/// Every code, with the approvers that it stops unless [`Model::is_exempt`].
pub const KINDS: [(&str, &[Approver]); 33] = [
    ("uploads_disallowed", EVERYONE),
    ("mock_outputs", EVERYONE),
    ("locked", EVERYONE),
    ("blocked", EVERYONE),
    ("expired", EVERYONE),
    ("stale", EVERYONE),
    ("saved_plan", EVERYONE),
    ("window", EVERYONE),
    ("dependent_first", EVERYONE),
    ("gate_closed", &[User, CarryOver, Rule, Repair, Schedule]),
    ("doubt", &[CarryOver, Rule, Repair, Schedule, NoChanges]),
    ("command", &[Rule, Repair, Schedule, NoChanges]),
    ("starter_lost_access", &[Rule, Repair, Schedule, NoChanges]),
    ("approval_rule", AUTOMATION),
    ("gate_findings", AUTOMATION),
    ("notice", AUTOMATION),
    ("unclassified", AUTOMATION),
    ("undoes_deployment", AUTOMATION),
    ("rejected_change", AUTOMATION),
    ("outside_change", AUTOMATION),
    ("guessed_environment", AUTOMATION),
    ("limit", AUTOMATION),
    ("caution", &[Rule, Schedule]),
    ("unknown_provider", &[Rule, Schedule]),
    ("upstream", &[Rule, Schedule]),
    ("drift", &[Rule, Schedule]),
    ("unknown", &[Rule, Schedule]),
    ("code", &[Rule, Repair]),
    ("request", &[Rule, Repair]),
    ("other_plan", &[User]),
    ("missing_approvals", &[User]),
    ("has_changes", &[NoChanges]),
    ("loses_data", &[Schedule]),
];

/// The codes whose condition holds.
pub fn holding<const N: usize>(conditions: [(&'static str, bool); N]) -> Codes {
    conditions.into_iter().filter_map(|(code, holds)| holds.then_some(code)).collect()
}

impl Model {
    /// What stops the approver now, without the terms of a single auto-apply rule or vote.
    pub fn objections(&self, id: Uuid, approver: Approver) -> Codes {
        let (run, mut found) = (&self.runs[&id], self.findings(id));
        let (plan, is_destroy) = (run.plan(), run.plan().inputs.is_destroy);
        let strands_dependent =
            is_destroy && run.workspace.dependent().is_some_and(|one| self.is_deployed(one));
        found.extend(holding([
            ("has_changes", plan.has_changes()),
            ("loses_data", plan.risk() == Risk::StatefulDestroy && !is_destroy),
            ("limit", approver == Repair && !self.only_repairs(run)),
            ("limit", approver == Schedule && strands_dependent),
        ]));
        let stopping =
            KINDS.iter().filter(|(code, stopped)| found.contains(code) && stopped.contains(&approver));
        stopping.map(|(code, _)| *code).filter(|code| !self.is_exempt(run, code, approver)).collect()
    }

    /// The automatic approvers of a new plan in the order in which they are asked, each with its objections.
    pub fn automatic_decisions(&self, id: Uuid) -> Vec<(Approver, Codes)> {
        let (run, source) = (&self.runs[&id], self.runs[&id].progress.source.as_str());
        let asked = [
            (NoChanges, run.origin.approves_no_changes),
            (Repair, source == "drift_repair"),
            (
                Schedule,
                source == "schedule"
                    && self.histories[&run.workspace].schedules_paused_at < Some(run.created_at),
            ),
        ];
        let asked = asked.into_iter().filter(|(_, is_asked)| *is_asked);
        let mut decisions =
            Vec::from_iter(asked.map(|(approver, _)| (approver, self.objections(id, approver))));
        let rules = self.policies.covering(run.workspace).into_iter().filter(|_| source != "drift_repair");
        let rules = rules.filter(|(_, policy)| policy.terms.kind() == Kind::AutoApplyRule);
        decisions.extend(rules.map(|(rule, _)| (Rule, self.rule_objections(id, &rule))));
        decisions
    }

    /// What stops the auto-apply rule with this ID. A rule that does not cover the workspace has a limit of nothing.
    pub fn rule_objections(&self, id: Uuid, rule: &str) -> Codes {
        let (run, mut codes) = (&self.runs[&id], self.objections(id, Rule));
        let terms = self.policies.covering(run.workspace).remove(rule).map(|policy| policy.terms);
        let Some(Terms::AutoApplyRule { max_risk, allow }) = terms else { return ["limit"].into() };
        codes.retain(|code| !waived(allow).contains(code));
        codes.extend((run.risk() > max_risk || excludes(allow, run.plan())).then_some("limit"));
        codes
    }

    fn is_exempt(&self, run: &Run, code: &str, approver: Approver) -> bool {
        let (inputs, deviation) = (&run.plan().inputs, self.undone_deviation(run));
        let follows_schedule = deviation == Some(Deviation::ScheduledDestroy);
        match (approver, code) {
            (_, "window") => self.next_opening(run).is_some(),
            (NoChanges, "command" | "starter_lost_access") => run.origin.skips_empty_apply,
            (Repair, "code") => inputs.upload.is_none(),
            (Repair, "undoes_deployment") => deviation == Some(Deviation::EarlierCommit),
            (Schedule, "undoes_deployment" | "command" | "caution" | "unknown_provider") => {
                inputs.is_destroy || follows_schedule
            }
            (Schedule, "upstream" | "drift" | "unknown") => inputs.is_destroy,
            _ => false,
        }
    }

    fn only_repairs(&self, run: &Run) -> bool {
        let restores = |drift: Change| {
            run.plan().changes == [Change { before: drift.after, after: drift.before, ..drift }]
        };
        self.policies.terms(run.workspace).any(|terms| terms == Terms::RepairRule)
            && run.plan().drift.is_some_and(restores)
    }
}

fn waived(allow: Allow) -> &'static [&'static str] {
    match allow {
        Allow::Ordinary | Allow::Inputs | Allow::Limits => &[],
        Allow::Hooks => &["command"],
        Allow::Cautions => &["caution", "unknown_provider"],
        Allow::Waivers => &["command", "caution", "unknown_provider"],
    }
}

fn excludes(allow: Allow, plan: &Plan) -> bool {
    let is_outside = |change: &Change| match allow {
        Allow::Inputs => change.action() != "update" || change.item.resource_type() != Some("terraform_data"),
        Allow::Limits => change.action() != "update" || matches!(change.item, Item::Widget | Item::Bucket),
        Allow::Ordinary | Allow::Hooks | Allow::Cautions | Allow::Waivers => false,
    };
    plan.flaw != Some(Flaw::NoEffects) && plan.changes.iter().any(is_outside)
}
