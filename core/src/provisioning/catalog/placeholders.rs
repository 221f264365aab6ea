//! Placeholders such as `{release}` and `{secret.NAME}` in the strings of chart values.
//!
//! `{{name}}` and `${name}` belong to other template languages and are left alone. Replacement text is never scanned again.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

const SECRET_PREFIX: &str = "secret.";

/// What the placeholders of one instance stand for.
pub(crate) struct Placeholders<'a> {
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
    pub(crate) fn fill(&self, values: &mut Map<String, Value>) {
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
pub(crate) fn secret_names(values: &Map<String, Value>) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    replace_in(&mut Value::Object(values.clone()), &mut |name: &str| {
        names.extend(name.strip_prefix(SECRET_PREFIX).map(str::to_owned));
        None
    });
    names
}

/// Finds a near miss of a declared secret's placeholder. Returns its path, such as `.auth.password`, and the secret's name.
pub(super) fn misspelled_secret(
    values: &Map<String, Value>,
    is_declared: &dyn Fn(&str) -> bool,
) -> Option<(String, String)> {
    values.iter().find_map(|(key, value)| {
        // YAML reads an unquoted `{secret.NAME}` as a map with one key and no value.
        if value.is_null()
            && let Some(name) = intended_secret(key, is_declared)
        {
            return Some((String::new(), name));
        }
        misspelled_in(value, is_declared).map(|(path, name)| (format!(".{key}{path}"), name))
    })
}

fn misspelled_in(value: &Value, is_declared: &dyn Fn(&str) -> bool) -> Option<(String, String)> {
    match value {
        Value::String(text) => {
            // Only near misses remain after the valid placeholders are replaced.
            let mut lookup =
                |name: &str| is_declared(name.strip_prefix(SECRET_PREFIX)?).then(|| "-".to_owned());
            let rest = replaced(text, &mut lookup);
            let name = rest
                .split('{')
                .skip(1)
                .find_map(|part| intended_secret(part.split_once('}')?.0, is_declared))?;
            Some((String::new(), name))
        }
        Value::Array(items) => items.iter().enumerate().find_map(|(index, item)| {
            misspelled_in(item, is_declared).map(|(path, name)| (format!("[{index}]{path}"), name))
        }),
        Value::Object(fields) => misspelled_secret(fields, is_declared),
        Value::Null | Value::Bool(_) | Value::Number(_) => None,
    }
}

/// The declared secret that `secret.NAME` or `secrets.NAME` refers to.
fn intended_secret(text: &str, is_declared: &dyn Fn(&str) -> bool) -> Option<String> {
    let (prefix, name) = text.trim().split_once('.')?;
    (matches!(prefix, "secret" | "secrets") && is_declared(name)).then(|| name.to_owned())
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
