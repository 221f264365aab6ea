//! Decisions about instances.

use sha2::{Digest as _, Sha256};

use super::InstanceStatus;
use crate::formats::ids::InstanceId;
use crate::formats::protocol::Operation;
use crate::formats::text::parse_seconds;
use crate::provisioning::catalog::Lifetime;
use crate::targets::workspaces::InvalidField;

/// Helm's limit, in characters.
const RELEASE_CHARS_MAX: usize = 53;
/// What is left of it for the names, with two dashes and the end of the id taken off.
const NAMES_CHARS_MAX: usize = RELEASE_CHARS_MAX - 2 - 8;
/// Kubernetes's limit, in characters.
const NAMESPACE_CHARS_MAX: usize = 63;
/// What a name that is cut keeps of its hash.
const HASH_CHARS: usize = 4;
/// The end of a release name, which is unique: a dash and eight characters of the instance ID.
const SUFFIX_CHARS: usize = 9;
const NAME_CHARS_MAX: usize = 63;
const HEALTH_REASON_CHARS_MAX: usize = 500;
/// The longest life that can be asked for, in seconds: ten years.
const TTL_SECONDS_MAX: u64 = 10 * 365 * 24 * 60 * 60;

/// What the release of an instance is called. The same for every attempt, so that each finds what the one before has made.
pub fn release_name(unit: &str, service: &str, id: InstanceId) -> String {
    // Ids are ordered by time: those of one minute begin alike.
    let id = id.0.simple().to_string();
    let half = NAMES_CHARS_MAX / 2;
    let (unit, service) = match (unit.len(), service.len()) {
        (unit_chars, service_chars) if unit_chars + service_chars <= NAMES_CHARS_MAX => {
            (unit.to_owned(), service.to_owned())
        }
        (_, service_chars) if service_chars <= half => {
            (cut(unit, NAMES_CHARS_MAX - service_chars), service.to_owned())
        }
        (unit_chars, _) if unit_chars <= half => {
            (unit.to_owned(), cut(service, NAMES_CHARS_MAX - unit_chars))
        }
        _ => (cut(unit, half), cut(service, half)),
    };
    format!("{unit}-{service}-{}", &id[id.len() - 8..])
}

/// Two names that begin alike stay different.
fn cut(name: &str, chars: usize) -> String {
    let hash = hex::encode(Sha256::digest(name.as_bytes()));
    let kept = name[..chars - HASH_CHARS - 1].trim_end_matches('-');
    format!("{kept}-{}", &hash[..HASH_CHARS])
}

/// Validates a name that a user chose.
pub(super) fn check_name(name: &str) -> Result<(), InvalidField> {
    let is_label = (1..=NAME_CHARS_MAX).contains(&name.len())
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        && name.trim_matches('-') == name;
    if !is_label {
        let reason = format!("must be 1 to {NAME_CHARS_MAX} lowercase letters, digits and inner hyphens");
        return Err(InvalidField::new("name", reason));
    }
    // Commands accept a name or an ID.
    if name.parse::<InstanceId>().is_ok() {
        return Err(InvalidField::new("name", "must not have the form of an ID"));
    }
    Ok(())
}

/// How long an instance lives, in seconds. `None`: until somebody deletes it.
pub(crate) fn lifetime(
    allowed: &Lifetime,
    asked: Option<&str>,
    ttl_seconds_min: u64,
) -> Result<Option<u64>, InvalidField> {
    let invalid = |why: String| Err(InvalidField::new("ttl", why));
    let seconds = |text: &Option<String>| text.as_deref().and_then(parse_seconds);
    let Some(text) = asked else { return Ok(seconds(&allowed.default)) };
    let Some(ttl) = parse_seconds(text) else {
        return invalid("must be a duration such as 7d".into());
    };
    if ttl < ttl_seconds_min {
        return invalid(format!("must be at least {ttl_seconds_min}s"));
    }
    match (seconds(&allowed.maximum), &allowed.maximum) {
        (Some(maximum), Some(text)) if ttl > maximum => invalid(format!("must be at most {text}")),
        _ if ttl > TTL_SECONDS_MAX => invalid("must be at most 3650d".into()),
        _ => Ok(Some(ttl)),
    }
}

/// What deleting goes through from here. `None`: there is nothing left to delete.
pub(crate) fn way_to_deleting(from: InstanceStatus) -> Option<&'static [InstanceStatus]> {
    match from {
        InstanceStatus::Requested | InstanceStatus::Provisioning => {
            Some(&[InstanceStatus::Failed, InstanceStatus::Deleting])
        }
        InstanceStatus::Ready | InstanceStatus::Failed => Some(&[InstanceStatus::Deleting]),
        InstanceStatus::Deleting | InstanceStatus::Deleted => None,
    }
}

/// Whether there is any sense in doing this to an instance of that status.
pub(super) fn is_wanted(operation: Operation, status: InstanceStatus) -> bool {
    match operation {
        Operation::Provision => matches!(status, InstanceStatus::Requested | InstanceStatus::Provisioning),
        Operation::Upgrade | Operation::Verify | Operation::Preview => status == InstanceStatus::Ready,
        Operation::Deprovision => status == InstanceStatus::Deleting,
    }
}

/// An executor's or a scan's explanation as one line of limited length.
pub(super) fn health_reason(unready: &str) -> String {
    unready.chars().map(|c| if c.is_control() { ' ' } else { c }).take(HEALTH_REASON_CHARS_MAX).collect()
}

/// Whether the catalog's pattern gives each instance its own namespace.
pub(super) fn is_own_namespace(pattern: &str) -> bool {
    pattern.contains("{release}")
}

/// The namespace of a new instance: the catalog's pattern as a valid Kubernetes name, whatever the slug is.
pub(crate) fn namespace(pattern: &str, unit: &str, release: &str) -> String {
    let name = pattern.replace("{unit}", unit).replace("{release}", release);
    if name.len() <= NAMESPACE_CHARS_MAX && !name.ends_with('-') {
        return name;
    }
    if is_own_namespace(pattern) {
        // The short hash alone could give two instances one namespace.
        let suffix = &release[release.len().saturating_sub(SUFFIX_CHARS)..];
        return cut(&name, (NAMESPACE_CHARS_MAX - SUFFIX_CHARS).min(name.len())) + suffix;
    }
    cut(&name, NAMESPACE_CHARS_MAX.min(name.len() + HASH_CHARS + 1))
}
