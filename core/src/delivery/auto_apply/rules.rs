//! The settings of a rule, and the workspaces that it is meant for.

use super::{NewAutoApplyRule, allowances};
use crate::formats::fields::InvalidField;
use crate::formats::text::is_line;
use crate::platform::selectors::{Selector, Subject};

const NAME_CHARS_MAX: usize = 100;
const ENTRIES_MAX: usize = 100;
const ENTRY_CHARS_MAX: usize = 200;

/// Refuses invalid settings.
pub fn check(rule: &NewAutoApplyRule) -> Result<(), InvalidField> {
    if !is_line(&rule.name, NAME_CHARS_MAX) || rule.name.trim() != rule.name {
        let reason = "must be one line of 1 to 100 characters, without surrounding spaces";
        return Err(InvalidField::new("name", reason));
    }
    for (field, limit) in [("max_changes", rule.max_changes), ("max_cost_increase", rule.max_cost_increase)] {
        if limit.is_some_and(i32::is_negative) {
            return Err(InvalidField::new(field, "must not be negative"));
        }
    }
    if rule.currency.len() != 3 || !rule.currency.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return Err(InvalidField::new("currency", "must be a three-letter code such as USD"));
    }
    if rule.allow.len() > ENTRIES_MAX || !rule.allow.iter().all(|entry| is_line(entry, ENTRY_CHARS_MAX)) {
        return Err(InvalidField::new("allow", "must have at most 100 entries of 1 to 200 characters"));
    }
    if let Some(entry) = rule.allow.iter().find(|entry| !allowances::is_valid(entry)) {
        let reason = format!(
            "{entry} is not TYPE or TYPE:ATTRIBUTE, such as aws_sqs_* or aws_ecs_service:task_definition"
        );
        return Err(InvalidField::new("allow", reason));
    }
    rule.selector.check()
}

/// Whether a selector is meant for a workspace. A guessed environment counts here, so that the run can say that the
/// guess needs a user.
pub fn concerns(selector: &Selector, subject: &Subject) -> bool {
    selector.matches(&Subject { is_environment_guessed: false, ..subject.clone() })
}
