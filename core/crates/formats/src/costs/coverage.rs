//! How much of a plan's changes an estimate covers.

use std::collections::BTreeSet;

use super::model::{CostError, CostReport, ResourceCost};
use super::plan::{Fate, read_resources};

/// The resources that the plan creates or changes and whose cost the report lacks in whole or in part: they have no price,
/// are billed by use, or were priced on an assumption.
pub fn count_unpriced_changes(plan: &[u8], report: &CostReport) -> Result<usize, CostError> {
    let resources = read_resources(plan)?;
    let may_add =
        resources.iter().filter(|one| !matches!(one.fate, Fate::Stays | Fate::Goes | Fate::IsForgotten));
    let changed = BTreeSet::from_iter(may_add.map(|resource| resource.address.as_str()));
    let open = report.resources.iter().filter(|cost| cost.delta.is_none() || !cost.remarks.is_empty());
    // A resource also gets more expensive if its template changes.
    let may_rise = |cost: &&ResourceCost| {
        cost.before.is_some_and(|before| cost.after.is_none_or(|after| after > before))
    };
    Ok(open.filter(|cost| changed.contains(cost.address.as_str()) || may_rise(cost)).count())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::costs::Decimal;

    #[test]
    fn only_changes_that_may_add_to_the_bill_need_a_full_price() {
        let (priced, by_use) = (Some(Decimal::ZERO), vec!["billed by use".to_owned()]);
        for (action, delta, remarks, expected) in [
            ("create", priced, Vec::new(), 0),
            ("create", None, Vec::new(), 1),
            ("create", priced, by_use.clone(), 1),
            ("update", None, Vec::new(), 1),
            ("no-op", priced, by_use, 0),
            ("delete", None, Vec::new(), 0),
        ] {
            let address = "aws_sqs_queue.jobs".to_owned();
            let plan = json!({ "format_version": "1.2", "resource_changes": [{
                "address": address, "mode": "managed", "type": "aws_sqs_queue", "name": "jobs",
                "provider_name": "registry.terraform.io/hashicorp/aws",
                "change": { "actions": [action], "before": {}, "after": {} },
            }] });
            let report = CostReport {
                currency: "USD".into(),
                source: String::new(),
                before: Decimal::ZERO,
                after: Decimal::ZERO,
                delta: Decimal::ZERO,
                unpriced: 0,
                resources: vec![ResourceCost {
                    address,
                    before: None,
                    after: None,
                    delta,
                    reason: None,
                    remarks,
                }],
            };
            assert_eq!(
                count_unpriced_changes(plan.to_string().as_bytes(), &report),
                Ok(expected),
                "{action}"
            );
        }
    }
}
