//! Outputs that the next apply would change, without those that change in every plan or only repeat a refresh.

use serde_json::Value;

use super::findings::{action_of, repeats};
use super::list;
use super::model::{DriftType, ResourceDrift};
use super::paths::{Difference, differences};
use crate::plans::{PlanAction, Scrub};

/// One mismatch per output. `refreshed` holds the outside changes of attributes that the plan uses.
pub(super) fn mismatches(plan: &Value, refreshed: &[Difference<'_>], scrub: Scrub<'_>) -> Vec<ResourceDrift> {
    // The outputs of a Helm plan describe the release, whose objects are compared one by one.
    let outputs = plan["output_changes"].as_object().filter(|_| plan.get("manifests").is_none());
    let changed = outputs.into_iter().flatten().filter(|(_, change)| counts(plan, change, refreshed));
    let describe = |(name, change): (&String, &Value)| {
        let address = format!("output.{name}");
        ResourceDrift {
            address: scrub(&address).unwrap_or(address),
            resource_type: "output".to_owned(),
            provider: String::new(),
            drift_type: DriftType::Mismatch,
            planned_action: action_of(change),
            attributes: Vec::new(),
        }
    };
    changed.map(describe).collect()
}

fn counts(plan: &Value, change: &Value, refreshed: &[Difference<'_>]) -> bool {
    let action = action_of(change);
    if action != PlanAction::Update {
        return action != PlanAction::NoOp;
    }
    let changed = differences(change);
    if changed.is_empty() {
        // Only its sensitivity changes, or an empty value replaces another, which a refresh also causes.
        return change["before"] == change["after"] || list(&plan["resource_drift"]).is_empty();
    }
    changed.iter().any(|difference| {
        // With `timestamp()` or a data source that is read during the apply, the value is unknown in every plan.
        let Some(after) = difference.after else { return false };
        let has_plan_time =
            after.as_str().zip(plan["timestamp"].as_str()).is_some_and(|(text, time)| text.contains(time));
        !has_plan_time && !refreshed.iter().any(|outside| repeats(difference, outside))
    })
}
