//! Sets of fields, in the form that `metadata.managedFields` has: a tree whose steps are `f:name`, `k:{"name":"web"}` for an
//! item of a list and `v:"x"` for a value of one; `.` stands for the item itself. A step with nothing below it is a leaf.

use serde_json::{Map, Value, json};

use super::lists::{ListKind, is_whole, key_value, kind_of, same_item};

/// A set of fields.
pub(crate) type Fields = Map<String, Value>;

const ITEM_ITSELF: &str = ".";
/// The metadata that managers own; the rest is the server's.
const METADATA: [&str; 4] = ["annotations", "finalizers", "labels", "ownerReferences"];
const UNOWNED: [&str; 3] = ["apiVersion", "kind", "status"];

/// Every field that the object sets and a manager may own.
pub(crate) fn of_object(object: &Value) -> Fields {
    let mut fields = Fields::new();
    for (name, value) in object.as_object().into_iter().flatten() {
        if name == "metadata" {
            let owned = value.as_object().into_iter().flatten();
            let owned = owned.filter(|(name, _)| METADATA.contains(&name.as_str()));
            let below: Fields =
                owned.map(|(name, value)| (format!("f:{name}"), of_value("metadata", name, value))).collect();
            if !below.is_empty() {
                fields.insert("f:metadata".to_owned(), Value::Object(below));
            }
        } else if !UNOWNED.contains(&name.as_str()) {
            fields.insert(format!("f:{name}"), of_value("", name, value));
        }
    }
    fields
}

fn of_value(parent: &str, field: &str, value: &Value) -> Value {
    match (value, kind_of(parent, field)) {
        (Value::Object(members), _) if !is_whole(field) => {
            members.iter().map(|(name, value)| (format!("f:{name}"), of_value(field, name, value))).collect()
        }
        (Value::Array(items), ListKind::Items(keys)) => {
            let step = |item: &Value| {
                let key: Map<String, Value> =
                    keys.iter().map(|&key| (key.to_owned(), key_value(item, key))).collect();
                format!("k:{}", Value::Object(key))
            };
            let below = |item: &Value| {
                let mut below = of_value("", field, item);
                below[ITEM_ITSELF] = json!({});
                below
            };
            items.iter().map(|item| (step(item), below(item))).collect()
        }
        (Value::Array(values), ListKind::Values) => {
            values.iter().map(|value| (format!("v:{value}"), json!({}))).collect()
        }
        _ => json!({}),
    }
}

fn below(value: &Value) -> Option<&Fields> {
    value.as_object().filter(|below| !below.is_empty())
}

/// The value that one step leads to.
fn follow<'a>(value: Option<&'a Value>, step: &str) -> Option<&'a Value> {
    let value = value?;
    let (kind, rest) = step.split_once(':')?;
    match kind {
        "f" => value.get(rest),
        _ => {
            let wanted: Value = serde_json::from_str(rest).ok()?;
            value.as_array()?.iter().find(|item| is_wanted(item, &wanted))
        }
    }
}

fn is_wanted(item: &Value, wanted: &Value) -> bool {
    match wanted {
        Value::Object(keys) => {
            let keys: Vec<&str> = keys.keys().map(String::as_str).collect();
            same_item(item, wanted, &keys)
        }
        _ => item == wanted,
    }
}

/// Those of the fields whose values are not the same in both objects.
pub(crate) fn differing(fields: &Fields, one: Option<&Value>, other: Option<&Value>) -> Fields {
    let mut result = Fields::new();
    for (step, inner) in fields {
        if step == ITEM_ITSELF {
            if one.is_some() != other.is_some() {
                result.insert(step.clone(), json!({}));
            }
            continue;
        }
        let (one, other) = (follow(one, step), follow(other, step));
        match below(inner) {
            None if one != other => drop(result.insert(step.clone(), json!({}))),
            None => {}
            Some(inner) => {
                let inner = differing(inner, one, other);
                if !inner.is_empty() {
                    result.insert(step.clone(), Value::Object(inner));
                }
            }
        }
    }
    result
}

/// The fields that are in both.
pub(crate) fn intersection(one: &Fields, other: &Fields) -> Fields {
    let both = one.iter().filter_map(|(step, inner)| {
        let shared = match (below(inner), below(other.get(step)?)) {
            (Some(inner), Some(others)) => {
                Some(intersection(inner, others)).filter(|both| !both.is_empty())?
            }
            (None, None) => Fields::new(),
            // A list that is empty for one and has items for the other: no item is in both.
            _ => return None,
        };
        Some((step.clone(), Value::Object(shared)))
    });
    both.collect()
}

/// The fields that are in the first alone.
pub(crate) fn difference(one: &Fields, other: &Fields) -> Fields {
    let rest = one.iter().filter_map(|(step, inner)| match (below(inner), other.get(step).map(below)) {
        (_, None) | (Some(_), Some(None)) => Some((step.clone(), inner.clone())),
        (Some(inner), Some(Some(others))) => {
            let rest = difference(inner, others);
            (!rest.is_empty()).then(|| (step.clone(), Value::Object(rest)))
        }
        _ => None,
    });
    rest.collect()
}

/// Adds the fields of the second to the first.
pub(crate) fn unite(one: &mut Fields, other: &Fields) {
    for (step, inner) in other {
        match (one.get_mut(step).and_then(Value::as_object_mut), below(inner)) {
            (Some(known), Some(inner)) => unite(known, inner),
            (Some(_), None) => {}
            (None, _) => drop(one.insert(step.clone(), inner.clone())),
        }
    }
}

/// Takes the fields out of an object, and the items of lists that are named themselves.
pub(crate) fn remove(value: &mut Value, fields: &Fields) {
    for (step, inner) in fields {
        let Some((kind, rest)) = step.split_once(':') else { continue };
        match (value.as_array_mut(), below(inner)) {
            (Some(items), inner) if kind != "f" => {
                let Ok(wanted) = serde_json::from_str::<Value>(rest) else { continue };
                let Some(at) = items.iter().position(|item| is_wanted(item, &wanted)) else { continue };
                match inner {
                    Some(inner) if !inner.contains_key(ITEM_ITSELF) => remove(&mut items[at], inner),
                    _ => drop(items.remove(at)),
                }
            }
            (None, Some(inner)) => {
                let Some(member) = value.get_mut(rest) else { continue };
                remove(member, inner);
                let is_empty = member.as_object().is_some_and(Map::is_empty)
                    || member.as_array().is_some_and(Vec::is_empty);
                if is_empty {
                    value.as_object_mut().and_then(|members| members.remove(rest));
                }
            }
            (None, None) => drop(value.as_object_mut().and_then(|members| members.remove(rest))),
            (Some(_), _) => {}
        }
    }
}

/// The paths of the leaves, as people read them: `.spec.containers[name="web"].image`.
pub(crate) fn paths(fields: &Fields, parent: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for (step, inner) in fields {
        let path = match step.split_once(':') {
            Some(("f", name)) => format!("{parent}.{name}"),
            Some((_, key)) => format!("{parent}[{}]", item_name(key)),
            None => parent.to_owned(),
        };
        match below(inner) {
            Some(inner) => paths.extend(self::paths(inner, &path)),
            None => paths.push(path),
        }
    }
    paths
}

fn item_name(key: &str) -> String {
    match serde_json::from_str(key) {
        Ok(Value::Object(keys)) => {
            keys.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(",")
        }
        _ => format!("={key}"),
    }
}
