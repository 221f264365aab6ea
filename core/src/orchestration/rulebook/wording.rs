//! What each type of rule does, in plain sentences.

use std::collections::HashMap;

use crate::delivery::approval_rules::{ApprovalRuleView, Hours};
use crate::delivery::auto_apply::AutoApplyRule;
use crate::delivery::drift::repairs::DriftRepairRule;
use crate::formats::gates::{GateKind, GateMode};
use crate::formats::ids::UserId;
use crate::formats::plans::RiskClass;

pub(super) fn gate(gate: GateKind, mode: GateMode) -> String {
    let text = match (gate, mode) {
        (GateKind::Scan, GateMode::Off) => "The security scan is off.",
        (GateKind::Scan, GateMode::Warn) => "Findings of the security scan only warn.",
        (GateKind::Scan, GateMode::Enforce) => "Findings of the security scan block a run.",
        (GateKind::Policy, GateMode::Off) => "Policies are off.",
        (GateKind::Policy, GateMode::Warn) => "Findings of policies only warn.",
        (GateKind::Policy, GateMode::Enforce) => "Findings of blocking policies block a run.",
        (GateKind::Budget, GateMode::Off) => "The budget is off.",
        (GateKind::Budget, GateMode::Warn) => "A plan over the budget only warns.",
        (GateKind::Budget, GateMode::Enforce) => "A plan over the budget is blocked.",
    };
    text.to_owned()
}

/// `severity` is `None` unless an enabled version is in use.
pub(super) fn policy(severity: Option<&str>, mode: GateMode) -> String {
    let text = match (severity, mode) {
        (None, _) => "It is disabled, or has no valid version.",
        (_, GateMode::Off) => "It is not evaluated, because policies are off.",
        (Some("block"), GateMode::Enforce) => "Its findings block a run.",
        (Some("block"), GateMode::Warn) => "Its findings only warn, because policies are not enforced.",
        _ => "Its findings only warn.",
    };
    text.to_owned()
}

/// The changes of this class or a higher one.
fn changes_from(risk: RiskClass) -> &'static str {
    match risk {
        RiskClass::NoOp | RiskClass::TagOnly => "Every change",
        RiskClass::Additive => "Every change other than of tags",
        RiskClass::InPlace => "An update, a replacement, a deletion or wider access",
        RiskClass::Replace => "A replacement, a deletion or wider access",
        RiskClass::Destroy => "A deletion or wider access",
        RiskClass::IamWidening => "Wider access or a loss of data",
        RiskClass::StatefulDestroy => "A loss of data",
    }
}

/// The changes of this class or a lower one.
fn changes_up_to(risk: RiskClass) -> &'static str {
    match risk {
        RiskClass::NoOp => "change nothing",
        RiskClass::TagOnly => "only change tags",
        RiskClass::Additive => "only add resources or change tags",
        RiskClass::InPlace => "only add or update resources",
        RiskClass::Replace => "add, update or replace resources",
        RiskClass::Destroy => "add, update, replace or delete resources",
        RiskClass::IamWidening => "make any change that loses no data",
        RiskClass::StatefulDestroy => "make any change",
    }
}

pub(super) fn approvers(view: &ApprovalRuleView, names: &HashMap<UserId, String>) -> String {
    let rule = &view.rule.asked;
    let teams = view.teams.iter().map(|team| format!("team {team}"));
    let from = Vec::from_iter(teams.chain(view.users.iter().filter_map(|user| names.get(user).cloned())));
    let from = if from.is_empty() { String::new() } else { format!(" from {}", from.join(" or ")) };
    let noun = if rule.approvers_min == 1 { "approver" } else { "approvers" };
    let author =
        ", and its author cannot approve. A push whose author has no linked Git host account needs one more";
    let author = if rule.not_author { author } else { "" };
    let obstacle =
        view.obstacle.as_ref().map(|why| format!(" This cannot be met: {}.", why.trim_end_matches('.')));
    format!(
        "{} needs {} {noun}{from}{author}.{}",
        changes_from(rule.risk_min),
        rule.approvers_min,
        obstacle.unwrap_or_default()
    )
}

pub(super) fn window(view: &ApprovalRuleView) -> Option<String> {
    let rule = &view.rule.asked;
    let hours = Hours::new(Some(rule.window.as_ref()?), &rule.other_hours);
    let verbs = if rule.early_votes { "applied" } else { "approved and applied" };
    Some(format!("{} is {verbs} only {hours}.", changes_from(rule.risk_min)))
}

pub(super) fn auto_apply(rule: &AutoApplyRule) -> String {
    let types = Vec::from_iter(rule.limits.iter().chain(&rule.allow).map(String::as_str));
    let limits = [
        (!types.is_empty()).then(|| format!("only to {}", types.join(", "))),
        rule.max_changes.map(|most| format!("to at most {most} resources")),
        rule.max_cost_increase.map(|most| format!("for at most {most} {} more a month", rule.currency)),
    ];
    let limits = String::from_iter(limits.into_iter().flatten().map(|limit| format!(", {limit}")));
    let hours =
        rule.window.as_ref().map(|window| format!(" {}", Hours::new(Some(window), &rule.other_hours)));
    let waived = if rule.waivers.is_empty() {
        String::new()
    } else {
        format!(" It waives {}.", rule.waivers.join(", "))
    };
    format!(
        "Plans of the tracked branch that {}{limits} are applied automatically{}.{waived}",
        changes_up_to(rule.max_risk),
        hours.unwrap_or_default()
    )
}

pub(super) fn repair(rule: &DriftRepairRule) -> String {
    format!(
        "Drift in {} of {} is repaired automatically.",
        rule.attributes.join(", "),
        rule.resource_types.join(", ")
    )
}
