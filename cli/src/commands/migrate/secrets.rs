//! The values of sensitive variables, which HCP Terraform does not return. Errors name entries, never values.

use std::collections::BTreeMap;
use std::path::Path;

use plumbline_core::formats::variables::hcl;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::hcp::Object;
use super::organization::Organization;
use crate::failure::Usage;
use crate::input::read_secret_file;

pub(super) const WORKSPACES: &str = "workspaces";
pub(super) const VARIABLE_SETS: &str = "variable_sets";
const SHAPE: &str = r#"{"workspaces" or "variable_sets": {NAME: {"terraform" or "env": {KEY: a string}}}}"#;

/// By kind of owner, owner's name, category and key. `None` is a value that is not supplied yet.
pub(super) type Values =
    BTreeMap<String, BTreeMap<String, BTreeMap<String, BTreeMap<String, Option<String>>>>>;

#[derive(Default)]
pub(super) struct Secrets {
    supplied: Values,
    /// The variables that needed a value and had none.
    pub missing: Values,
}

impl Secrets {
    pub(super) fn read(path: Option<&Path>) -> anyhow::Result<Self> {
        let Some(path) = path else { return Ok(Self::default()) };
        Self::parse(&read_secret_file(path)?).map_err(|reason| Usage::error(format!("--secrets: {reason}")))
    }

    fn parse(text: &str) -> Result<Self, String> {
        let root: Node = serde_json::from_str(text).map_err(|error| format!("invalid JSON: {error}"))?;
        let supplied = root.object("", |owners, path| {
            owners.object(path, |categories, path| {
                categories.object(path, |keys, path| keys.object(path, Node::secret))
            })
        })?;
        Ok(Self { supplied, missing: Values::new() })
    }

    /// Refuses invalid HCL, and a value that nothing would use, which is usually a misspelled name.
    pub(super) fn require_usable(&self, source: &Organization) -> anyhow::Result<()> {
        let workspaces = source.workspaces.iter().map(|it| (WORKSPACES, it.name.as_str(), &it.variables));
        let sets =
            source.variable_sets.iter().map(|it| (VARIABLE_SETS, it.object.text("name"), &it.variables));
        let mut unused = self.supplied.clone();
        for (kind, name, variables) in workspaces.chain(sets) {
            for variable in variables.iter().filter(|variable| variable.is("sensitive")) {
                let value = entry(&mut unused, (kind, name), variable).take();
                if variable.is("hcl")
                    && variable.text("category") == "terraform"
                    && let Some(Err(reason)) = value.as_deref().map(check_hcl)
                {
                    let key = variable.text("key");
                    return Err(Usage::error(format!(
                        "--secrets: {kind}.{name}.terraform.{key} must be an HCL expression: {reason}"
                    )));
                }
            }
        }
        for (kind, owners) in &unused {
            for (name, categories) in owners {
                for (category, values) in categories {
                    if let Some((key, _)) = values.iter().find(|(_, value)| value.is_some()) {
                        return Err(Usage::error(format!(
                            "--secrets: {kind}.{name}.{category}.{key} is not a sensitive variable of the \
                             organization; correct or remove it"
                        )));
                    }
                }
            }
        }
        Ok(())
    }

    /// `owner` is the kind and the name.
    pub(super) fn find(&self, owner: (&str, &str), variable: &Object) -> Option<&str> {
        let categories = self.supplied.get(owner.0)?.get(owner.1)?;
        categories.get(variable.text("category"))?.get(variable.text("key"))?.as_deref()
    }

    pub(super) fn mark_missing(&mut self, owner: (&str, &str), variable: &Object) {
        *entry(&mut self.missing, owner, variable) = None;
    }
}

fn entry<'a>(values: &'a mut Values, owner: (&str, &str), variable: &Object) -> &'a mut Option<String> {
    let categories = values.entry(owner.0.to_owned()).or_default().entry(owner.1.to_owned()).or_default();
    let keys = categories.entry(variable.text("category").to_owned()).or_default();
    keys.entry(variable.text("key").to_owned()).or_default()
}

