//! Resources that are files on the machine that runs Terraform. Every run has a new checkout, so every plan creates them.

use std::collections::HashSet;

use serde_json::Value;

use super::paths::differences_from;
use super::{list, state_resources, without_keys};

const TYPES: [&str; 4] = ["local_file", "local_sensitive_file", "archive_file", "template_dir"];

/// Whether resources of this type exist only in the checkout of the run that created them.
pub fn is_local_file(resource_type: &str) -> bool {
    TYPES.contains(&resource_type)
}

/// Whether an entry of `resource_drift` is a local file that is missing.
pub(super) fn is_missing(drift: &Value) -> bool {
    drift["type"].as_str().is_some_and(is_local_file) && drift["change"]["after"].is_null()
}

/// Whether the plan would write a missing file differently than the last apply did.
pub(super) fn differs(drift: &Value, planned: &Value) -> bool {
    differences_from(&drift["change"]["before"], planned).iter().any(|difference| difference.after.is_some())
}

/// The addresses of the resources that depend on a missing file, directly or not.
pub(super) fn dependents(plan: &Value) -> HashSet<&str> {
    let missing = list(&plan["resource_drift"]).iter().filter(|drift| is_missing(drift));
    let files: HashSet<String> =
        missing.filter_map(|drift| drift["address"].as_str()).map(without_keys).collect();
    if files.is_empty() {
        return HashSet::new();
    }
    let depends = |resource: &&Value| {
        list(&resource["depends_on"]).iter().filter_map(Value::as_str).any(|address| files.contains(address))
    };
    state_resources(plan)
        .into_iter()
        .filter(depends)
        .filter_map(|resource| resource["address"].as_str())
        .collect()
}
