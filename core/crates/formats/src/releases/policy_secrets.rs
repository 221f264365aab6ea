//! The Secret values in a policy's input, which are removed from its findings.

use serde_json::Value;

use super::Manifest;
use crate::plans::SensitiveValues;

/// Helm's own annotations hold the release name and hook events, which the plan shows anyway.
const HELM_ANNOTATIONS: [&str; 2] = ["helm.sh/", "meta.helm.sh/"];

/// Adds the data and annotations of every Secret in a Helm plan: rendered, live or from the last revision.
pub fn add_secret_values(plan: &Value, values: &mut SensitiveValues) {
    let list = |name: &str| plan[name].as_array().into_iter().flatten();
    let changes = list("resource_changes").chain(list("resource_drift"));
    let sides = changes.flat_map(|entry| [&entry["change"]["before"], &entry["change"]["after"]]);
    let objects: Vec<Value> = list("manifests").chain(sides).cloned().collect();
    let secrets = Manifest::of_secrets(&objects, "");
    secrets.secret_texts().iter().for_each(|text| values.add(text));
    for secret in secrets.objects() {
        for (name, value) in secret.body["metadata"]["annotations"].as_object().into_iter().flatten() {
            if let Some(value) = value.as_str()
                && !HELM_ANNOTATIONS.iter().any(|prefix| name.starts_with(prefix))
            {
                values.add(value);
            }
        }
    }
}
