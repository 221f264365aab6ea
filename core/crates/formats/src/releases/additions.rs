//! Fields that users added to an object, or edited in it. Helm leaves additions alone, so no dry run shows them.

use serde_json::{Map, Value};

use super::fields::{list, text};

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
                let is_item = has_key(key);
                let Some(at) = items.iter().position(&is_item) else { continue };
                match list(manifest).find(|item| is_item(item)) {
                    None if inner.get(".").is_some() => drop(items.remove(at)),
                    found => remove(inner, &mut items[at], found.unwrap_or(&Value::Null)),
                }
            }
            _ => {}
        }
    }
}

/// Whether a live workload's pod spec differs from the manifest's for another reason than defaults and admission webhooks,
/// whose changes belong to the field manager of the request.
pub(super) fn has_edited_pod_spec(workload: &Value, manifest: &Value) -> bool {
    let (live, declared) = (&workload["spec"]["template"]["spec"], &manifest["spec"]["template"]["spec"]);
    let mut others = list(&workload["metadata"]["managedFields"])
        .filter(|entry| !text(&entry["manager"]).contains("helm"));
    others.any(|entry| differs(&entry["fieldsV1"]["f:spec"]["f:template"]["f:spec"], live, declared))
        || lacks_items(live, declared)
}

/// Whether one of the `managed` fields has another value in the manifest.
fn differs(managed: &Value, live: &Value, manifest: &Value) -> bool {
    let Some(managed) = managed.as_object() else { return false };
    if managed.is_empty() {
        return live != manifest;
    }
    managed.iter().any(|(name, inner)| match name.split_once(':') {
        Some(("f", field)) => differs(inner, &live[field], &manifest[field]),
        Some(("k", key)) => {
            let [live, manifest] = [live, manifest].map(|all| list(all).find(|item| has_key(key)(item)));
            differs(inner, live.unwrap_or(&Value::Null), manifest.unwrap_or(&Value::Null))
        }
        _ => false,
    })
}

/// A removal leaves no field manager. Other absent fields are no evidence, because the API server drops unknown ones.
fn lacks_items(live: &Value, manifest: &Value) -> bool {
    match manifest {
        Value::Object(fields) => fields.iter().any(|(name, value)| lacks_items(&live[name], value)),
        Value::Array(items) => items.iter().filter(|item| item["name"].is_string()).any(|item| {
            list(live).find(|own| own["name"] == item["name"]).is_none_or(|own| lacks_items(own, item))
        }),
        _ => false,
    }
}

/// A manifest can omit a key field that has a default, such as a port's protocol.
fn has_key(key: &str) -> impl Fn(&Value) -> bool + use<> {
    let key: Map<String, Value> = serde_json::from_str(key).unwrap_or_default();
    move |item| key.iter().all(|(name, value)| item.get(name).is_none_or(|own| own == value))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_change_by_another_field_manager_or_a_removed_item_is_an_edit() {
        let workload = |env: Value, manager: &str| {
            let owned = json!({ "f:containers": { r#"k:{"name":"web"}"#: { "f:env": {
                r#"k:{"name":"A"}"#: { "f:value": {} }, r#"k:{"name":"B"}"#: { ".": {}, "f:value": {} },
            } } } });
            let fields = json!({ "f:spec": { "f:template": { "f:spec": owned } } });
            json!({
                "metadata": { "managedFields": [{ "manager": manager, "fieldsV1": fields }] },
                "spec": { "template": { "spec": { "containers": [{ "name": "web", "env": env }] } } },
            })
        };
        let variable = |name: &str, value: &str| json!({ "name": name, "value": value });
        let manifest = workload(json!([variable("A", "1")]), "");
        for (env, manager, is_edited) in [
            (json!([variable("A", "1")]), "kubectl-set", false),
            (json!([variable("A", "1"), variable("B", "injected")]), "helm", false),
            (json!([variable("A", "1"), variable("B", "added")]), "kubectl-set", true),
            (json!([variable("A", "2")]), "k9s", true),
            (json!([]), "helm", true),
        ] {
            assert_eq!(has_edited_pod_spec(&workload(env.clone(), manager), &manifest), is_edited, "{env}");
        }
    }
}
