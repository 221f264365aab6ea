//! Reduces the redacted plan to the arguments that the code sets, so that a check sees what it would see in literal code.
//!
//! An unmodified plan misleads Checkov. It takes `prefix_list_ids = null` for a restriction and passes an open SSH port,
//! takes a KMS key that is not yet created for a missing one, and checks values that only the cloud has set.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_formats::plans::MASK;
use serde_json::{Map, Value, json};

use super::blocks::{Address, Arguments, Blocks, is_checked};
use crate::gates::scan_variables::UNKNOWN;
use crate::log_redaction;

/// Values that checks look for. Like booleans and port numbers, they cannot be credentials, so no mask hides them from Checkov.
const KEYWORDS: &str = "* -1 0.0.0.0 0.0.0.0/0 ::/0 all allAuthenticatedUsers allow allUsers any disabled enabled false http \
                        inbound ingress internet optional public-read public-read-write tcp true udp";

/// The plan for Checkov. `None` if it has no resource to check. `raw` is the same plan without masks.
pub(super) fn reduce(plan: &Value, raw: &Value, blocks: &Blocks) -> Option<Value> {
    let raw = BTreeMap::from_iter(
        instances(raw).into_iter().map(|(_, one, values, _)| (text(&one["address"]), values)),
    );
    let mut modules = BTreeMap::<&str, BTreeMap<&str, Value>>::new();
    for (module, resource, values, unknown) in instances(plan) {
        let address = text(&resource["address"]);
        let block = blocks.find(&Address::parse(address));
        if !is_checked(text(&resource["type"])) || (block.is_none() && resource["mode"] == "data") {
            continue;
        }
        let reduced = json!({
            "address": address, "mode": resource["mode"], "type": resource["type"], "name": resource["name"],
            "values": reduce_value(values, raw.get(address).unwrap_or(&values), unknown, block.map(|block| &block.arguments)),
        });
        modules.entry(module).or_default().insert(address, reduced);
    }
    if modules.is_empty() {
        return None;
    }
    let root = Vec::from_iter(modules.remove("").unwrap_or_default().into_values());
    let children = modules.into_iter().map(|(address, resources)| {
        json!({ "address": address, "resources": Vec::from_iter(resources.into_values()) })
    });
    Some(json!({
        // Checkov recognizes a plan by this key.
        "terraform_version": "1",
        "planned_values": { "root_module": { "resources": root, "child_modules": Vec::from_iter(children) } },
        // Its references connect resources.
        "configuration": { "root_module": plan["configuration"]["root_module"] },
    }))
}

/// The module address, record, values and unknown marks of each instance that exists after the apply.
fn instances(plan: &Value) -> Vec<(&str, &Value, &Value, &Value)> {
    let mut found = Vec::new();
    // Data sources that the plan has already read are only in the prior state.
    let mut modules = vec![&plan["prior_state"]["values"]["root_module"]];
    while let Some(module) = modules.pop() {
        modules.extend(items(&module["child_modules"]));
        let read = items(&module["resources"]).iter().filter(|resource| resource["mode"] == "data");
        found.extend(read.map(|one| (text(&module["address"]), one, &one["values"], &Value::Null)));
    }
    for resource in items(&plan["resource_changes"]) {
        let change = &resource["change"];
        found.push((text(&resource["module_address"]), resource, &change["after"], &change["after_unknown"]));
    }
    found.retain(|(_, _, values, _)| !values.is_null());
    found
}

/// `arguments` is `None` within an attribute, all of whose parts are kept.
fn reduce_value(value: &Value, raw: &Value, unknown: &Value, arguments: Option<&Arguments>) -> Value {
    let is_masked = value.as_str().is_some_and(is_mask);
    // The keys of a masked map are secret too, but not the argument names of a block.
    let is_secret = || match raw {
        Value::Null | Value::Bool(_) | Value::Array(_) => false,
        Value::Number(number) => !is_keyword(&number.to_string()),
        Value::String(text) => !is_keyword(text),
        Value::Object(_) => arguments.is_none(),
    };
    if *unknown == true || (is_masked && is_secret()) {
        return placeholder(arguments);
    }
    // A mask covers each part of its value.
    let shown = |part| if is_masked { value } else { part };
    match if is_masked { raw } else { value } {
        Value::Array(items) => (0..items.len())
            .map(|at| reduce_value(shown(&value[at]), &raw[at], &unknown[at], arguments))
            .collect(),
        Value::Object(known) => {
            let names = known.keys().chain(unknown.as_object().into_iter().flat_map(Map::keys));
            let members = BTreeSet::from_iter(names).into_iter().filter_map(|name| {
                let nested = match arguments {
                    Some(arguments) => arguments.0.get(name)?.as_ref(),
                    None => None,
                };
                let member = reduce_value(shown(&value[name]), &raw[name], &unknown[name], nested);
                let is_absent = member.is_null() || (nested.is_some() && member == json!([]));
                (!is_absent).then(|| (name.clone(), member))
            });
            Value::Object(members.collect())
        }
        scalar => scalar.clone(),
    }
}

/// An unknown attribute, or a block whose attributes are all unknown.
fn placeholder(arguments: Option<&Arguments>) -> Value {
    let Some(Arguments(names)) = arguments else { return UNKNOWN.into() };
    Value::Object(names.iter().map(|(name, nested)| (name.clone(), placeholder(nested.as_ref()))).collect())
}

fn is_keyword(text: &str) -> bool {
    text.parse::<u16>().is_ok() || KEYWORDS.split(' ').any(|word| word.eq_ignore_ascii_case(text))
}

fn is_mask(text: &str) -> bool {
    // The mask of a changed value has a suffix.
    text.starts_with(MASK.trim_end_matches(')')) || text.as_bytes() == log_redaction::MASK
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
