//! The counts of a plan, as Terraform's own `Plan:` line has them, and what that line leaves out.
//!
//! Only actions count, never values: `no-op` is no change whatever its values say, and `update` is one. Unknown keys are
//! ignored; what cannot be understood is never counted as nothing.

use std::collections::BTreeMap;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::actions::PlanAction;
use super::decode::{PlanUnreadable, parse};
use super::drift;

/// Change counts of a plan, derived from `terraform show -json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanSummary {
    /// Resources to create; a replacement counts here and in `destroy`.
    pub add: u32,
    /// Resources to change in place.
    pub change: u32,
    /// Resources to destroy.
    pub destroy: u32,
    /// Resources to replace.
    pub replace: u32,
    /// Resources to import.
    pub import: u32,
    /// Resources whose address changes.
    #[serde(rename = "move")]
    pub moved: u32,
    /// Resources to remove from the state without destroying them.
    pub forget: u32,
    /// Data sources to read.
    pub read: u32,
    /// Unchanged resources.
    pub no_op: u32,
    /// Outputs that change.
    pub outputs: u32,
    /// Resources changed outside of Terraform, excluding differences that do not affect the plan.
    pub drift: u32,
    /// Changes that Terraform deferred.
    pub deferred: u32,
    /// Changes with an unrecognised action.
    pub unknown: u32,
    /// Provider actions, such as function calls, that the apply invokes.
    #[serde(default)]
    pub invoke: u32,
    /// Whether planning ended with an error.
    pub errored: bool,
    /// Whether applying the plan fully converges on the configuration, with no further plan needed.
    pub complete: bool,
    /// Whether Terraform considers the plan applyable, which drift alone can cause. Absent in older plan formats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applyable: Option<bool>,
}

#[derive(Deserialize)]
struct PlanJson {
    #[serde(default)]
    resource_changes: Vec<ChangeJson>,
    #[serde(default)]
    resource_drift: Vec<IgnoredAny>,
    #[serde(default)]
    deferred_changes: Vec<IgnoredAny>,
    #[serde(default)]
    output_changes: BTreeMap<String, ActionsJson>,
    #[serde(default)]
    action_invocations: Vec<IgnoredAny>,
    #[serde(default)]
    errored: bool,
    complete: Option<bool>,
    applyable: Option<bool>,
}

#[derive(Deserialize)]
struct ChangeJson {
    previous_address: Option<IgnoredAny>,
    mode: Option<String>,
    change: ActionsJson,
}

#[derive(Deserialize)]
struct ActionsJson {
    actions: Vec<String>,
    importing: Option<IgnoredAny>,
}

/// Counts a plan's changes.
pub fn summarise(json: &[u8]) -> Result<PlanSummary, PlanUnreadable> {
    let plan = parse(json)?;
    summarise_value(&plan, &drift::counted(&plan))
}

/// Counts the changes of a plan that is parsed already. `drift` says which entries of `resource_drift` count.
pub(super) fn summarise_value(plan: &Value, drift: &[bool]) -> Result<PlanSummary, PlanUnreadable> {
    let plan = PlanJson::deserialize(plan).map_err(|error| PlanUnreadable::unfit(&error))?;
    let drift = count(plan.resource_drift.iter().zip(drift).filter(|(_, counts)| **counts).count());
    Ok(PlanSummary { drift, ..PlanSummary::of(&plan) })
}

fn count(n: usize) -> u32 {
    u32::try_from(n).unwrap_or(u32::MAX)
}

impl PlanSummary {
    fn of(plan: &PlanJson) -> Self {
        let mut summary = Self {
            errored: plan.errored,
            // Older formats do not say; then the plan is all there is.
            complete: plan.complete.unwrap_or(!plan.errored),
            applyable: plan.applyable,
            deferred: count(plan.deferred_changes.len()),
            invoke: count(plan.action_invocations.len()),
            ..Self::default()
        };
        for resource in &plan.resource_changes {
            summary.count_resource(resource);
        }
        let changed = |output: &&ActionsJson| output.actions.iter().any(|action| action != "no-op");
        summary.outputs = count(plan.output_changes.values().filter(changed).count());
        summary
    }

    fn count_resource(&mut self, resource: &ChangeJson) {
        self.import += u32::from(resource.change.importing.is_some());
        self.moved += u32::from(resource.previous_address.is_some());
        match PlanAction::of(resource.mode.as_deref(), resource.change.actions.iter().map(String::as_str)) {
            PlanAction::NoOp => self.no_op += 1,
            PlanAction::Read => self.read += 1,
            PlanAction::Create => self.add += 1,
            PlanAction::Update => self.change += 1,
            PlanAction::Delete => self.destroy += 1,
            PlanAction::Replace => {
                self.add += 1;
                self.destroy += 1;
                self.replace += 1;
            }
            PlanAction::Forget => self.forget += 1,
            PlanAction::CreateAndForget => {
                self.add += 1;
                self.forget += 1;
            }
            PlanAction::Unknown => self.unknown += 1,
        }
    }

    /// Whether applying the plan would change anything. An incomplete or failed plan is never empty.
    pub fn has_changes(&self) -> bool {
        let changes = [
            self.add,
            self.change,
            self.destroy,
            self.replace,
            self.import,
            self.moved,
            self.forget,
            self.outputs,
            self.deferred,
            self.unknown,
            self.invoke,
        ];
        self.errored || !self.complete || changes.iter().any(|count| *count > 0)
    }
}
