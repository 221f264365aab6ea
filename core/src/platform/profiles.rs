//! The executor profiles that a deployment defines: another image, size or network for the runs of some workspaces.
//!
//! Invariants: tenants choose a profile only by name, because the supervisor in its image is trusted. A name that is
//! unknown, or not granted to the business unit, never falls back to the default.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::formats::text::shell_word;

/// The environment variable with the definitions.
pub const VARIABLE: &str = "PLUMBLINE_EXECUTOR_PROFILES";
/// The name under which users see the launcher's own settings. It is stored as `NULL`.
pub const DEFAULT: &str = "default";
/// In `business_units`, grants a profile to all of them.
const EVERY_UNIT: &str = "*";
const NAME_CHARS_MAX: usize = 32;

/// Profiles by name.
#[derive(Clone, Default)]
pub struct Profiles(BTreeMap<String, Profile>);

#[derive(Clone, Deserialize)]
struct Profile {
    /// Slugs.
    business_units: Vec<String>,
    #[serde(default)]
    description: String,
    /// The fields that only the launcher reads.
    #[serde(flatten)]
    launch: Map<String, Value>,
}

/// Why [`VARIABLE`] cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{VARIABLE} is invalid: {0}")]
pub struct InvalidProfiles(pub String);

impl Profiles {
    /// Reads the value of [`VARIABLE`]: a JSON object, or nothing.
    pub fn parse(text: &str) -> Result<Self, InvalidProfiles> {
        if text.trim().is_empty() {
            return Ok(Self::default());
        }
        let all: BTreeMap<String, Profile> = serde_json::from_str(text).map_err(|error| {
            // The parser's message could quote a value.
            InvalidProfiles(format!(
                r#"must be JSON such as {{"large": {{"business_units": ["*"]}}}}; see line {}, column {}"#,
                error.line(),
                error.column()
            ))
        })?;
        match all.keys().find(|name| !is_name(name)) {
            None => Ok(Self(all)),
            Some(name) => Err(InvalidProfiles(format!(
                "the name {name:?} must be 1 to {NAME_CHARS_MAX} lowercase letters, digits and inner dashes, and not \
                 `{DEFAULT}`"
            ))),
        }
    }

    /// The names and descriptions of the profiles that a business unit may use, sorted by name.
    pub fn of_unit<'a>(&'a self, slug: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0
            .iter()
            .filter(move |(_, one)| one.business_units.iter().any(|unit| unit == slug || unit == EVERY_UNIT))
            .map(|(name, one)| (name.as_str(), one.description.as_str()))
    }

    /// Whether the profile exists and the business unit may use it.
    pub fn allows(&self, slug: &str, name: &str) -> bool {
        self.of_unit(slug).any(|(granted, _)| granted == name)
    }

    /// Each profile's fields for the launcher. `T` should deny unknown fields, so that a typo stops the start.
    pub fn definitions<T: DeserializeOwned>(&self) -> Result<BTreeMap<String, T>, InvalidProfiles> {
        let read = |(name, one): (&String, &Profile)| match T::deserialize(Value::Object(one.launch.clone()))
        {
            Ok(definition) => Ok((name.clone(), definition)),
            Err(error) => Err(InvalidProfiles(format!("profile `{name}`: {error}"))),
        };
        self.0.iter().map(read).collect()
    }
}

/// Only the names: a profile's environment variables may be secret.
impl std::fmt::Debug for Profiles {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

/// The error of a run whose profile was removed from the deployment, or withdrawn from its business unit.
pub(crate) fn withdrawn(profile: &str, slug: &str, workspace_name: &str) -> String {
    format!(
        "the executor profile `{profile}` is no longer available to the business unit `{slug}`; restore it in the \
         deployment, or select another from `plumb workspace profiles` with `plumb workspace update {} --profile NAME`, \
         and start a new run",
        shell_word(workspace_name)
    )
}

/// Names become part of ECS families, Kubernetes labels and suggested commands.
/// Whether a profile can have this name.
pub(crate) fn is_name(name: &str) -> bool {
    (1..=NAME_CHARS_MAX).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        && !name.starts_with('-')
        && !name.ends_with('-')
        && name != DEFAULT
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Size {
        memory_mb: u32,
    }

    fn parse(profiles: &Value) -> Result<Profiles, InvalidProfiles> {
        Profiles::parse(&profiles.to_string())
    }

    #[test]
    fn a_business_unit_may_use_the_profiles_that_name_it_or_all_units() {
        let profiles = parse(&json!({
            "large": { "business_units": ["*"], "description": "16 GiB" },
            "private": { "business_units": ["data"] },
            "retired": { "business_units": [] },
        }))
        .unwrap();
        assert_eq!(Vec::from_iter(profiles.of_unit("data")), [("large", "16 GiB"), ("private", "")]);
        assert!(profiles.allows("web", "large"));
        assert!(!profiles.allows("web", "private") && !profiles.allows("data", "missing"));
        assert!(!Profiles::parse(" ").unwrap().allows("data", "large"));
    }

    #[test]
    fn an_invalid_definition_names_the_variable() {
        let named =
            ["default", "", "Large", "a b", "-a", "a-"].map(|name| json!({ name: { "business_units": [] } }));
        for profiles in named.into_iter().chain([json!([]), json!({ "large": {} })]) {
            assert!(parse(&profiles).unwrap_err().to_string().starts_with(VARIABLE), "{profiles}");
        }
    }

    #[test]
    fn a_launcher_reads_its_own_fields_and_rejects_others() {
        let read = |field: &str| {
            parse(&json!({ "large": { "business_units": [], field: 512 } })).unwrap().definitions::<Size>()
        };
        assert_eq!(read("memory_mb").unwrap()["large"].memory_mb, 512);
        assert!(read("memory").unwrap_err().to_string().contains("profile `large`: unknown field `memory`"));
    }
}
