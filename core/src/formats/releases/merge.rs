//! What an object becomes when Helm gives the cluster a new version of it.
//!
//! Three sides: what was given last, what is given now, what is live. Live fields that nobody gave stay: the server or
//! a controller filled them in. Fields that were given and are not any more go.

use serde_json::{Map, Value};

use super::lists::{names, shared};
use super::objects::ObjectKey;
use super::scalars::{is_amount, is_empty, is_same};

/// Fields that the server keeps even if they are empty or false.
const KEPT: [&str; 18] = [
    "allowPrivilegeEscalation",
    "automountServiceAccountToken",
    "backoffLimit",
    "defaultMode",
    "enableServiceLinks",
    "fsGroup",
    "hostUsers",
    "immutable",
    "minReplicas",
    "optional",
    "partition",
    "privileged",
    "readOnlyRootFilesystem",
    "replicas",
    "runAsGroup",
    "runAsNonRoot",
    "runAsUser",
    "suspend",
];

/// Where in an object we are.
#[derive(Clone, Copy)]
struct Place<'a> {
    /// The field's name; that of the list, for its items.
    field: &'a str,
    /// Whether values here are amounts.
    is_amount: bool,
    /// Whether items of a list that nobody gave stay. Custom resources get the whole list anew.
    keeps_items: bool,
}

impl<'a> Place<'a> {
    fn at(self, field: &'a str) -> Self {
        Self { field, is_amount: self.is_amount || is_amount(field), ..self }
    }
}

/// The live object as it will be. `last` is `None` if the release has not given it before.
pub(super) fn merge(key: &ObjectKey, last: Option<&Value>, next: &Value, live: &Value) -> Value {
    let is_own = !key.group.contains('.') || key.group.ends_with(".k8s.io");
    let root = Place { field: "", is_amount: false, keeps_items: is_own };
    let (Value::Object(next), Value::Object(live)) = (next, live) else { return next.clone() };
    let mut merged = fields(root, last.and_then(Value::as_object), next, live);
    // The same object in another version of its group is no change, and what the server says of it is not ours to give.
    for field in ["apiVersion", "status"] {
        match live.get(field) {
            Some(value) => merged.insert(field.into(), value.clone()),
            None => merged.remove(field),
        };
    }
    Value::Object(merged)
}

fn fields(
    place: Place<'_>,
    last: Option<&Map<String, Value>>,
    next: &Map<String, Value>,
    live: &Map<String, Value>,
) -> Map<String, Value> {
    let before = |name: &str| last.and_then(|last| last.get(name));
    let mut merged = Map::new();
    for (name, value) in next {
        // Amounts are looked for in specifications only: elsewhere the same names are people's own.
        let inner = if place.field.is_empty() && name != "spec" {
            Place { field: name, ..place }
        } else {
            place.at(name)
        };
        if let Some(value) = one(inner, before(name), value, live.get(name)) {
            merged.insert(name.clone(), value);
        }
    }
    for (name, value) in live {
        if !next.contains_key(name) && before(name).is_none() {
            merged.insert(name.clone(), value.clone());
        }
    }
    merged
}

/// `None` if the server leaves the field out.
fn one(place: Place<'_>, last: Option<&Value>, next: &Value, live: Option<&Value>) -> Option<Value> {
    let Some(live) = live else {
        let was_left_out = last == Some(next) && is_empty(next) && !KEPT.contains(&place.field);
        return (!was_left_out).then(|| next.clone());
    };
    Some(match (next, live) {
        (Value::Object(next), Value::Object(live)) => {
            Value::Object(fields(place, last.and_then(Value::as_object), next, live))
        }
        (Value::Array(next), Value::Array(live)) => {
            let last = last.and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
            Value::Array(items(place, last, next, live))
        }
        _ if is_same(next, live, place.is_amount) => live.clone(),
        _ => next.clone(),
    })
}

fn items(place: Place<'_>, last: &[Value], next: &[Value], live: &[Value]) -> Vec<Value> {
    match (names(place.field, next), names(place.field, live)) {
        (Some(next_names), Some(live_names)) => {
            let last = Named { names: names(place.field, last).unwrap_or_default(), items: last };
            let next = Named { names: next_names, items: next };
            named_items(place, &last, &next, &Named { names: live_names, items: live })
        }
        _ => placed_items(place, last, next, live),
    }
}

struct Named<'a> {
    names: Vec<String>,
    items: &'a [Value],
}

impl<'a> Named<'a> {
    fn get(&self, name: &String) -> Option<&'a Value> {
        self.names.iter().position(|other| other == name).map(|at| &self.items[at])
    }
}

/// In the live order, unless the new one differs: then whoever gave it meant something by it.
fn named_items(place: Place<'_>, last: &Named<'_>, next: &Named<'_>, live: &Named<'_>) -> Vec<Value> {
    let merged = |name: &String| one(place, last.get(name), next.get(name)?, live.get(name));
    let stays = |name: &String| {
        let is_foreign = place.keeps_items && next.get(name).is_none() && last.get(name).is_none();
        live.get(name).filter(|_| is_foreign).cloned()
    };
    if shared(&next.names, &live.names) == shared(&live.names, &next.names) {
        let new = next.names.iter().filter(|name| live.get(name).is_none());
        let live = live.names.iter().filter_map(|name| merged(name).or_else(|| stays(name)));
        live.chain(new.filter_map(merged)).collect()
    } else {
        next.names.iter().filter_map(merged).chain(live.names.iter().filter_map(stays)).collect()
    }
}

/// Items that are known by their place: an equally long list is compared item by item; else an item keeps what the server
/// filled in if there is a live one that it would not change.
fn placed_items(place: Place<'_>, last: &[Value], next: &[Value], live: &[Value]) -> Vec<Value> {
    if next.len() == live.len() {
        let pairs = next.iter().zip(live).enumerate();
        return pairs.filter_map(|(at, (next, live))| one(place, last.get(at), next, Some(live))).collect();
    }
    let kept = |next: &Value| {
        live.iter().find(|live| one(place, Some(next), next, Some(live)).as_ref() == Some(*live)).cloned()
    };
    next.iter().map(|next| kept(next).unwrap_or_else(|| next.clone())).collect()
}
