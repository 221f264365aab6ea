//! Everything that people see of a plan, made once and written as one book.

use serde_json::{Value, json};

use super::book::{Entry, Facts as BookFacts, PlanBook};
use super::changes::{ChangeKind, PlanChange};
use super::decode::parse;
use super::diff::{Differences, differences};
use super::drift;
use super::examination::{Examination, Sources};
use super::graph::graph;
use super::redaction::{Known, MASK, MASK_CHANGED, redact_plan};
use super::risk::{self, Facts, PlanRisk, RiskClass};
use super::summary::summarise_value;
use super::{EarlyActions, PlanAction, PlanUnreadable, REASON_REFRESH};
use crate::effects::Effects;

/// A plan without what is sensitive in it.
pub struct ReadPlan {
    /// Its JSON, in the form in which Terraform writes it.
    pub json: Vec<u8>,
    /// Its views.
    pub book: PlanBook,
}

/// Reads the output of `terraform show -json <plan>`, hides what is sensitive, and makes the views.
pub fn read_plan(json: &[u8], known: Known<'_>) -> Result<ReadPlan, PlanUnreadable> {
    examine_plan(json, known, Sources::default(), |_| {}).map(|(plan, _)| plan)
}

/// The risk and the effects of a plan, from its JSON alone.
pub fn assess_plan(json: &[u8]) -> Result<(PlanRisk, Effects), PlanUnreadable> {
    let (plan, effects) = examine_plan(json, Known::NOTHING, Sources::default(), |_| {})?;
    Ok((plan.book.index.risk, effects))
}

/// [`read_plan`] with the plan's effects. It first passes the unredacted plan to `inspect`, so that it is parsed only once.
pub fn examine_plan(
    json: &[u8],
    known: Known<'_>,
    mut sources: Sources,
    inspect: impl FnOnce(&Value),
) -> Result<(ReadPlan, Effects), PlanUnreadable> {
    let mut plan = parse(json)?;
    inspect(&plan);
    let drift = drift::counted(&plan);
    let entries = Entries { list: Vec::new(), early: sources.early.take() };
    let mut examination = Examination::begin(&plan, sources, known.scrub);
    let hidden_by_name = redact_plan(&mut plan, known);
    let book = write(&plan, &drift, hidden_by_name, entries, &mut examination)?;
    Ok((ReadPlan { json: to_json(&plan), book }, examination.finish(known.scrub)))
}

fn write(
    plan: &Value,
    drift: &[bool],
    hidden_by_name: bool,
    mut entries: Entries,
    examination: &mut Examination,
) -> Result<PlanBook, PlanUnreadable> {
    let summary = summarise_value(plan, drift)?;
    for (at, resource) in list(plan, "resource_changes").enumerate() {
        let classify = |facts: &Facts<'_>| examination.classify(at, &address(resource), facts);
        entries.add_resource(resource, ChangeKind::Resource, None, classify);
    }
    for deferred in list(plan, "deferred_changes") {
        let resource = deferred.get("resource_change").unwrap_or(&Value::Null);
        entries.add_resource(resource, ChangeKind::Deferred, text(deferred, "reason"), risk::classify);
    }
    for (name, change) in plan.get("output_changes").and_then(Value::as_object).into_iter().flatten() {
        entries.add_output(name, change);
    }
    for invocation in list(plan, "action_invocations") {
        entries.add_invocation(invocation);
    }
    let classes = entries.list.iter().flat_map(|entry| entry.classes.iter().copied());
    let risk = if summary.errored { PlanRisk::unknown() } else { PlanRisk::of(classes) };
    for (resource, _) in list(plan, "resource_drift").zip(drift).filter(|(_, counts)| **counts) {
        entries.add_resource(resource, ChangeKind::Drift, None, |_| vec![RiskClass::NoOp]);
    }
    let terraform_version = text(plan, "terraform_version");
    let facts = BookFacts { summary, risk, hidden_by_name, terraform_version };
    Ok(PlanBook::write(facts, entries.list, &to_json(&graph(plan))))
}

fn list<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> {
    value.get(name).and_then(Value::as_array).into_iter().flatten()
}

fn text(value: &Value, name: &str) -> Option<String> {
    value.get(name).and_then(Value::as_str).map(str::to_owned)
}

