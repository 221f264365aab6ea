//! Which provider configuration and which arguments each resource of a plan has.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};

/// The `provider_config_key` and the `expressions` of each resource block.
pub(super) struct ProviderKeys(BTreeMap<String, (String, Arc<Value>)>);

impl ProviderKeys {
    /// Reads `configuration.root_module`.
    pub(super) fn new(root_module: &Value) -> Self {
        let mut keys = Self(BTreeMap::new());
        keys.add(root_module, "", &Value::Null);
        keys
    }

    /// `None` if the resource is no longer in the configuration.
    pub(super) fn of(&self, address: &str) -> Option<&str> {
        self.0.get(&without_indexes(address)).map(|(key, _)| key.as_str())
    }

    /// Null if the resource is no longer in the configuration.
    pub(super) fn expressions(&self, address: &str) -> Arc<Value> {
        self.0.get(&without_indexes(address)).map(|(_, all)| Arc::clone(all)).unwrap_or_default()
    }

    /// Depth is bounded by the JSON parser.
    fn add(&mut self, module: &Value, prefix: &str, inputs: &Value) {
        for resource in module["resources"].as_array().into_iter().flatten() {
            if let (Some(address), Some(key)) =
                (resource["address"].as_str(), resource["provider_config_key"].as_str())
            {
                self.0.insert(
                    format!("{prefix}{address}"),
                    (key.to_owned(), Arc::new(traced(&resource["expressions"], inputs))),
                );
            }
        }
        for (name, call) in module["module_calls"].as_object().into_iter().flatten() {
            self.add(
                &call["module"],
                &format!("{prefix}module.{name}."),
                &traced(&call["expressions"], inputs),
            );
        }
    }
}

/// Whether a reference names something other than an attribute of a resource, a data source or a module.
pub(super) fn is_input(reference: &Value) -> bool {
    matches!(
        reference.as_str().and_then(|one| one.split('.').next()),
        Some("var" | "local" | "each" | "count")
    )
}

/// Adds the reference `caller` to each expression that only reads a variable which the module's caller sets from an attribute.
fn traced(expressions: &Value, inputs: &Value) -> Value {
    let is_computed = |variable: &Value| {
        let input =
            variable.as_str().and_then(|one| inputs[one.strip_prefix("var.")?]["references"].as_array());
        input.is_some_and(|references| !references.iter().all(is_input))
    };
    let field = |(name, value): (&String, &Value)| match (&**name, value.as_array().map(Vec::as_slice)) {
        ("references", Some([variable])) if is_computed(variable) => {
            (name.clone(), json!([variable, "caller"]))
        }
        _ => (name.clone(), traced(value, inputs)),
    };
    match expressions {
        Value::Array(blocks) => blocks.iter().map(|block| traced(block, inputs)).collect(),
        Value::Object(fields) => fields.iter().map(field).collect(),
        other => other.clone(),
    }
}

/// The address of the block that declares an instance. A quoted key can contain brackets.
fn without_indexes(address: &str) -> String {
    let (mut in_index, mut in_quotes, mut is_escaped) = (false, false, false);
    let is_kept = |character: &char| {
        let was_in_index = in_index;
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' if in_quotes => is_escaped = true,
            '"' => in_quotes = !in_quotes,
            '[' | ']' if !in_quotes => in_index = *character == '[',
            _ => {}
        }
        !was_in_index && !in_index
    };
    address.chars().filter(is_kept).collect()
}
