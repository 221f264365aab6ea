//! What a state body says about itself, and what is no state body at all.

use serde::Deserialize;
use serde_json::value::RawValue;

use super::contents::{LEGACY_VERSION, read_facts};
use super::counted;
use crate::formats::states::{BadState, DEPTH_MAX, Says, StateFacts};

#[derive(Deserialize)]
struct Known<'a> {
    #[serde(borrow)]
    version: Option<&'a RawValue>,
    #[serde(borrow)]
    serial: Option<&'a RawValue>,
    #[serde(borrow)]
    lineage: Option<&'a RawValue>,
    #[serde(borrow)]
    terraform_version: Option<&'a RawValue>,
    #[serde(borrow)]
    encrypted_data: Option<&'a RawValue>,
    #[serde(borrow)]
    format_version: Option<&'a RawValue>,
    #[serde(borrow)]
    planned_values: Option<&'a RawValue>,
    #[serde(borrow)]
    resource_changes: Option<&'a RawValue>,
    #[serde(default)]
    resources: counted::Resources,
}

/// Reads what a state says about itself; its resources are counted, nothing of them is kept or copied.
pub(crate) fn parse_state(body: &[u8]) -> Result<StateFacts, BadState> {
    if body.iter().all(u8::is_ascii_whitespace) {
        return Err(BadState::Empty);
    }
    let text = std::str::from_utf8(body).map_err(|_| BadState::NotUtf8)?;
    if !text.trim_start().starts_with('{') {
        let is_json = serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
        return Err(if is_json { BadState::NotAnObject } else { BadState::NotJson });
    }
    let known: Known<'_> = serde_json::from_str(text).map_err(|error| match error.classify() {
        // Every field is taken as it is: only a second one of the same name can be wrong.
        serde_json::error::Category::Data => BadState::TwiceTheSame,
        _ => BadState::NotJson,
    })?;
    if is_too_deep(body) {
        return Err(BadState::TooDeep);
    }
    let text_of = |raw: Option<&RawValue>| raw.and_then(|raw| serde_json::from_str(raw.get()).ok());
    let says = Says {
        version: known.version.and_then(|raw| raw.get().parse().ok()),
        serial: known.serial.and_then(|raw| serde_json::from_str(raw.get()).ok()),
        lineage: text_of(known.lineage),
        terraform_version: text_of(known.terraform_version),
        is_opaque: known.encrypted_data.is_some(),
        is_shown: known.format_version.is_some(),
        is_plan: known.planned_values.is_some() || known.resource_changes.is_some(),
    };
    let facts = says.judge()?;
    let resource_count = match says.version {
        _ if facts.opaque => None,
        // Rare enough for a second pass.
        Some(LEGACY_VERSION) => read_facts(body).ok().map(|contents| contents.resource_count),
        _ => Some(known.resources.0),
    };
    Ok(StateFacts { resource_count, ..facts })
}

/// Whether valid JSON has more levels than any reader takes.
fn is_too_deep(json: &[u8]) -> bool {
    let (mut depth, mut in_text, mut escaped) = (0_usize, false, false);
    for byte in json {
        match (in_text, byte) {
            (true, _) if escaped => escaped = false,
            (true, b'\\') => escaped = true,
            (_, b'"') => in_text = !in_text,
            (false, b'[' | b'{') => depth += 1,
            (false, b']' | b'}') => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > DEPTH_MAX {
            return true;
        }
    }
    false
}
