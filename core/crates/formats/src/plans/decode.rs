//! Finds the one plan in what people and wrappers hand over: other encodings, banners before it, log lines around it.
//!
//! What is found is exact, or it is refused with a sentence that says what it was. Nothing here ever becomes an empty
//! plan.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::de::{Deserializer as _, Error as _, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use super::numbers::{quote_ambiguous, quote_long};
use crate::text::truncate;
use crate::text_files;

/// Why a plan could not be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanUnreadable {
    /// Not JSON, or not the JSON of a plan.
    #[error("the input is not a Terraform JSON plan: {0}")]
    NotAPlan(String),
    /// A format that we do not know.
    #[error("plan format {0} is not supported; expected 0.1 to 1.x")]
    Format(String),
}

/// A line that starts with one of these is a piece of JSON, not a wrapper's message.
const JSON_STARTS: [&str; 8] = [",", "\"", "{", "}", "]", "[{", "[\"", "[["];

/// A JSON object with one of these keys is a log record of Terraform or a wrapper.
const LOG_KEYS: [&str; 2] = ["@level", "level"];

/// Longest format version that a message repeats, in characters.
const VERSION_CHARS_MAX: usize = 20;

/// One of these is in every plan; `format_version` alone is also in an empty state.
const KEYS_OF_PLANS: [&str; 11] = [
    "planned_values",
    "resource_changes",
    "output_changes",
    "resource_drift",
    "deferred_changes",
    "action_invocations",
    "prior_state",
    "configuration",
    "complete",
    "errored",
    "applyable",
];

/// What else has been taken for a plan: a key that gives it away, and what it is.
const OTHERS: [(&str, &str); 9] = [
    ("@level", "it is log output from `terraform plan -json`; export the plan with `terraform show -json`"),
    ("lineage", "it is a state file"),
    ("values", "it is a state, shown as JSON"),
    ("provider_schemas", "it contains provider schemas"),
    ("valid", "it is the result of `terraform validate`"),
    ("terraform_version", "it is an empty state, shown as JSON"),
    ("format_version", "it has a format version but no plan content"),
    ("violations", "it is the result of a policy check"),
    ("resources", "it is an object with resources but without a format version"),
];

impl PlanUnreadable {
    /// For JSON that does not have the form of a plan. What the parser says of a wrong value may quote it, and it may be
    /// a secret; only what it says of a missing one is repeated.
    pub(super) fn unfit(error: &serde_json::Error) -> Self {
        let text = error.to_string();
        let text = text.split(" at line ").next().unwrap_or_default();
        let is_harmless = text.starts_with("missing field");
        not_a_plan(if is_harmless { text } else { "a value has an unexpected type" })
    }
}

/// The text of the one plan in these bytes, not reformatted.
pub(crate) fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, PlanUnreadable> {
    match text_of(bytes)? {
        Cow::Borrowed(text) => find_plan(text).map(Cow::Borrowed),
        Cow::Owned(text) => find_plan(&text).map(|plan| Cow::Owned(plan.to_owned())),
    }
}

/// The one plan in these bytes, parsed so that long numbers that differ do not compare as equal.
pub(super) fn parse(bytes: &[u8]) -> Result<Value, PlanUnreadable> {
    parse_text(&quote_ambiguous(&decode(bytes)?))
}

/// The one plan in these bytes, unredacted, for a comparison with another plan. Its long numbers are strings.
pub fn parse_comparable(bytes: &[u8]) -> Result<Value, PlanUnreadable> {
    parse_text(&quote_long(&decode(bytes)?))
}

fn parse_text(text: &str) -> Result<Value, PlanUnreadable> {
    let mut plan: Value = serde_json::from_str(text).map_err(|error| PlanUnreadable::unfit(&error))?;
    // OpenTofu 1.11 lists each ephemeral resource that it opens, although that changes nothing.
    if let Some(Value::Array(changes)) = plan.get_mut("resource_changes") {
        changes.retain(|resource| resource["mode"] != "ephemeral");
    }
    Ok(plan)
}

fn not_a_plan(why: impl Into<String>) -> PlanUnreadable {
    PlanUnreadable::NotAPlan(why.into())
}

fn text_of(bytes: &[u8]) -> Result<Cow<'_, str>, PlanUnreadable> {
    match bytes {
        [b'P', b'K', 3, 4, ..] => {
            Err(not_a_plan("it is a binary plan file; convert it with `terraform show -json`"))
        }
        [0x1f, 0x8b, ..] => Err(not_a_plan("it is compressed")),
        _ => text_files::decode(bytes).map_err(|error| not_a_plan(format!("it is {error}"))),
    }
}

