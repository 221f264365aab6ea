//! What a policy may look like, before anybody reads its text.

use super::{NewPolicy, PolicyChange};
use crate::formats::text::is_line;
use crate::targets::workspaces::InvalidField;

const NAME_CHARS_MAX: usize = 120;
const DESCRIPTION_CHARS_MAX: usize = 500;
/// Longest policy, and longest unit tests of one.
const TEXT_BYTES_MAX: usize = 64 << 10;
/// All policies of a unit go to its executors in one answer.
const UNIT_BYTES_MAX: i64 = 2 << 20;
const POLICIES_MAX: i64 = 500;

/// Checks everything but what the text means.
pub(super) fn check(policy: &NewPolicy) -> Result<(), InvalidField> {
    if !is_line(&policy.name, NAME_CHARS_MAX) {
        return Err(InvalidField::new("name", "must be one line of 1 to 120 characters"));
    }
    if policy.description.as_ref().is_some_and(|text| text.chars().count() > DESCRIPTION_CHARS_MAX) {
        return Err(InvalidField::new("description", "must have at most 500 characters"));
    }
    check_text("rego", &policy.rego)?;
    policy.tests_rego.as_deref().map_or(Ok(()), |tests| check_text("tests_rego", tests))
}

/// A text that could be Rego.
pub(super) fn check_text(field: &'static str, text: &str) -> Result<(), InvalidField> {
    if text.trim().is_empty() {
        return Err(InvalidField::new(field, "must not be empty"));
    }
    if text.len() > TEXT_BYTES_MAX {
        return Err(InvalidField::new(field, "must be at most 64 KiB"));
    }
    Ok(())
}

/// Whether a unit with so many policies, and so many bytes of them, has room for them.
pub(super) fn check_room(policies: i64, bytes: i64) -> Result<(), InvalidField> {
    if policies > POLICIES_MAX {
        return Err(InvalidField::new("name", "the limit of 500 policies is reached; delete one first"));
    }
    if bytes > UNIT_BYTES_MAX {
        return Err(InvalidField::new("rego", "the business unit's policies must total at most 2 MiB"));
    }
    Ok(())
}

/// The policy after a change.
pub(super) fn changed(before: NewPolicy, change: PolicyChange) -> NewPolicy {
    let said = |text: &String| !text.is_empty();
    NewPolicy {
        name: change.name.unwrap_or(before.name),
        description: change.description.or(before.description).filter(said),
        severity: change.severity.unwrap_or(before.severity),
        enabled: change.enabled.unwrap_or(before.enabled),
        rego: change.rego.unwrap_or(before.rego),
        tests_rego: change.tests_rego.or(before.tests_rego).filter(said),
    }
}

/// The tags that a unit requires, as its setting lists them: separated by commas.
pub(crate) fn required_tags(setting: &str) -> Vec<String> {
    setting.split(',').map(str::trim).filter(|tag| !tag.is_empty()).map(str::to_owned).collect()
}
