//! Matches findings to the resources of a state or a plan.
//!
//! Addresses are compared without instance keys, because the scanner omits those that it cannot evaluate.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::gates::Finding;

/// A set of resource blocks.
#[derive(Debug, Default)]
pub struct Resources(BTreeSet<String>);

#[derive(Deserialize)]
struct State {
    resources: Vec<StateResource>,
}

#[derive(Deserialize)]
struct StateResource {
    module: Option<String>,
    mode: String,
    r#type: String,
    name: String,
    instances: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
struct Plan {
    resource_changes: Vec<Change>,
    prior_state: PriorState,
}

#[derive(Deserialize)]
struct Change {
    address: String,
    change: Actions,
}

#[derive(Deserialize)]
struct Actions {
    actions: Vec<String>,
}

#[derive(Deserialize)]
struct PriorState {
    values: Values,
}

#[derive(Deserialize)]
struct Values {
    root_module: Module,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Module {
    resources: Vec<Instance>,
    child_modules: Vec<Module>,
}

#[derive(Deserialize)]
struct Instance {
    address: String,
}

impl Resources {
    /// The managed resources that have an instance in a state. Empty if the state cannot be read, such as an encrypted one.
    pub fn in_state(json: &[u8]) -> Self {
        let Ok(state) = serde_json::from_slice::<State>(json) else { return Self::default() };
        let managed = state.resources.iter().filter(|one| one.mode == "managed" && !one.instances.is_empty());
        let address = |one: &StateResource| {
            let module = one.module.as_ref().map(|module| format!("{module}.")).unwrap_or_default();
            without_keys(&format!("{module}{}.{}", one.r#type, one.name))
        };
        Self(managed.map(address).collect())
    }

    /// The resources of which a plan deletes every instance and creates none. Empty if the plan cannot be read.
    pub fn deleted_by(plan_json: &[u8]) -> Self {
        let Ok(plan) = serde_json::from_slice::<Plan>(plan_json) else { return Self::default() };
        let (deletions, others): (Vec<&Change>, Vec<&Change>) =
            plan.resource_changes.iter().partition(|one| one.change.actions == ["delete"]);
        let deleted: BTreeSet<&str> = deletions.iter().map(|one| one.address.as_str()).collect();
        let mut kept: BTreeSet<String> = others.iter().map(|one| without_keys(&one.address)).collect();
        // With `-target`, other instances have no entry among the changes.
        let mut modules = vec![&plan.prior_state.values.root_module];
        while let Some(module) = modules.pop() {
            modules.extend(&module.child_modules);
            let remaining = module.resources.iter().filter(|one| !deleted.contains(one.address.as_str()));
            kept.extend(remaining.map(|one| without_keys(&one.address)));
        }
        Self(deleted.into_iter().map(without_keys).filter(|address| !kept.contains(address)).collect())
    }

    /// Whether the finding is about one of the resources.
    pub fn contains(&self, finding: &Finding) -> bool {
        finding.resource.as_deref().is_some_and(|address| self.0.contains(&without_keys(address)))
    }
}

/// Turns `module.a["x"].aws_vpc.b[0]` into `module.a.aws_vpc.b`.
fn without_keys(address: &str) -> String {
    let mut plain = String::new();
    let (mut in_key, mut in_quotes) = (false, false);
    let mut characters = address.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' if in_quotes => _ = characters.next(),
            '"' if in_key => in_quotes = !in_quotes,
            '[' | ']' if !in_quotes => in_key = character == '[',
            _ if in_key => {}
            _ => plain.push(character),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn names(resources: Resources) -> Vec<String> {
        resources.0.into_iter().collect()
    }

    #[test]
    fn only_managed_resources_with_instances_are_in_a_state() {
        let state = json!({ "resources": [
            { "module": r#"module.m["a\"].b"]"#, "mode": "managed", "type": "t", "name": "a", "instances": [{}] },
            { "mode": "managed", "type": "t", "name": "empty", "instances": [] },
            { "mode": "data", "type": "t", "name": "read", "instances": [{}] },
        ] });
        assert_eq!(names(Resources::in_state(state.to_string().as_bytes())), ["module.m.t.a"]);
        assert!(names(Resources::in_state(br#"{"encrypted_data": "x"}"#)).is_empty());
    }

    #[test]
    fn a_resource_is_deleted_only_if_no_instance_remains() {
        let changes: [(&str, &[&str]); 9] = [
            ("t.gone[0]", &["delete"]),
            ("module.gone[\"a\"].t.x", &["delete"]),
            ("t.replaced", &["delete", "create"]),
            ("t.forgotten", &["forget"]),
            ("t.shrunk[0]", &["no-op"]),
            ("t.shrunk[1]", &["delete"]),
            ("t.renamed[\"old\"]", &["delete"]),
            ("t.renamed[\"new\"]", &["create"]),
            ("module.targeted[0].t.x", &["delete"]),
        ];
        let changes: Vec<Value> = changes
            .iter()
            .map(|(address, actions)| json!({ "address": address, "change": { "actions": actions } }))
            .collect();
        let root = json!({
            "resources": [{ "address": "t.gone[0]" }],
            "child_modules": [{ "resources": [{ "address": "module.targeted[1].t.x" }] }],
        });
        let plan =
            json!({ "resource_changes": changes, "prior_state": { "values": { "root_module": root } } });
        assert_eq!(names(Resources::deleted_by(plan.to_string().as_bytes())), ["module.gone.t.x", "t.gone"]);
    }
}
