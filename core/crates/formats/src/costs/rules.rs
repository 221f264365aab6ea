//! Budgets: what a plan may add to the monthly bill.

use super::decimal::Decimal;
use super::model::{CostReport, ResourceCost};
use crate::gates::{Finding, Severity};
use crate::protocol::CostSettings;

/// What the budget gate finds in a report. Whatever cannot be shown to be within the budget is not; `enforce` says whether
/// that blocks, too, or is only shown. Without a budget nothing is found.
pub fn findings(report: &CostReport, settings: &CostSettings, enforce: bool) -> Vec<Finding> {
    let Some(max) = settings.monthly_increase_max else { return Vec::new() };
    let if_unknown = if enforce { Severity::Block } else { Severity::Warn };
    let (currency, delta) = (&report.currency, report.delta);
    if *currency != settings.currency {
        let message = format!("Prices are in {currency}, but the budget is in {}", settings.currency);
        return vec![finding("currency", if_unknown, message, None)];
    }
    let mut findings = Vec::new();
    if delta > Decimal::whole(max) {
        let message = format!("Monthly cost increases by {delta} {currency}, but the budget allows {max}");
        findings.push(finding("monthly-increase", Severity::Block, message, None));
    }
    findings.extend(report.resources.iter().filter(|resource| may_add(resource)).map(|resource| {
        let reason = resource.reason.as_deref().unwrap_or("unknown reason");
        let message = format!("The resource has no price: {reason}");
        finding("no-price", if_unknown, message, Some(resource.address.clone()))
    }));
    findings
}

/// Whether a resource may add to the bill, and nobody can say how much. What is destroyed does not.
fn may_add(resource: &ResourceCost) -> bool {
    resource.delta.is_none() && resource.after != Some(Decimal::ZERO)
}

fn finding(rule: &str, severity: Severity, message: String, resource: Option<String>) -> Finding {
    Finding { rule: rule.to_owned(), severity, message, resource, place: None, guideline: None, waived: None }
}
