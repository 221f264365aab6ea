//! The objects that a plan creates, and the attributes that refer to them.

use std::collections::{HashMap, HashSet};

use serde_json::Value;

use super::measures::is_one_of;
use super::names;
use crate::plans::risk::is_unknown;
use crate::text::matches_wildcard;

/// The attributes that name an object. The first one with a value counts.
const NAMES: [&str; 5] = ["name", "bucket", "account_id", "secret_id", "dataset_id"];

#[derive(Default)]
pub(in crate::plans) struct NewObjects {
    types: HashSet<String>,
    types_by_name: HashMap<String, Vec<String>>,
}

impl NewObjects {
    pub(in crate::plans) fn of(resources: &[Value]) -> Self {
        let mut new = Self::default();
        for resource in resources {
            let change = &resource["change"];
            if change["actions"][0] != "create" || !change["before"].is_null() {
                continue;
            }
            let kind = names::of_type(resource["type"].as_str().unwrap_or_default(), &change["after"]);
            if let Some(name) = NAMES.into_iter().find_map(|key| attribute(&change["after"], key).as_str()) {
                new.types_by_name.entry(name.to_owned()).or_default().push(kind.clone());
            }
            new.types.insert(kind);
        }
        new
    }

    /// Whether the type of a new object matches one of these patterns.
    pub(in crate::plans) fn has_type(&self, patterns: &str) -> bool {
        self.types.iter().any(|kind| is_one_of(patterns, kind))
    }

    /// Whether a new object has this name, and a type with this ending.
    pub(in crate::plans) fn has_named(&self, noun: &str, name: &str) -> bool {
        self.types_by_name.get(name).into_iter().flatten().any(|kind| kind.ends_with(noun))
    }

    /// Whether the object that a resource acts on is new. `types` explains the patterns.
    pub(in crate::plans) fn has_parent(&self, patterns: &str, change: &Value) -> bool {
        patterns.split('|').any(|pattern| {
            if let Some(companion) = pattern.strip_prefix('+') {
                return self.has_type(companion);
            }
            let members =
                ["after", "after_unknown"].into_iter().filter_map(|side| change[side].as_object()).flatten();
            let mut keys = members.map(|(key, _)| key.as_str()).chain(["namespace"]);
            keys.any(|key| matches_wildcard(pattern, key) && self.includes(key, change))
        })
    }

    /// The ID of a new object is not known yet. Its name is, but objects of other types can have the same.
    fn includes(&self, key: &str, change: &Value) -> bool {
        let noun = key.trim_end_matches("_name").trim_end_matches("_id");
        is_unknown(attribute(&change["after_unknown"], key))
            || attribute(&change["after"], key).as_str().is_some_and(|name| self.has_named(noun, name))
    }
}

/// An attribute of a resource, or of its Kubernetes metadata.
fn attribute<'a>(object: &'a Value, key: &str) -> &'a Value {
    let places = [object, &object["metadata"], &object["metadata"][0], &object["manifest"]["metadata"]];
    places.into_iter().find_map(|place| place.get(key)).unwrap_or(&Value::Null)
}
