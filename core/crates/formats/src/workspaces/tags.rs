//! Internal. Which tags a workspace may have, and the environment that they name.

use std::collections::BTreeMap;

use super::check_environment;

/// Tags of one workspace.
pub const TAGS_MAX: usize = 50;
/// Without a tag that says otherwise, a new workspace gets the rules of production.
pub const DEFAULT_ENVIRONMENT: &str = "prod";

const KEY_CHARS_MAX: usize = 63;
const VALUE_CHARS_MAX: usize = 255;
/// In order of precedence.
const ENVIRONMENT_KEYS: [&str; 2] = ["environment", "env"];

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

/// From a tag such as `env = "dev"`, or the plain tag `env:dev`. Fails if the tag names an invalid environment.
pub fn environment_of(tags: &BTreeMap<String, String>) -> Result<&str, &'static str> {
    let found = ENVIRONMENT_KEYS.into_iter().find_map(|key| {
        let value = tags.get(key).map(String::as_str).filter(|value| !value.is_empty());
        value.or_else(|| tags.keys().find_map(|plain| plain.strip_prefix(key)?.strip_prefix(':')))
    });
    let environment = found.unwrap_or(DEFAULT_ENVIRONMENT);
    check_environment(environment)?;
    Ok(environment)
}
