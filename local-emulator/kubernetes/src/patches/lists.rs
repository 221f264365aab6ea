//! How the lists of built-in kinds merge: as a whole, as a set of values, or item by item under a key. Objects merge member by
//! member, but for a few.

use serde_json::Value;

/// What two versions of one list do with each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ListKind {
    /// The new list replaces the old one.
    Whole,
    /// Values that are each there once.
    Values,
    /// Objects that are told apart by these fields. A strategic merge patch looks at the first alone.
    Items(&'static [&'static str]),
}

/// The kind of a list, by its name and that of the field which it is in (for an item, that of the item's list).
pub(crate) fn kind_of(parent: &str, field: &str) -> ListKind {
    use ListKind::{Items, Values, Whole};
    match (parent, field) {
        ("spec", "containers" | "initContainers" | "ephemeralContainers" | "volumes" | "resourceClaims")
        | ("containers" | "initContainers" | "ephemeralContainers", "env")
        | (_, "imagePullSecrets")
        | ("", "secrets") => Items(&["name"]),
        ("containers" | "initContainers" | "ephemeralContainers", "ports") => {
            Items(&["containerPort", "protocol"])
        }
        ("containers" | "initContainers" | "ephemeralContainers", "volumeMounts") => Items(&["mountPath"]),
        ("containers" | "initContainers" | "ephemeralContainers", "volumeDevices") => Items(&["devicePath"]),
        ("spec", "ports") => Items(&["port", "protocol"]),
        ("spec", "hostAliases") => Items(&["ip"]),
        ("spec", "topologySpreadConstraints") => Items(&["topologyKey", "whenUnsatisfiable"]),
        ("metadata", "ownerReferences") => Items(&["uid"]),
        ("status", "conditions") => Items(&["type"]),
        ("metadata", "finalizers") => Values,
        _ => Whole,
    }
}

/// Whether an object is owned as a whole, and replaced by what is applied.
pub(crate) fn is_whole(field: &str) -> bool {
    matches!(field, "selector" | "nodeSelector" | "roleRef" | "configMapKeyRef" | "secretKeyRef" | "fieldRef")
}

/// The item's value of a key field, with the API's default where it may be left out.
pub(crate) fn key_value(item: &Value, key: &str) -> Value {
    match (item.get(key), key) {
        (Some(value), _) => value.clone(),
        (None, "protocol") => "TCP".into(),
        (None, _) => Value::Null,
    }
}

/// Whether both items have the same values of these fields.
pub(crate) fn same_item(one: &Value, other: &Value, keys: &[&str]) -> bool {
    keys.iter().all(|key| key_value(one, key) == key_value(other, key))
}
