//! What a state contains, apart from its formatting and the version of the tool that printed it.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_formats::digest::Sha256Digest;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

/// A backend without a state yields this document with an empty lineage, or nothing.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Contents {
    lineage: String,
    serial: i64,
    pub(super) terraform_version: Option<String>,
    resources: Vec<Resource>,
    outputs: BTreeMap<String, IgnoredAny>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Resource {
    module: String,
    mode: String,
    r#type: String,
    name: String,
    instances: Vec<Instance>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Instance {
    index_key: Value,
    status: String,
    #[serde(deserialize_with = "digest")]
    attributes: String,
}

impl Contents {
    pub(super) fn version(&self) -> Option<(String, i64)> {
        (!self.lineage.is_empty()).then(|| (self.lineage.clone(), self.serial))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.resources.is_empty() && self.outputs.is_empty()
    }

    /// A digest of the managed resource instances, except for those with these [`instance_key`]s.
    pub(super) fn digest_without(&self, keys: &BTreeSet<String>) -> Sha256Digest {
        let mut instances = BTreeSet::new();
        for resource in self.resources.iter().filter(|resource| resource.mode == "managed") {
            for instance in &resource.instances {
                let key =
                    json!([resource.module, resource.r#type, resource.name, instance.index_key]).to_string();
                if !keys.contains(&key) {
                    instances.insert((key, &instance.status, &instance.attributes));
                }
            }
        }
        Sha256Digest::of(json!(instances).to_string().as_bytes())
    }
}

/// Whether a state has neither resources nor outputs, as after a destroy.
pub(crate) fn is_empty(state: &[u8]) -> bool {
    serde_json::from_slice::<Contents>(state).is_ok_and(|contents| contents.is_empty())
}

/// The resources and module calls of a state's root module. `None` if it is not a readable state.
pub(crate) fn root_names(state: &[u8]) -> Option<BTreeSet<String>> {
    let contents = serde_json::from_slice::<Contents>(state)
        .ok()
        .filter(|contents| contents.terraform_version.is_some())?;
    let name = |one: &Resource| match one.module.split(['.', '[']).nth(1) {
        Some(call) => format!("module.{call}"),
        None => format!("{}.{}", one.r#type, one.name),
    };
    Some(contents.resources.iter().filter(|one| one.mode == "managed").map(name).collect())
}

/// Identifies the `resource` of a message of `apply -json`.
pub(crate) fn instance_key(resource: &Value) -> String {
    json!(["module", "resource_type", "resource_name", "resource_key"].map(|part| &resource[part]))
        .to_string()
}

fn digest<'de, D: Deserializer<'de>>(attributes: D) -> Result<String, D::Error> {
    // Not a `Value`, which refuses numbers and nesting that Terraform accepts.
    let text = Box::<serde_json::value::RawValue>::deserialize(attributes)?;
    Ok(Sha256Digest::of(String::from_iter(text.get().lines().map(str::trim)).as_bytes()).to_string())
}
