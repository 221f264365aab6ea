//! Server-side apply: who owns which field, and what follows from it.
//!
//! A manager that applies owns what it sends; what it sent last time and no longer sends goes, unless others own it, too. A
//! field that another manager owns with another value is a conflict, or is taken by force. Other writes own what they change.

use chrono::{SecondsFormat, Utc};
use serde_json::{Value, json};

use super::fields::{self, Fields};
use super::lists::{ListKind, is_whole, kind_of, same_item};

const MANAGED: &str = "managedFields";

/// How a manager came to its fields.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Apply,
    Update,
}

impl Operation {
    fn as_str(self) -> &'static str {
        match self {
            Self::Apply => "Apply",
            Self::Update => "Update",
        }
    }
}

/// The object after `manager` applied this configuration; the owners and paths that stand against it, otherwise.
pub(crate) fn apply(
    live: &Value,
    configuration: &Value,
    manager: &str,
    is_forced: bool,
) -> Result<Value, Vec<(String, String)>> {
    let wanted = fields::of_object(configuration);
    let mut entries = entries(live);
    let mut conflicts = Vec::new();
    for entry in entries.iter_mut().filter(|entry| !is_of(entry, manager, Operation::Apply)) {
        let shared = fields::intersection(&wanted, &owned(entry));
        let contested = fields::differing(&shared, Some(configuration), Some(live));
        if is_forced {
            entry["fieldsV1"] = Value::Object(fields::difference(&owned(entry), &contested));
        } else {
            let owner = entry["manager"].as_str().unwrap_or_default().to_owned();
            conflicts.extend(fields::paths(&contested, "").into_iter().map(|path| (owner.clone(), path)));
        }
    }
    if !conflicts.is_empty() {
        return Err(conflicts);
    }
    let mut object = live.clone();
    merge("", "", &mut object, configuration);
    let before = entries.iter().find(|entry| is_of(entry, manager, Operation::Apply)).map(owned);
    let mut dropped = fields::difference(&before.unwrap_or_default(), &wanted);
    for entry in entries.iter().filter(|entry| !is_of(entry, manager, Operation::Apply)) {
        dropped = fields::difference(&dropped, &owned(entry));
    }
    fields::remove(&mut object, &dropped);
    set_owned(&mut entries, manager, Operation::Apply, wanted, configuration);
    keep(&mut object, entries);
    Ok(object)
}

/// Notes that `manager` made `new` of `old` in another way than by applying.
pub(crate) fn note_update(old: &Value, new: &mut Value, manager: &str) {
    let changed = fields::differing(&fields::of_object(new), Some(old), Some(new));
    let gone = fields::difference(&fields::of_object(old), &fields::of_object(new));
    let mut entries = entries(new);
    for entry in &mut entries {
        let rest = fields::difference(&fields::difference(&owned(entry), &changed), &gone);
        entry["fieldsV1"] = Value::Object(rest);
    }
    if !changed.is_empty() {
        let known = entries.iter().find(|entry| is_of(entry, manager, Operation::Update)).map(owned);
        let mut all = known.unwrap_or_default();
        fields::unite(&mut all, &changed);
        set_owned(&mut entries, manager, Operation::Update, all, new);
    }
    keep(new, entries);
}

fn entries(object: &Value) -> Vec<Value> {
    object["metadata"][MANAGED].as_array().cloned().unwrap_or_default()
}

fn owned(entry: &Value) -> Fields {
    entry["fieldsV1"].as_object().cloned().unwrap_or_default()
}

fn is_of(entry: &Value, manager: &str, operation: Operation) -> bool {
    entry["manager"] == manager && entry["operation"] == operation.as_str()
}

/// The time moves only with the fields: applying the same again changes nothing.
fn set_owned(entries: &mut Vec<Value>, manager: &str, operation: Operation, all: Fields, object: &Value) {
    let at = entries.iter().position(|entry| is_of(entry, manager, operation));
    if at.is_some_and(|at| owned(&entries[at]) == all) {
        return;
    }
    let entry = json!({
        "manager": manager,
        "operation": operation.as_str(),
        "apiVersion": object["apiVersion"],
        "time": Utc::now().to_rfc3339_opts(SecondsFormat::Secs, true),
        "fieldsType": "FieldsV1",
        "fieldsV1": all,
    });
    match at {
        Some(at) => entries[at] = entry,
        None => entries.push(entry),
    }
}

fn keep(object: &mut Value, mut entries: Vec<Value>) {
    entries.retain(|entry| entry["fieldsV1"].as_object().is_some_and(|fields| !fields.is_empty()));
    object["metadata"][MANAGED] = Value::Array(entries);
}

fn merge(parent: &str, field: &str, live: &mut Value, wanted: &Value) {
    match (live, wanted, kind_of(parent, field)) {
        (Value::Object(live), Value::Object(wanted), _) if !is_whole(field) => {
            for (name, value) in wanted {
                merge(field, name, live.entry(name.clone()).or_insert(Value::Null), value);
            }
        }
        (Value::Array(live), Value::Array(wanted), ListKind::Items(keys)) => {
            for item in wanted {
                match live.iter_mut().find(|known| same_item(known, item, keys)) {
                    Some(known) => merge("", field, known, item),
                    None => live.push(item.clone()),
                }
            }
        }
        (Value::Array(live), Value::Array(wanted), ListKind::Values) => {
            let new: Vec<Value> = wanted.iter().filter(|value| !live.contains(value)).cloned().collect();
            live.extend(new);
        }
        (live, wanted, _) => *live = wanted.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn containers(images: &[(&str, &str)]) -> Value {
        let items: Vec<Value> =
            images.iter().map(|(name, image)| json!({ "name": name, "image": image })).collect();
        json!({ "spec": { "containers": items } })
    }

    #[test]
    fn what_a_manager_no_longer_applies_goes_unless_somebody_else_owns_it() {
        let nothing = json!({ "metadata": {} });
        let first = apply(&nothing, &containers(&[("a", "a:1"), ("b", "b:1")]), "helm", false).unwrap();
        let shared = apply(&first, &containers(&[("b", "b:1")]), "team", false).unwrap();
        let rest = apply(&shared, &containers(&[]), "helm", false).unwrap();
        assert_eq!(rest["spec"], containers(&[("b", "b:1")])["spec"]);
    }

    #[test]
    fn another_value_for_a_field_of_somebody_else_is_a_conflict_that_force_wins() {
        let nothing = json!({ "metadata": {} });
        let applied = apply(&nothing, &containers(&[("a", "a:1")]), "helm", false).unwrap();
        let mut edited = applied.clone();
        edited["spec"]["containers"][0]["image"] = json!("a:2");
        note_update(&applied, &mut edited, "kubectl-edit");
        let again = containers(&[("a", "a:1")]);
        let path = ".spec.containers[name=\"a\"].image".to_owned();
        assert_eq!(apply(&edited, &again, "helm", false), Err(vec![("kubectl-edit".to_owned(), path)]));
        let forced = apply(&edited, &again, "helm", true).unwrap();
        assert_eq!(forced["spec"], again["spec"]);
        assert_eq!(entries(&forced).len(), 1);
    }

    #[test]
    fn applying_the_same_again_changes_nothing() {
        let nothing = json!({ "metadata": {} });
        let once = apply(&nothing, &containers(&[("a", "a:1")]), "helm", false).unwrap();
        assert_eq!(apply(&once, &containers(&[("a", "a:1")]), "helm", false).unwrap(), once);
    }
}