/// The API's check. A single word passes it, but Terraform would read the word as a reference.
fn check_hcl(value: &str) -> Result<(), &'static str> {
    let word = value.trim();
    let is_name = word.starts_with(|first: char| first.is_alphabetic() || first == '_')
        && word.chars().all(|next| next.is_alphanumeric() || matches!(next, '_' | '-' | '.'));
    if is_name && !matches!(word, "true" | "false" | "null") {
        return Err("put a string in double quotes");
    }
    hcl::check(&hcl::terminated(value))
}

/// Any JSON value, with the duplicate keys that a [`Value`] would drop.
#[derive(Deserialize)]
#[serde(untagged)]
enum Node {
    Object(#[serde(deserialize_with = "members")] Vec<(String, Node)>),
    Other(Value),
}

impl Node {
    /// `path` is the dotted name of this node, and is empty for the root.
    fn object<T>(
        self,
        path: &str,
        read: impl Fn(Self, &str) -> Result<T, String>,
    ) -> Result<BTreeMap<String, T>, String> {
        let Self::Object(members) = self else {
            let subject = if path.is_empty() { "the file" } else { path };
            return Err(format!("{subject} must be an object; expected {SHAPE}"));
        };
        let mut values = BTreeMap::new();
        for (key, node) in members {
            let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
            if values.insert(key, read(node, &path)?).is_some() {
                return Err(format!("{path} appears twice; remove one"));
            }
        }
        Ok(values)
    }

    /// An empty string is what a script writes for an unset variable, so it counts as missing.
    fn secret(self, path: &str) -> Result<Option<String>, String> {
        match self {
            Self::Other(Value::Null) => Ok(None),
            Self::Other(Value::String(text)) => Ok(Some(text).filter(|text| !text.is_empty())),
            Self::Other(_) | Self::Object(_) => {
                Err(format!("{path} must be a string; put a number or an HCL expression in double quotes"))
            }
        }
    }
}

fn members<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(String, Node)>, D::Error> {
    struct Members;

    impl<'de> Visitor<'de> for Members {
        type Value = Vec<(String, Node)>;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            std::iter::from_fn(|| map.next_entry::<String, Node>().transpose()).collect()
        }
    }

    deserializer.deserialize_map(Members)
}

#[cfg(test)]
mod tests {
    use super::{Secrets, check_hcl};

    fn file(members: &str) -> String {
        format!(r#"{{"workspaces": {{"app": {{"env": {{{members}}}}}}}}}"#)
    }

    #[test]
    fn a_malformed_file_is_refused_by_key_without_quoting_a_value() {
        for (text, expected) in [
            (r#"{"workspaces": {"app": "hunter2"}}"#.to_owned(), "workspaces.app must be an object"),
            (r#"{"workspaces": hunter2}"#.to_owned(), "invalid JSON"),
            (r#""hunter2""#.to_owned(), "the file must be an object"),
            (r#"{"workspaces": {"app": {}, "app": {}}}"#.to_owned(), "workspaces.app appears twice"),
            (file(r#""A": "hunter2", "A": null"#), "workspaces.app.env.A appears twice"),
            (file(r#""A": 1"#), "workspaces.app.env.A must be a string"),
            (file(r#""A": {"b": "hunter2"}"#), "workspaces.app.env.A must be a string"),
        ] {
            let reason = Secrets::parse(&text).err().expect("an error");
            assert!(reason.contains(expected) && !reason.contains("hunter2"), "{reason}");
        }
    }

    #[test]
    fn an_empty_string_is_missing() {
        let secrets = Secrets::parse(&file(r#""A": "", "B": null, "C": "c""#)).unwrap();
        let values = secrets.supplied["workspaces"]["app"]["env"].values().map(Option::as_deref);
        assert_eq!(Vec::from_iter(values), [None, None, Some("c")]);
    }

    #[test]
    fn an_hcl_secret_must_be_an_expression() {
        let is_valid = |text: &str| check_hcl(text).is_ok();
        assert_eq!(["hunter2", "a.b\n", "{ a = ", "a b"].map(is_valid), [false; 4]);
        assert_eq!(["\"hunter2\"", "true", "1.5", "{ a = 1 }"].map(is_valid), [true; 4]);
    }
}
