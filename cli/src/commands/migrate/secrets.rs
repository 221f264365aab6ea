//! The values of sensitive variables, which HCP Terraform does not return. Errors name entries, never values.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;

use super::hcp::Object;
use super::organization::Organization;
use crate::failure::Usage;
use crate::input::read_secret_file;

pub(super) const WORKSPACES: &str = "workspaces";
pub(super) const VARIABLE_SETS: &str = "variable_sets";

/// By kind of owner, owner's name, category and key. Null is a value that is not supplied yet.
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
        // Only the errors of the second step would quote a value.
        let value: Value = serde_json::from_str(text).map_err(|error| format!("invalid JSON: {error}"))?;
        let supplied = serde_json::from_value(value).ok().ok_or(
            r#"expected {"workspaces" or "variable_sets": {NAME: {"terraform" or "env": {KEY: a string}}}}"#,
        )?;
        Ok(Self { supplied, missing: Values::new() })
    }

    /// Refuses a value that nothing would use, which is usually a misspelled name.
    pub(super) fn require_known(&self, source: &Organization) -> anyhow::Result<()> {
        let workspaces = source.workspaces.iter().map(|it| (WORKSPACES, it.name.as_str(), &it.variables));
        let sets =
            source.variable_sets.iter().map(|it| (VARIABLE_SETS, it.object.text("name"), &it.variables));
        let mut unused = self.supplied.clone();
        for (kind, name, variables) in workspaces.chain(sets) {
            for variable in variables.iter().filter(|variable| variable.is("sensitive")) {
                *entry(&mut unused, (kind, name), variable) = None;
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

#[cfg(test)]
mod tests {
    use super::Secrets;

    #[test]
    fn a_malformed_file_is_refused_without_quoting_it() {
        for text in [r#"{"workspaces": {"app": "hunter2"}}"#, r#"{"workspaces": hunter2}"#, r#""hunter2""#] {
            let reason = Secrets::parse(text).err().expect("an error");
            assert!(!reason.contains("hunter2"), "{reason}");
        }
    }
}
