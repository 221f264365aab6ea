//! An approximation of an updated object, for when no dry run is available. It knows no defaults.

use serde_json::Value;

use super::lists::names;

/// The live object with the fields of `next`, and without those that only `last` has.
pub(super) fn estimate(last: &Value, next: &Value, live: &Value) -> Value {
    let mut after = overlay("", last, next, live);
    after["apiVersion"] = live["apiVersion"].clone();
    if let Value::Object(fields) = &mut after {
        fields.remove("status");
    }
    after
}

fn overlay(field: &str, last: &Value, next: &Value, live: &Value) -> Value {
    match (next, live) {
        (Value::Object(next), Value::Object(live)) => {
            let mut after = live.clone();
            after.retain(|name, _| last.get(name).is_none());
            for (name, value) in next {
                match live.get(name) {
                    Some(live) => after.insert(name.clone(), overlay(name, &last[name], value, live)),
                    None if last[name] == *value && is_empty(value) => None,
                    None => after.insert(name.clone(), value.clone()),
                };
            }
            Value::Object(after)
        }
        (Value::Array(next), Value::Array(live)) => {
            let last = last.as_array().map_or(&[][..], Vec::as_slice);
            let ids = |items: &[Value]| {
                names(field, items).unwrap_or_else(|| (0..items.len()).map(|at| at.to_string()).collect())
            };
            let (last_ids, next_ids, live_ids) = (ids(last), ids(next), ids(live));
            let find = |ids: &[String], id| ids.iter().position(|other| other == id);
            let set = next.iter().zip(&next_ids).map(|(item, id)| {
                let last = find(&last_ids, id).map_or(&Value::Null, |at| &last[at]);
                find(&live_ids, id).map_or_else(|| item.clone(), |at| overlay(field, last, item, &live[at]))
            });
            let is_named = names(field, live).is_some();
            let added = live.iter().zip(&live_ids);
            let added = added.filter(|(_, id)| is_named && !last_ids.contains(id) && !next_ids.contains(id));
            set.chain(added.map(|(item, _)| item.clone())).collect()
        }
        // The server rewrites quantities: `1000m` becomes `1`.
        _ if last == next && quantity(next).is_some_and(|given| Some(given) == quantity(live)) => {
            live.clone()
        }
        _ => next.clone(),
    }
}

/// Whether the server may omit a value.
pub(super) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
        _ => *value == "" || *value == false || *value == 0,
    }
}

/// A Kubernetes quantity, rounded so that equal ones compare equal.
fn quantity(value: &Value) -> Option<String> {
    amount(value).map(|amount| format!("{amount:.12e}"))
}

/// A Kubernetes quantity in its base unit.
pub(super) fn amount(value: &Value) -> Option<f64> {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let power = |units: &[&str]| i32::try_from(units.iter().position(|known| *known == unit)?).ok();
    let binary = power(&["", "Ki", "Mi", "Gi", "Ti", "Pi"]).map(|power| 1024f64.powi(power));
    let decimal = power(&["m", "", "k", "M", "G", "T", "P"]).map(|power| 1000f64.powi(power - 1));
    Some(number.parse::<f64>().ok()? * binary.or(decimal)?)
}