/// A drifted resource may lack one.
fn address(entry: &Value) -> String {
    text(entry, "address").unwrap_or_else(|| "(no address)".to_owned())
}

fn to_json(value: &impl serde::Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data with text keys is always JSON")
}

fn view(address: String, kind: ChangeKind, action: PlanAction, risk: Vec<RiskClass>) -> PlanChange {
    PlanChange {
        address,
        kind,
        action,
        risk,
        resource_type: None,
        module: None,
        previous_address: None,
        import_id: None,
        deposed: None,
        reason: None,
        attributes: Vec::new(),
        attributes_left_out: 0,
    }
}

struct Entries {
    list: Vec<Entry>,
    early: Option<EarlyActions>,
}

impl Entries {
    fn add(&mut self, mut view: PlanChange) {
        if self.early.as_ref().is_some_and(|early| early.lack(&view)) {
            view.reason = Some(REASON_REFRESH.into());
        }
        let line = to_json(&view);
        self.list.push(Entry { classes: view.risk, address: view.address, line });
    }

    /// Leaves out what stays as it is.
    fn add_resource(
        &mut self,
        resource: &Value,
        kind: ChangeKind,
        reason: Option<String>,
        classify: impl FnOnce(&Facts<'_>) -> Vec<RiskClass>,
    ) {
        let change = resource.get("change").unwrap_or(&Value::Null);
        let mode = resource.get("mode").and_then(Value::as_str);
        let actions = change.get("actions").and_then(Value::as_array).into_iter().flatten();
        let action = PlanAction::of(mode, actions.filter_map(Value::as_str));
        let importing = change.get("importing").filter(|value| !value.is_null());
        let previous_address = text(resource, "previous_address");
        let is_adopted = importing.is_some() || previous_address.is_some();
        if action == PlanAction::NoOp && !is_adopted {
            return;
        }
        // What Terraform calls no change has none, whatever its values say.
        let found = if action == PlanAction::NoOp { Differences::default() } else { differences(change) };
        let resource_type = text(resource, "type");
        let risk = classify(&Facts {
            resource_type: resource_type.as_deref().unwrap_or_default(),
            action,
            reason: resource["action_reason"].as_str(),
            is_adopted,
            change,
            changed: &found.changed,
        });
        self.add(PlanChange {
            resource_type,
            module: text(resource, "module_address"),
            previous_address,
            import_id: importing
                .map(|importing| text(importing, "id").unwrap_or_else(|| importing.to_string())),
            deposed: text(resource, "deposed"),
            reason: reason.or_else(|| text(resource, "action_reason")),
            attributes: found.attributes,
            attributes_left_out: found.left_out,
            ..view(address(resource), kind, action, risk)
        });
    }

    /// An action has the risk of a provisioner. Its arguments are shown as new attributes.
    fn add_invocation(&mut self, invocation: &Value) {
        let change =
            json!({ "after": invocation["config_values"], "after_unknown": invocation["config_unknown"] });
        let found = differences(&change);
        self.add(PlanChange {
            attributes: found.attributes,
            attributes_left_out: found.left_out,
            ..view(address(invocation), ChangeKind::Invocation, PlanAction::Unknown, vec![RiskClass::InPlace])
        });
    }

    fn add_output(&mut self, name: &str, change: &Value) {
        let actions = change.get("actions").and_then(Value::as_array).into_iter().flatten();
        let action = PlanAction::of(None, actions.filter_map(Value::as_str));
        let class = match action {
            PlanAction::NoOp => return,
            PlanAction::Create => RiskClass::Additive,
            _ => RiskClass::InPlace,
        };
        // Terraform marks both sides of a sensitive output, so redaction also masks the side that does not exist.
        let mut change = change.clone();
        match action {
            PlanAction::Create => change["before"] = Value::Null,
            PlanAction::Delete => change["after"] = Value::Null,
            _ => {}
        }
        if action == PlanAction::Create && change["after"] == MASK_CHANGED {
            change["after"] = MASK.into();
        }
        let found = differences(&change);
        self.add(PlanChange {
            attributes: found.attributes,
            attributes_left_out: found.left_out,
            ..view(format!("output.{name}"), ChangeKind::Output, action, vec![class])
        });
    }
}
