//! Which entries of `resource_drift` are drift that the plan acts on.
//!
//! Terraform reports every difference that a refresh finds: `null` that became `{}`, a computed attribute, or one that
//! another resource of the same apply set (`aws_s3_bucket_versioning` changes `versioning` of its bucket). `findings`
//! decides which of them count, for both a run's summary and the drift report. A refresh-only plan has no
//! `resource_changes`, so each of its differences counts, except between `null` and an empty value, and
//! except a tag that only moves between `tags` and the default tags.

pub mod additions;
mod findings;
mod local_files;
mod model;
mod outputs;
pub(super) mod paths;
mod restorations;

pub(super) use findings::counted;
pub use findings::find_drift;
pub use local_files::is_local_file;
pub use model::{DriftType, PlanDrift, ResourceDrift};
pub use restorations::{Restoration, RestoredAttribute, find_restoration};
use serde_json::Value;

pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// The managed resources of the refreshed state, in all modules.
fn state_resources(plan: &Value) -> Vec<&Value> {
    let (mut modules, mut resources) = (vec![&plan["prior_state"]["values"]["root_module"]], Vec::new());
    while let Some(module) = modules.pop() {
        resources.extend(list(&module["resources"]).iter().filter(|resource| resource["mode"] != "data"));
        modules.extend(list(&module["child_modules"]).iter().rev());
    }
    resources
}

/// The address of a resource in the configuration: `module.a.x.y` for `module.a["k"].x.y[0]`.
pub(super) fn without_keys(address: &str) -> String {
    let (mut plain, mut rest) = (String::new(), address);
    while let Some((before, key)) = rest.split_once('[') {
        plain.push_str(before);
        // A quoted key can contain brackets.
        let mut values = serde_json::Deserializer::from_str(key).into_iter::<Value>();
        let end = if matches!(values.next(), Some(Ok(_))) { values.byte_offset() } else { 0 };
        rest = key[end..].split_once(']').map_or("", |(_, after)| after);
    }
    plain + rest
}
