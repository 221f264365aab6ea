//! The requests for a server-side dry run of one object. The API server merges, defaults and validates them.

use serde_json::{Map, Value, json};

use super::lists::merge_key;
use super::objects::{MANAGED_BY, Object, RELEASE_NAME, RELEASE_NAMESPACE};
use super::settings::ReleaseName;

/// How an existing object is updated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PatchType {
    /// Server-side apply, as Helm 4 does.
    Apply,
    /// A strategic merge patch, as Helm 3 sends for built-in kinds.
    Strategic,
    /// A JSON merge patch, for custom resources.
    Merge,
}

impl Object {
    /// The object as Helm submits it, with the release's ownership metadata.
    pub fn submitted(&self, release: &ReleaseName) -> Value {
        let mut body = self.body.clone();
        let metadata = &mut body["metadata"];
        for (field, name, value) in [
            ("labels", MANAGED_BY, "Helm"),
            ("annotations", RELEASE_NAME, &release.name),
            ("annotations", RELEASE_NAMESPACE, &release.namespace),
        ] {
            // Anything but a map is left for the server to reject.
            if metadata[field].is_null() || metadata[field].is_object() {
                metadata[field][name] = value.into();
            }
        }
        if let (Some(metadata), None) = (metadata.as_object_mut(), &self.key.namespace) {
            metadata.remove("namespace");
        }
        remove_placeholders(&mut body);
        body
    }
}

/// The patch that sets every field of `next`, and removes those that only `last` has. Other fields are left alone.
pub fn patch(patch_type: PatchType, last: Option<&Value>, next: &Value) -> Value {
    if patch_type == PatchType::Apply {
        return next.clone();
    }
    let kind = (patch_type == PatchType::Strategic).then(|| next["kind"].as_str().unwrap_or_default());
    field_patch(kind, ("", ""), last.unwrap_or(&Value::Null), next)
}

/// `kind` is set for a strategic merge patch. The items of a list have the list's name as their `field`.
fn field_patch(kind: Option<&str>, (parent, field): (&str, &str), last: &Value, next: &Value) -> Value {
    match next {
        // The only map that is replaced, not merged.
        Value::Object(_) if kind == Some("PodDisruptionBudget") && field == "selector" => next.clone(),
        Value::Object(fields) => {
            let removed = last.as_object().into_iter().flat_map(Map::keys);
            let mut patch: Map<_, _> = removed.map(|name| (name.clone(), Value::Null)).collect();
            for (name, value) in fields {
                patch.insert(name.clone(), field_patch(kind, (field, name), &last[name], value));
            }
            // Drops the defaults of another strategy type.
            if kind == Some("Deployment") && (parent, field) == ("spec", "strategy") && !fields.is_empty() {
                patch.insert("$retainKeys".into(), fields.keys().cloned().collect());
            }
            Value::Object(patch)
        }
        Value::Array(items) => {
            let Some(key) = kind.and(merge_key(parent, field)) else { return next.clone() };
            let last = last.as_array().map_or(&[][..], Vec::as_slice);
            // Items with the same key, such as one port for TCP and UDP, would be merged into one.
            if has_duplicates(items, key) || has_duplicates(last, key) {
                return items.iter().cloned().chain([json!({ "$patch": "replace" })]).collect();
            }
            let set = items.iter().map(|item| {
                let earlier = last.iter().find(|earlier| earlier[key] == item[key]);
                field_patch(kind, (parent, field), earlier.unwrap_or(&Value::Null), item)
            });
            let removed = last.iter().filter(|earlier| items.iter().all(|item| item[key] != earlier[key]));
            set.chain(removed.map(|earlier| json!({ key: earlier[key], "$patch": "delete" }))).collect()
        }
        _ => next.clone(),
    }
}

fn has_duplicates(items: &[Value], key: &str) -> bool {
    items.iter().enumerate().any(|(at, item)| items[..at].iter().any(|other| other[key] == item[key]))
}

/// Removes empty fields that a controller fills in right after every apply.
fn remove_placeholders(body: &mut Value) {
    let Value::Object(fields) = body else { return };
    if fields.contains_key("aggregationRule") {
        fields.remove("rules");
    }
    let remove_empty_bundle = |holder: Option<&mut Value>| {
        if let Some(Value::Object(holder)) = holder {
            holder.retain(|name, value| name != "caBundle" || value != "");
        }
    };
    for webhook in body.get_mut("webhooks").and_then(Value::as_array_mut).into_iter().flatten() {
        remove_empty_bundle(webhook.get_mut("clientConfig"));
    }
    remove_empty_bundle(body.pointer_mut("/spec/conversion/webhook/clientConfig"));
    remove_empty_bundle(body.get_mut("spec"));
}
