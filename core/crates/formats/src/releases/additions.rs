//! Fields that people added to an object with kubectl. Helm leaves them alone, so no dry run shows them.

use serde_json::{Map, Value};

/// The field managers of the kubectl commands that edit an object.
const MANAGERS: [&str; 5] =
    ["kubectl-annotate", "kubectl-edit", "kubectl-label", "kubectl-patch", "kubectl-set"];

/// Removes the fields that kubectl manages and the manifest does not have. `object` must have its `managedFields`.
pub(super) fn remove_additions(object: &mut Value, manifest: &Value) {
    let entries = object["metadata"]["managedFields"].as_array().cloned().unwrap_or_default();
    for entry in entries.iter().filter(|entry| MANAGERS.iter().any(|manager| entry["manager"] == *manager)) {
        remove(&entry["fieldsV1"], object, manifest);
    }
}

/// In `managed`, `f:NAME` is a field, `k:{…}` a list item with these key fields, and `.` the item itself.
fn remove(managed: &Value, value: &mut Value, manifest: &Value) {
    for (name, inner) in managed.as_object().into_iter().flatten() {
        match (name.split_once(':'), &mut *value) {
            (Some(("f", field)), Value::Object(fields)) => {
                if manifest.get(field).is_none() && inner.as_object().is_some_and(Map::is_empty) {
                    fields.remove(field);
                } else if let Some(value) = fields.get_mut(field) {
                    remove(inner, value, &manifest[field]);
                }
            }
            (Some(("k", key)), Value::Array(items)) => {
                let key: Map<String, Value> = serde_json::from_str(key).unwrap_or_default();
                // A manifest can omit a key field that has a default, such as a port's protocol.
                let is_item = |item: &Value| {
                    key.iter().all(|(name, value)| item.get(name).is_none_or(|own| own == value))
                };
                let Some(at) = items.iter().position(is_item) else { continue };
                match manifest.as_array().into_iter().flatten().find(|item| is_item(item)) {
                    None if inner.get(".").is_some() => drop(items.remove(at)),
                    found => remove(inner, &mut items[at], found.unwrap_or(&Value::Null)),
                }
            }
            _ => {}
        }
    }
}
