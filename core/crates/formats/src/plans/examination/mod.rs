//! Collects the [`Effects`] of a plan while its views are made.
//!
//! Commands, types and paths come from the plan before its redaction, because a mask can hide that a value changes or which
//! declaration an address belongs to. Cautions come from the redacted plan, so that they reveal nothing about a secret.

mod commands;
mod limits;
mod providers;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use serde_json::Value;

use super::cautions::Finder;
use super::drift::paths::{differences, path_texts};
use super::drift::{list, without_keys};
use super::risk::{self, Facts};
use super::{EarlyActions, PlanAction, RiskClass, Scrub};
use crate::configurations::Provisioners;
use crate::effects::{ApplyCommand, ChangedType, ENTRIES_MAX, Effects};
use crate::plans::diff::paths::Step;

/// What the executor knows about a plan beyond its JSON.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// The hooks of any tool.
    pub hooks: Vec<ApplyCommand>,
    /// Without them, a provisioner in the plan counts both when its resource is created and when it is destroyed.
    pub provisioners: Provisioners,
    /// Set if the run has also planned without a refresh.
    pub early: Option<EarlyActions>,
}

/// What the configuration says about one entry of `resource_changes`.
#[derive(Default)]
struct Declared {
    runs_provisioner: bool,
    /// Attributes that are unknown until the apply only because the provider computes them.
    computed: Vec<String>,
}

/// The changes of one type.
struct Changes {
    is_known: bool,
    paths: Option<BTreeSet<String>>,
}

pub(super) struct Examination {
    effects: Effects,
    declared: Vec<Declared>,
    cautions: Finder,
}

impl Examination {
    /// Examines the unredacted plan.
    pub(super) fn begin(plan: &Value, sources: Sources, scrub: Scrub<'_>) -> Self {
        let (resources, declarations) = (list(&plan["resource_changes"]), declarations(plan));
        let mut effects = Effects { commands: sources.hooks, ..Effects::default() };
        let (mut declared, mut types, mut listed) = (Vec::new(), BTreeMap::new(), HashSet::new());
        for resource in resources {
            let change = &resource["change"];
            let action = PlanAction::of(
                resource["mode"].as_str(),
                list(&change["actions"]).iter().filter_map(Value::as_str),
            );
            let is_adopted = !(change["importing"].is_null() && resource["previous_address"].is_null());
            if resource["mode"] == "data" || (action == PlanAction::NoOp && !is_adopted) {
                match commands::of_data_source(resource) {
                    _ if action != PlanAction::Read => {}
                    Some(command) => effects.commands.push(command),
                    None if providers::is_known(resource) => {}
                    // It is read during the apply, and may run anything.
                    None => {
                        let kind = resource["type"].as_str().unwrap_or_default();
                        types.insert(kind, Changes { is_known: false, paths: None });
                    }
                }
                declared.push(Declared::default());
                continue;
            }
            let [address, kind] = ["address", "type"].map(|name| resource[name].as_str().unwrap_or_default());
            let block = without_keys(address);
            let declaration = declarations.get(&block).copied().unwrap_or(&Value::Null);
            let provisioners =
                commands::of_resource(kind, &block, action, declaration, &sources.provisioners);
            let (runs_provisioner, computed) = (!provisioners.is_empty(), computed(change, declaration));
            // All instances of a block run the same commands.
            let is_first = |one: &ApplyCommand| listed.insert((one.source.clone(), one.text.clone()));
            effects.commands.extend(provisioners.into_iter().filter(is_first));
            let changes =
                types.entry(kind).or_insert(Changes { is_known: true, paths: Some(BTreeSet::new()) });
            changes.is_known &= plan["release"].is_object() || providers::is_known(resource);
            let known = changes.paths.take().filter(|_| action == PlanAction::Update && !is_adopted);
            changes.paths = known.and_then(|known| add_paths(known, change, &computed, scrub));
            effects.addresses.push(address.to_owned());
            declared.push(Declared { runs_provisioner, computed });
        }
        effects.commands.extend(list(&plan["action_invocations"]).iter().map(commands::of_action));
        let outputs = plan["output_changes"].as_object().into_iter().flatten();
        let changed = outputs.filter(|(_, change)| change["actions"][0] != "no-op");
        effects.addresses.extend(changed.map(|(name, _)| format!("output.{name}")));
        effects.types.extend(types.into_iter().map(|(kind, changes)| ChangedType {
            resource_type: kind.to_owned(),
            is_known: changes.is_known,
            attributes: changes.paths.map(Vec::from_iter),
        }));
        Self { effects, declared, cautions: Finder::new(resources) }
    }

    /// The classes of the redacted entry of `resource_changes` at this position. Records its cautions.
    pub(super) fn classify(&mut self, at: usize, address: &str, facts: &Facts<'_>) -> Vec<RiskClass> {
        let (mut classes, declared) = (risk::classify(facts), &self.declared[at]);
        let cautions = self.cautions.find(address, facts, &classes, &declared.computed);
        let is_raised = declared.runs_provisioner || !cautions.is_empty();
        self.effects.cautions.extend(cautions);
        if is_raised && classes.iter().all(|class| *class < RiskClass::InPlace) {
            classes = vec![RiskClass::InPlace];
        }
        classes
    }

    pub(super) fn finish(self, scrub: Scrub<'_>) -> Effects {
        limits::fit(self.effects, scrub)
    }
}

/// The resource blocks of the configuration, by their addresses from the root module.
fn declarations(plan: &Value) -> HashMap<String, &Value> {
    let (mut modules, mut found) =
        (vec![(String::new(), &plan["configuration"]["root_module"])], HashMap::new());
    while let Some((prefix, module)) = modules.pop() {
        for resource in list(&module["resources"]) {
            found.insert(format!("{prefix}{}", resource["address"].as_str().unwrap_or_default()), resource);
        }
        let calls = module["module_calls"].as_object().into_iter().flatten();
        modules.extend(calls.map(|(name, call)| (format!("{prefix}module.{name}."), &call["module"])));
    }
    found
}

fn computed(change: &Value, declaration: &Value) -> Vec<String> {
    let Some(written) = declaration["expressions"].as_object().filter(|_| change["before"].is_object())
    else {
        return Vec::new();
    };
    // The configuration omits dynamic blocks, so only a scalar is certainly not written.
    let is_computed = |(name, unknown): &(&String, &Value)| {
        let before = &change["before"][name];
        **unknown == true && !written.contains_key(*name) && !before.is_array() && !before.is_object()
    };
    change["after_unknown"]
        .as_object()
        .into_iter()
        .flatten()
        .filter(is_computed)
        .map(|(name, _)| name.clone())
        .collect()
}

/// Adds the paths that an update changes. `None` unless all of them can be listed.
fn add_paths(
    mut known: BTreeSet<String>,
    change: &Value,
    computed: &[String],
    scrub: Scrub<'_>,
) -> Option<BTreeSet<String>> {
    let mut paths = Vec::from_iter(differences(change).into_iter().map(|difference| difference.path));
    paths.retain(|path| !matches!(path[..], [Step::Name(name)] if computed.iter().any(|one| one == name)));
    known.extend(path_texts(&paths, &[change], scrub));
    (!paths.is_empty() && !known.contains("") && known.len() <= ENTRIES_MAX).then_some(known)
}
