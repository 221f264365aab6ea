//! The objections that only one kind of approver has.

use super::{Approver, Estimate, Facts, Objection, Plan, Tooling};
use crate::delivery::approval_rules::RuleState;
use crate::delivery::auto_apply::NewAutoApplyRule;
use crate::delivery::auto_apply::allowances::Allowances;
use crate::formats::costs::Decimal;
use crate::formats::plans::{PlanSummary, RiskClass};
use crate::formats::protocol::RunCommand;
use crate::formats::releases::SideEffects;

pub(super) fn exceeded(facts: &Facts, approver: Approver<'_>) -> Vec<Objection> {
    let when = |holds: bool, objection| Vec::from_iter(holds.then_some(objection));
    let loses_data = facts.plan.risk.is_none_or(|risk| risk == RiskClass::StatefulDestroy)
        && facts.request.command != RunCommand::Destroy;
    match approver {
        Approver::User(ballot) => {
            let mut found = when(ballot.seen.is_some_and(|seen| seen != facts.digest), Objection::OtherPlan);
            found.extend(unmet(ballot.counted));
            found
        }
        Approver::Rule(rule) => of_rule(rule, &facts.plan),
        Approver::CarryOver { counted, .. } => unmet(counted).collect(),
        Approver::Repair { beyond, .. } => beyond.iter().cloned().map(Objection::Limit).collect(),
        Approver::Order { checks_losses } => when(loses_data && !checks_losses, Objection::LosesData),
        Approver::Schedule { dependents, .. } => {
            let deployed =
                |name| Objection::Limit(format!("the dependent workspace {name} is still deployed"));
            dependents.iter().map(deployed).chain(when(loses_data, Objection::LosesData)).collect()
        }
        Approver::NoChanges => when(facts.plan.has_changes, Objection::HasChanges),
    }
}

fn unmet(counted: Option<&[RuleState]>) -> impl Iterator<Item = Objection> {
    counted.into_iter().flatten().filter_map(|state| {
        Some(Objection::MissingApprovals { rule: state.name.clone(), missing: state.missing.clone()? })
    })
}

fn of_rule(rule: &NewAutoApplyRule, plan: &Plan) -> Vec<Objection> {
    let mut found = Vec::new();
    if let (Some(summary), Some(risk)) = (&plan.summary, plan.risk) {
        check_size(&mut found, rule, summary, risk, plan.tooling);
    }
    // Each list narrows the rule by itself, so that adding a limit never widens it.
    let lists = [&rule.limits, &rule.allow].map(Allowances::parse);
    let types = plan.effects.iter().flat_map(|effects| &effects.types);
    let outside = types.filter_map(|changed| lists.iter().find_map(|list| list.find_outside(changed)));
    found.extend(outside.map(|what| Objection::Limit(format!("the rule does not allow {what}"))));
    if let Some(max) = rule.max_cost_increase {
        check_cost(&mut found, max, &rule.currency, plan.estimate.as_ref());
    }
    found
}

fn check_size(
    found: &mut Vec<Objection>,
    rule: &NewAutoApplyRule,
    summary: &PlanSummary,
    risk: RiskClass,
    tooling: Tooling,
) {
    let (risk, max) = (risk.max(least_risk(summary)), rule.max_risk);
    if risk > max {
        found.push(Objection::Limit(format!("the plan's risk is {risk}, above the limit of {max}")));
    }
    let chart = match tooling {
        Tooling::Terraform => SideEffects::default(),
        Tooling::Helm(Some(chart)) => chart,
        Tooling::Helm(None) => {
            found.push(Objection::Unknown(
                "which permissions the chart has, because the plan does not record them",
            ));
            SideEffects::default()
        }
    };
    let class = RiskClass::IamWidening;
    if chart.access_changes > 0 && class > max {
        found.push(Objection::Limit(format!(
            "the chart changes roles or role bindings, which counts as {class}"
        )));
    }
    let changes = count_changes(summary) + i64::from(chart.hooks);
    if let Some(max) = rule.max_changes.filter(|max| changes > i64::from(*max)) {
        let noun = if changes == 1 { "change" } else { "changes" };
        found.push(Objection::Limit(format!("the plan has {changes} {noun}, above the limit of {max}")));
    }
}

/// The lowest class that the counts allow. A stored plan can have `tag_only` for an import or a move that updates tags.
fn least_risk(summary: &PlanSummary) -> RiskClass {
    let classes = [
        (summary.destroy > summary.replace, RiskClass::Destroy),
        (summary.replace > 0, RiskClass::Replace),
        (summary.forget > 0, RiskClass::InPlace),
        (summary.add > 0 || summary.import > 0 || summary.moved > 0, RiskClass::Additive),
        (summary.change > 0, RiskClass::TagOnly),
    ];
    classes.into_iter().find_map(|(holds, class)| holds.then_some(class)).unwrap_or(RiskClass::NoOp)
}

/// A replacement is in both `add` and `destroy`, and counts once.
fn count_changes(summary: &PlanSummary) -> i64 {
    let destroy = summary.destroy.saturating_sub(summary.replace);
    [summary.add, summary.change, destroy, summary.import, summary.moved, summary.forget]
        .into_iter()
        .map(i64::from)
        .sum()
}

fn check_cost(found: &mut Vec<Objection>, max: i32, currency: &str, estimate: Option<&Estimate>) {
    let mut exceeds = |why: String| found.push(Objection::Limit(why));
    let Some(Estimate { delta, currency: estimated_in, unpriced_changes }) = estimate else {
        return exceeds("the rule limits the cost, and the plan has no estimate".into());
    };
    if estimated_in != currency {
        exceeds(format!("the cost estimate is not in {currency}"));
    } else if *delta > Decimal::whole(max.into()) {
        exceeds(format!("the monthly cost increases by {delta} {currency}, above the limit of {max}"));
    }
    match unpriced_changes {
        Some(0) => {}
        Some(count) => exceeds(format!("the estimate lacks a full price for {count} of the changes")),
        None => found.push(Objection::Unknown("whether every change has a price")),
    }
}
