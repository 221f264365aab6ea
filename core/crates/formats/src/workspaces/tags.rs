//! Which tags a workspace may have, and the environment that they name.

use std::collections::BTreeMap;

use super::check_environment;

/// Tags of one workspace.
pub const TAGS_MAX: usize = 50;
/// Without a tag that says otherwise, a new workspace gets the rules of production.
pub const DEFAULT_ENVIRONMENT: &str = "prod";
/// The ID of the workspace in HCP Terraform from which this one was migrated.
pub const HCP_WORKSPACE_TAG: &str = "hcp-workspace";
/// The organization of that workspace.
pub const HCP_ORGANIZATION_TAG: &str = "hcp-organization";

const KEY_CHARS_MAX: usize = 63;
const VALUE_CHARS_MAX: usize = 255;
/// In order of precedence.
const ENVIRONMENT_KEYS: [&str; 2] = ["environment", "env"];
/// Plain tags that name an environment. The strictest comes first, and wins.
const ENVIRONMENT_TAGS: [(&str, &[&str]); 4] = [
    (DEFAULT_ENVIRONMENT, &["prod", "production", "prd", "live"]),
    ("preprod", &["preprod", "preproduction"]),
    ("staging", &["staging", "stg", "uat"]),
    ("dev", &["dev", "development", "test", "qa", "sandbox"]),
];

/// Returns the key as it is stored, in lower case.
pub fn check_tag_key(key: &str) -> Result<String, &'static str> {
    let ok = !key.is_empty()
        && key.len() <= KEY_CHARS_MAX
        && key.bytes().all(|b| b.is_ascii_alphanumeric() || b"_./-:".contains(&b));
    if ok { Ok(key.to_ascii_lowercase()) } else { Err("a key must be 1 to 63 letters, digits and _ . / - :") }
}

/// An empty value is valid.
pub fn check_tag_value(value: &str) -> Result<(), &'static str> {
    let ok = value.chars().count() <= VALUE_CHARS_MAX && !value.chars().any(char::is_control);
    if ok { Ok(()) } else { Err("a value must be at most 255 characters, without control characters") }
}

/// From a tag such as `env = "dev"`, or a plain tag such as `env:dev` or `dev`. Fails if the tag names an invalid environment.
pub fn environment_of(tags: &BTreeMap<String, String>) -> Result<&str, &'static str> {
    let found = ENVIRONMENT_KEYS.into_iter().find_map(|key| {
        let value = tags.get(key).map(String::as_str).filter(|value| !value.is_empty());
        value.or_else(|| tags.keys().find_map(|plain| plain.strip_prefix(key)?.strip_prefix(':')))
    });
    let is_plain = |name: &&str| tags.get(*name).is_some_and(String::is_empty);
    let named = ENVIRONMENT_TAGS.into_iter().find(|(_, names)| names.iter().any(is_plain));
    let environment = found.or(named.map(|(environment, _)| environment)).unwrap_or(DEFAULT_ENVIRONMENT);
    check_environment(environment)?;
    Ok(environment)
}
