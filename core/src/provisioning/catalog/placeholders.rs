//! Placeholders such as `{release}` and `{secret.NAME}` in the strings of chart values.
//!
//! `{{name}}` and `${name}` belong to other template languages and are left alone. Replacement text is never scanned again.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

const SECRET_PREFIX: &str = "secret.";

/// What the placeholders of one instance stand for.
pub struct Placeholders<'a> {
    /// Helm release name.
    pub release: &'a str,
    /// Kubernetes namespace.
    pub namespace: &'a str,
    /// Slug of the business unit.
    pub unit: &'a str,
    /// Generated secrets by name.
    pub secrets: &'a BTreeMap<String, String>,
}

impl Placeholders<'_> {
    /// Replaces the known placeholders in every string. Keys are not changed.
    pub fn fill(&self, values: &mut Map<String, Value>) {
        let mut lookup = |name: &str| match name {
            "release" => Some(self.release.to_owned()),
            "namespace" => Some(self.namespace.to_owned()),
            "unit" => Some(self.unit.to_owned()),
            _ => self.secrets.get(name.strip_prefix(SECRET_PREFIX)?).cloned(),
        };
        for value in values.values_mut() {
            replace_in(value, &mut lookup);
        }
    }
}

/// The names of the secrets that the values refer to.
pub fn secret_names(values: &Map<String, Value>) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    replace_in(&mut Value::Object(values.clone()), &mut |name: &str| {
        names.extend(name.strip_prefix(SECRET_PREFIX).map(str::to_owned));
        None
    });
    names
}

fn replace_in(value: &mut Value, lookup: &mut impl FnMut(&str) -> Option<String>) {
    match value {
        Value::String(text) => *text = replaced(text, lookup),
        Value::Array(items) => items.iter_mut().for_each(|item| replace_in(item, lookup)),
        Value::Object(fields) => fields.values_mut().for_each(|field| replace_in(field, lookup)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn replaced(text: &str, lookup: &mut impl FnMut(&str) -> Option<String>) -> String {
    let mut parts = text.split('{');
    let mut before = parts.next().unwrap_or_default();
    let mut result = before.to_owned();
    for (index, part) in parts.enumerate() {
        let is_foreign = before.ends_with('$') || (index > 0 && before.is_empty());
        let placeholder = part.split_once('}').filter(|_| !is_foreign);
        match placeholder.and_then(|(name, rest)| Some((lookup(name)?, rest))) {
            Some((replacement, rest)) => result.extend([replacement.as_str(), rest]),
            None => result.extend(["{", part]),
        }
        before = part;
    }
    result
}
