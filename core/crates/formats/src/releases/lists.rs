//! Which item of one list is which item of another: Kubernetes knows most of them by a field, not by their place.

use serde_json::Value;

/// Lists whose items are known by a field of theirs.
const KEYED: [(&str, &str); 18] = [
    ("containers", "name"),
    ("initContainers", "name"),
    ("ephemeralContainers", "name"),
    ("env", "name"),
    ("volumes", "name"),
    ("volumeMounts", "mountPath"),
    ("volumeDevices", "devicePath"),
    ("imagePullSecrets", "name"),
    ("secrets", "name"),
    ("webhooks", "name"),
    ("matchConditions", "name"),
    ("variables", "name"),
    ("resourceClaims", "name"),
    ("schedulingGates", "name"),
    ("hostAliases", "ip"),
    ("topologySpreadConstraints", "topologyKey"),
    ("ownerReferences", "uid"),
    ("ports", "port"),
];

/// The key by which a strategic merge patch merges a list, given the field that holds the list. `None` if it is replaced.
pub(super) fn merge_key(parent: &str, list: &str) -> Option<&'static str> {
    match (parent, list) {
        ("containers" | "initContainers", "ports") => Some("containerPort"),
        ("spec", "ports") => Some("port"),
        (_, "ports") | ("", "imagePullSecrets") => None,
        _ => KEYED.iter().find(|(name, _)| *name == list).map(|(_, key)| *key),
    }
}

/// The names of a list's items, in their order. `None` if they are known by their place only: the list has no such
/// field, or two items share a name.
pub(super) fn names(list: &str, items: &[Value]) -> Option<Vec<String>> {
    let (_, field) = KEYED.iter().find(|(name, _)| *name == list)?;
    let mut names: Vec<String> = Vec::with_capacity(items.len());
    for item in items {
        names.push(if list == "ports" { port(item)? } else { text(item.get(*field)?)? });
    }
    let mut sorted: Vec<&String> = names.iter().collect();
    sorted.sort();
    let is_unique = sorted.windows(2).all(|pair| pair[0] != pair[1]);
    is_unique.then_some(names)
}

/// The names of one list that another has, too, in the order of the first.
pub(super) fn shared<'a>(one: &'a [String], other: &[String]) -> Vec<&'a String> {
    one.iter().filter(|name| other.contains(name)).collect()
}

/// One port may be there twice, with two protocols.
fn port(item: &Value) -> Option<String> {
    let number = text(item.get("containerPort").or_else(|| item.get("port"))?)?;
    match item.get("protocol").and_then(Value::as_str) {
        None | Some("TCP") => Some(number),
        Some(other) => Some(format!("{number}/{other}")),
    }
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => None,
    }
}
