//! Compares a run's requested addresses with its plan. The tools silently ignore those that match nothing.

use std::collections::BTreeMap;
use std::iter;

use serde::Deserialize;

use super::decode::{PlanUnreadable, decode};
use crate::notices::{Notice, UNMATCHED_TARGET};
use crate::runs::{RunOptions, RunSelection};

/// What a run asked for and its plan does not do.
#[derive(Debug, Default)]
pub struct UnmetRequests {
    /// For each address that is not replaced, created or invoked as requested, a sentence that says why.
    pub failures: Vec<String>,
    /// A warning for each target or exclusion that matches no resource.
    pub warnings: Vec<Notice>,
}

/// Terraform must have accepted the addresses of `options`: their syntax is not checked.
pub fn unmet_requests(
    json: &[u8],
    options: &RunOptions,
    selection: &RunSelection,
) -> Result<UnmetRequests, PlanUnreadable> {
    if options.replace.is_empty() && !selection.is_partial(options) {
        return Ok(UnmetRequests::default());
    }
    let plan: Plan = serde_json::from_str(&decode(json)?).map_err(|error| PlanUnreadable::unfit(&error))?;
    let changes = named(plan.resource_changes.iter());
    let replacements =
        options.replace.iter().filter_map(|address| why_not_replaced(address, &changes, &options.targets));
    let uninvoked = selection.invoke.iter().filter(|_| plan.action_invocations.is_empty());
    let uninvoked =
        uninvoked.map(|address| format!("cannot invoke {address}: the action has no such instance"));

    // Data sources, and the resources of a refresh-only plan, are only in the prior state.
    let mut resources = Vec::from_iter(plan.resource_changes.iter().chain(&plan.resource_drift));
    let mut modules = vec![&plan.prior_state.values.root_module];
    while let Some(module) = modules.pop() {
        resources.extend(&module.resources);
        modules.extend(&module.child_modules);
    }
    let known = named(resources.into_iter());
    let is_unknown = |address: &&String| {
        let address = parts(address);
        !known.iter().any(|(name, _)| name.starts_with(&address))
    };
    let targets = options.targets.iter().filter(is_unknown).map(|address| ("target", address));
    // An excluded resource that does not exist yet is only in the configuration.
    let is_undeclared = |address: &&String| !plan.configuration.root_module.declares(&parts(address));
    let excluded = selection
        .exclude
        .iter()
        .filter(is_unknown)
        .filter(is_undeclared)
        .map(|address| ("exclusion", address));
    let warnings = targets.chain(excluded).map(|(kind, address)| {
        Notice::warning(UNMATCHED_TARGET, format!("The {kind} {address} matches no resource"))
            .remedy("Check the address and its instance key, then start a new run")
    });
    Ok(UnmetRequests { failures: replacements.chain(uninvoked).collect(), warnings: warnings.collect() })
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Plan {
    resource_changes: Vec<Resource>,
    resource_drift: Vec<Resource>,
    prior_state: PriorState,
    configuration: Values,
    action_invocations: Vec<Resource>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PriorState {
    values: Values,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Values {
    root_module: Module,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Module {
    resources: Vec<Resource>,
    child_modules: Vec<Module>,
    module_calls: BTreeMap<String, ModuleCall>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ModuleCall {
    module: Module,
}

impl Module {
    /// Whether the configuration has the block of an address. It does not list instance keys, so it confirms none.
    fn declares(&self, address: &[String]) -> bool {
        match address {
            [] => true,
            [word, name, rest @ ..] if word == "module" => {
                self.module_calls.get(name).is_some_and(|call| call.module.declares(rest))
            }
            _ => self.resources.iter().any(|resource| address == parts(&resource.address)),
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Resource {
    address: String,
    previous_address: Option<String>,
    change: Change,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Change {
    actions: Vec<String>,
}

/// A resource, with the [`parts`] of its current or its previous address.
type Named<'a> = (Vec<String>, &'a Resource);

fn named<'a>(resources: impl Iterator<Item = &'a Resource>) -> Vec<Named<'a>> {
    let mut named = Vec::new();
    for resource in resources {
        let addresses = iter::once(&resource.address).chain(&resource.previous_address);
        named.extend(addresses.map(|address| (parts(address), resource)));
    }
    named
}

fn why_not_replaced(address: &str, changes: &[Named<'_>], targets: &[String]) -> Option<String> {
    let wanted = parts(address);
    let found: Vec<&Resource> =
        changes.iter().filter(|(name, _)| *name == wanted).map(|(_, resource)| *resource).collect();
    if found.iter().any(|resource| resource.change.actions.iter().any(|action| action == "create")) {
        return None;
    }
    let is_targeted = targets.is_empty() || targets.iter().any(|target| wanted.starts_with(&parts(target)));
    let reason = match found.first() {
        Some(moved) if parts(&moved.address) != wanted => format!("it has moved to {}", moved.address),
        Some(_) => "the plan does not create it again".to_owned(),
        None if is_targeted => {
            "the plan has no resource instance with this address and instance key".to_owned()
        }
        None => "the run's targets exclude it, so it must be a target too".to_owned(),
    };
    Some(format!("cannot replace {address}: {reason}"))
}

/// The names and keys of an address, without differences in spelling: `resource.a.b[ 01 ]` has `a`, `b` and `[1`.
fn parts(address: &str) -> Vec<String> {
    let is_separator = |character: char| character.is_whitespace() || matches!(character, '.' | '[' | ']');
    let mut parts: Vec<String> = Vec::new();
    let mut rest = address.trim_start_matches(is_separator);
    while !rest.is_empty() {
        let end = if rest.starts_with('"') { string_end(rest) } else { rest.find(is_separator) };
        let (part, after) = rest.split_at(end.unwrap_or(rest.len()));
        parts.push(if let Ok(index) = part.parse::<u64>() {
            format!("[{index}")
        } else if part.starts_with('"') {
            serde_json::from_str::<String>(part)
                .map_or_else(|_| format!("[{part}"), |key| format!("[{key:?}"))
        } else {
            part.to_owned()
        });
        rest = after.trim_start_matches(is_separator);
    }
    let mut at = 0;
    while parts.get(at).is_some_and(|part| part == "module") {
        at += if parts.get(at + 2).is_some_and(|part| part.starts_with('[')) { 3 } else { 2 };
    }
    if parts.get(at).is_some_and(|part| part == "resource") {
        parts.remove(at);
    }
    parts
}

/// The offset after the quote that closes the string at the start of `text`.
fn string_end(text: &str) -> Option<usize> {
    let mut is_escaped = false;
    for (at, character) in text.char_indices().skip(1) {
        if character == '"' && !is_escaped {
            return Some(at + 1);
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    None
}
