//! Reads the fields that Kubernetes objects have in common. A missing field reads as empty.

use serde_json::Value;

pub(super) fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(super) fn condition<'a>(object: &'a Value, kind: &str, status: &str) -> Option<&'a Value> {
    list(&object["status"]["conditions"]).find(|one| one["type"] == kind && one["status"] == status)
}

/// The reason and the message of a condition or a container's state.
pub(super) fn explanation(state: &Value) -> Option<String> {
    let parts = ["reason", "message"].map(|field| text(&state[field]));
    let parts = Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty()));
    (!parts.is_empty()).then(|| parts.join(": "))
}

/// Whether a value at any depth equals `name`.
pub(super) fn mentions(value: &Value, name: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| mentions(item, name)),
        Value::Object(fields) => fields.values().any(|field| mentions(field, name)),
        _ => value == name,
    }
}