/// Reads every JSON object that begins in a line, and wants exactly one plan among them.
fn find_plan(text: &str) -> Result<&str, PlanUnreadable> {
    let whole = text.trim();
    if whole.is_empty() {
        return Err(not_a_plan("it is empty"));
    }
    if let Ok(document) = serde_json::from_str::<&RawValue>(whole) {
        return check(document.get()).map(|()| whole);
    }
    let (mut found, mut refusal, mut at) = (None, None, 0);
    while let Some(brace) = text[at..].find('{') {
        let rest = &text[at + brace..];
        let mut documents = serde_json::Deserializer::from_str(rest).into_iter::<&RawValue>();
        let length = match documents.next() {
            Some(Ok(document)) => {
                match (check(document.get()), found) {
                    (Ok(()), Some(_)) => return Err(not_a_plan("it contains more than one plan")),
                    (Ok(()), None) => found = Some((at + brace, at + brace + documents.byte_offset())),
                    (Err(error), _) => refusal = refusal.or(Some(error)),
                }
                documents.byte_offset()
            }
            Some(Err(error)) => {
                // A brace before a quoted key starts JSON; any other brace belongs to a banner.
                if rest["{".len()..].trim_start().starts_with('"') {
                    return Err(not_a_plan(error.to_string()));
                }
                refusal = refusal.or_else(|| Some(not_a_plan(error.to_string())));
                "{".len()
            }
            None => rest.len(),
        };
        at += brace + length;
    }
    let (start, end) =
        found.ok_or_else(|| refusal.unwrap_or_else(|| not_a_plan("it contains no JSON object")))?;
    let before = text[..start].trim_end();
    if before.ends_with('[') || before.ends_with("\":") {
        return Err(not_a_plan("invalid JSON: unexpected data before the opening brace"));
    }
    let mut after = text[end..].lines().map(str::trim);
    if after.next().is_some_and(|same_line| !same_line.is_empty()) || after.any(is_stray_json) {
        return Err(not_a_plan("invalid JSON: unexpected data after the closing brace"));
    }
    Ok(&text[start..end])
}

/// Whether a line after the plan may be the rest of a document that was closed too early.
fn is_stray_json(line: &str) -> bool {
    match serde_json::from_str::<Value>(line) {
        Ok(value) => LOG_KEYS.iter().all(|key| value.get(key).is_none()),
        Err(_) => line == "[" || JSON_STARTS.iter().any(|start| line.starts_with(start)),
    }
}

/// The members of an object. A repeated key is an error: a parser would silently drop one of its values.
struct UniqueKeys;

impl<'de> Visitor<'de> for UniqueKeys {
    type Value = BTreeMap<String, &'de RawValue>;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = BTreeMap::new();
        while let Some((key, value)) = map.next_entry()? {
            if members.insert(key, value).is_some() {
                return Err(A::Error::custom("invalid JSON: duplicate top-level key"));
            }
        }
        Ok(members)
    }
}

/// Whether a document is a plan of a format that we read.
fn check(document: &str) -> Result<(), PlanUnreadable> {
    match document.as_bytes().first() {
        Some(b'{') => {}
        Some(b'[') => return Err(not_a_plan("it is a list")),
        Some(b'"') => return Err(not_a_plan("it is a string")),
        Some(b'n') => return Err(not_a_plan("it is null")),
        Some(_) | None => return Err(not_a_plan("it is a number or a boolean")),
    }
    let keys = serde_json::Deserializer::from_str(document)
        .deserialize_map(UniqueKeys)
        .map_err(|error| not_a_plan(error.to_string()))?;
    let version = keys.get("format_version").map(|version| serde_json::from_str::<String>(version.get()));
    let is_plan = KEYS_OF_PLANS.iter().any(|key| keys.contains_key(*key));
    match version {
        Some(Ok(version)) if !is_supported(&version) => {
            Err(PlanUnreadable::Format(truncate(&version, VERSION_CHARS_MAX)))
        }
        Some(Ok(_)) if is_plan => Ok(()),
        Some(Err(_)) => Err(not_a_plan("format_version is not a string")),
        Some(Ok(_)) | None => {
            let other = OTHERS.iter().find(|(key, _)| keys.contains_key(*key));
            Err(not_a_plan(match other {
                Some((_, what)) => *what,
                None if keys.is_empty() => "it is an empty object",
                None => "it has no format version",
            }))
        }
    }
}

fn is_supported(version: &str) -> bool {
    matches!(version.split('.').next(), Some("0" | "1"))
}
