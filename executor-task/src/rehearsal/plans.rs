//! Creates a plan, and keeps only its JSON in memory.

use std::collections::BTreeMap;

use plumbline_formats::plans::parse_comparable;
use serde_json::Value;

use super::Stack;
use crate::error::StepError;
use crate::logs::Log;
use crate::{plan, redaction_set, unsaved_plans, upstreams};

pub(super) const NO_OP: &str = "no-op";
pub(super) const FAIL: &str = "fail";

/// The output of `show -json`, with its secrets.
pub(super) struct Plan(pub(super) Value);

impl Plan {
    /// Fails unless the plan is complete.
    pub(super) async fn create(stack: &Stack<'_>, log: &Log) -> Result<Self, StepError> {
        let Stack { session, terraform, initialized, .. } = stack;
        let json =
            unsaved_plans::create(session, terraform, &initialized.proxy, log, &[], &session.stop).await?;
        let plan = Self(parse_comparable(&json).map_err(plan::unreadable)?);
        redaction_set::add_planned(session, &plan.0);
        Box::pin(upstreams::check(session, &json, log)).await?;
        if !plan.is_complete() {
            return Err(StepError::Permanent("the plan is incomplete".into()));
        }
        Ok(plan)
    }

    /// OpenTofu and older versions of Terraform do not report `complete`.
    pub(super) fn is_complete(&self) -> bool {
        let plan = &self.0;
        plan["format_version"].as_str().is_some_and(|version| version.starts_with("1."))
            && plan["complete"] != false
            && plan["errored"] != true
            && items(&plan["deferred_changes"]).is_empty()
    }

    /// Why a comparison would prove nothing.
    pub(super) fn obstacle(&self) -> Option<&'static str> {
        self.refreshed().is_empty().then_some("the state has no resources")
    }

    /// The managed resources after the refresh, by address.
    pub(super) fn refreshed(&self) -> BTreeMap<String, &Value> {
        let (mut found, mut modules) =
            (BTreeMap::new(), vec![&self.0["prior_state"]["values"]["root_module"]]);
        while let Some(module) = modules.pop() {
            modules.extend(items(&module["child_modules"]));
            let managed = items(&module["resources"]).iter().filter(|resource| resource["mode"] == "managed");
            found.extend(managed.map(|resource| (address(resource, "deposed_key"), resource)));
        }
        found
    }

    /// Everything that the plan reports, by address.
    pub(super) fn changes(&self) -> BTreeMap<String, Change<'_>> {
        let mut all = BTreeMap::new();
        for one in items(&self.0["resource_changes"]) {
            let (kind, values) = (one["type"].as_str().unwrap_or_default(), &one["change"]);
            let more =
                [values.get("importing").map(|_| "import"), one.get("previous_address").map(|_| "move")];
            all.insert(address(one, "deposed"), Change::new(kind, values, more.into_iter().flatten()));
        }
        for (name, values) in self.0["output_changes"].as_object().into_iter().flatten() {
            all.insert(format!("output.{name}"), Change::new("output", values, None));
        }
        for one in items(&self.0["action_invocations"]) {
            all.insert(address(one, ""), Change::new("action", &Value::Null, Some("invoke")));
        }
        // A resource or output with a condition has a check at its own address.
        for check in items(&self.0["checks"]) {
            let instances = items(&check["instances"]);
            let instances = if instances.is_empty() { std::slice::from_ref(check) } else { instances };
            for one in instances.iter().filter(|one| one["status"] == "fail" || one["status"] == "error") {
                let address = one["address"]["to_display"].as_str().unwrap_or_default();
                for number in 1..=items(&one["problems"]).len().max(1) {
                    all.insert(
                        format!("{address} (failure {number})"),
                        Change::new("check", &Value::Null, Some(FAIL)),
                    );
                }
            }
        }
        all
    }
}

/// What a plan does with one resource, output, action or check.
pub(super) struct Change<'a> {
    /// The resource type, or one of the other three words.
    pub(super) kind: &'a str,
    /// Such as `delete and create`.
    pub(super) action: String,
    pub(super) values: &'a Value,
}

impl<'a> Change<'a> {
    fn new(kind: &'a str, values: &'a Value, more: impl IntoIterator<Item = &'a str>) -> Self {
        let words = items(&values["actions"]).iter().filter_map(Value::as_str).filter(|word| *word != NO_OP);
        let words = Vec::from_iter(words.chain(more));
        Self { kind, action: if words.is_empty() { NO_OP.into() } else { words.join(" and ") }, values }
    }
}

pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn address(resource: &Value, deposed: &str) -> String {
    let address = resource["address"].as_str().unwrap_or_default();
    resource[deposed]
        .as_str()
        .map_or_else(|| address.to_owned(), |key| format!("{address} (deposed object {key})"))
}
