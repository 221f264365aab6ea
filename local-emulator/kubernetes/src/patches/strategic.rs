//! Strategic merge patches, which `kubectl apply` and helm 3 send: like a JSON merge patch, but lists merge by their kind,
//! and directives beginning with `$` delete, replace and order.

use serde_json::{Map, Value};

use super::lists::{ListKind, kind_of, same_item};

const DIRECTIVE: &str = "$patch";
const RETAIN_KEYS: &str = "$retainKeys";
const ORDER: &str = "$setElementOrder/";
const DELETE_VALUES: &str = "$deleteFromPrimitiveList/";

/// Merges a patch into a whole object.
pub(crate) fn merge(live: &mut Value, patch: &Value) {
    merge_value("", "", live, patch);
}

fn merge_value(parent: &str, field: &str, live: &mut Value, patch: &Value) {
    match patch {
        Value::Object(patch) => merge_object(field, live, patch),
        Value::Array(patch) => match kind_of(parent, field) {
            ListKind::Whole => *live = Value::Array(patch.clone()),
            ListKind::Values => {
                let live = as_array(live);
                let new: Vec<Value> = patch.iter().filter(|value| !live.contains(value)).cloned().collect();
                live.extend(new);
            }
            ListKind::Items(keys) => merge_items(field, as_array(live), patch, &keys[..1]),
        },
        _ => *live = patch.clone(),
    }
}

fn merge_object(field: &str, live: &mut Value, patch: &Map<String, Value>) {
    if patch.get(DIRECTIVE).is_some_and(|directive| directive == "replace") {
        let kept = patch.iter().filter(|(name, _)| !name.starts_with('$'));
        *live = Value::Object(kept.map(|(name, value)| (name.clone(), value.clone())).collect());
        return;
    }
    let live = as_object(live);
    if let Some(Value::Array(retained)) = patch.get(RETAIN_KEYS) {
        live.retain(|name, _| retained.iter().any(|retained| retained == name));
    }
    for (name, value) in patch {
        if let Some(list) = name.strip_prefix(DELETE_VALUES) {
            if let (Some(Value::Array(live)), Value::Array(gone)) = (live.get_mut(list), value) {
                live.retain(|value| !gone.contains(value));
            }
        } else if name.starts_with('$') {
            // Order comes last, when the lists have all their items.
        } else if value.is_null() || value[DIRECTIVE] == "delete" {
            live.remove(name);
        } else {
            merge_value(field, name, live.entry(name.clone()).or_insert(Value::Null), value);
        }
    }
    for (name, order) in patch {
        if let Some(list) = name.strip_prefix(ORDER)
            && let (Some(Value::Array(live)), Value::Array(order)) = (live.get_mut(list), order)
        {
            sort(live, order, kind_of(field, list));
        }
    }
}

fn merge_items(field: &str, live: &mut Vec<Value>, patch: &[Value], keys: &[&str]) {
    if patch.iter().any(|item| item[DIRECTIVE] == "replace") {
        live.clear();
    }
    for item in patch {
        let at = live.iter().position(|known| same_item(known, item, keys));
        match (item[DIRECTIVE].as_str(), at) {
            (Some("delete"), Some(at)) => drop(live.remove(at)),
            (Some("delete"), None) => {}
            // The list was replaced; this item only says so.
            (Some("replace"), _) if item.as_object().is_some_and(|item| item.len() == 1) => {}
            (_, Some(at)) => merge_value("", field, &mut live[at], item),
            (_, None) => {
                let mut new = Value::Null;
                merge_value("", field, &mut new, item);
                live.push(new);
            }
        }
    }
}

/// Items that the order does not name keep their places behind the others.
fn sort(live: &mut [Value], order: &[Value], kind: ListKind) {
    let place = |value: &Value| {
        let found = order.iter().position(|named| match kind {
            ListKind::Items(keys) => same_item(value, named, &keys[..1]),
            ListKind::Values | ListKind::Whole => value == named,
        });
        found.unwrap_or(order.len())
    };
    live.sort_by_key(place);
}

fn as_object(value: &mut Value) -> &mut Map<String, Value> {
    if !value.is_object() {
        *value = Value::Object(Map::new());
    }
    value.as_object_mut().expect("it was just made an object")
}

fn as_array(value: &mut Value) -> &mut Vec<Value> {
    if !value.is_array() {
        *value = Value::Array(Vec::new());
    }
    value.as_array_mut().expect("it was just made a list")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn containers_merge_by_name_and_environments_within_them() {
        let mut live = json!({ "spec": { "containers": [
            { "name": "web", "image": "a:1", "env": [{ "name": "A", "value": "1" }, { "name": "B", "value": "2" }] },
            { "name": "side", "image": "b:1" },
        ]}});
        let patch = json!({ "spec": {
            "$setElementOrder/containers": [{ "name": "new" }, { "name": "web" }],
            "containers": [
                { "name": "new", "image": "c:1" },
                { "name": "web", "image": "a:2", "env": [{ "name": "A", "$patch": "delete" }] },
                { "name": "side", "$patch": "delete" },
            ],
        }});
        merge(&mut live, &patch);
        let expected = json!({ "spec": { "containers": [
            { "name": "new", "image": "c:1" },
            { "name": "web", "image": "a:2", "env": [{ "name": "B", "value": "2" }] },
        ]}});
        assert_eq!(live, expected);
    }

    #[test]
    fn keys_that_are_not_retained_go_and_null_deletes() {
        let mut live =
            json!({ "spec": { "strategy": { "type": "RollingUpdate", "rollingUpdate": {} }, "x": 1 } });
        let patch =
            json!({ "spec": { "strategy": { "$retainKeys": ["type"], "type": "Recreate" }, "x": null } });
        merge(&mut live, &patch);
        assert_eq!(live, json!({ "spec": { "strategy": { "type": "Recreate" } } }));
    }

    #[test]
    fn single_values_are_deleted_from_lists_and_other_lists_are_replaced() {
        let mut live = json!({ "metadata": { "finalizers": ["a", "b"] }, "spec": { "rules": [1, 2] } });
        let patch = json!({
            "metadata": { "$deleteFromPrimitiveList/finalizers": ["a"], "finalizers": ["c"] },
            "spec": { "rules": [3] },
        });
        merge(&mut live, &patch);
        assert_eq!(live, json!({ "metadata": { "finalizers": ["b", "c"] }, "spec": { "rules": [3] } }));
    }
}
