//! The settings of a rule, and the workspaces that it is meant for.

use super::NewAutoApplyRule;
use super::allowances::{self, is_command, split};
use crate::delivery::approval_rules::Hours;
use crate::formats::fields::InvalidField;
use crate::formats::notices::{ALLOW_WAIVES, COMMANDS_WAIVED, Notice};
use crate::formats::text::{find_time_zone, is_line};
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
    for (field, entries) in [("limits", &rule.limits), ("waivers", &rule.waivers), ("allow", &rule.allow)] {
        if entries.len() > ENTRIES_MAX || !entries.iter().all(|entry| is_line(entry, ENTRY_CHARS_MAX)) {
            return Err(InvalidField::new(field, "must have at most 100 entries of 1 to 200 characters"));
        }
        if let Some(entry) = entries.iter().find(|entry| !allowances::is_valid(entry)) {
            let reason = format!(
                "{entry} is not TYPE or TYPE:ATTRIBUTE, such as aws_sqs_* or aws_ecs_service:task_definition"
            );
            return Err(InvalidField::new(field, reason));
        }
    }
    if let Some(entry) = rule.limits.iter().find(|entry| is_command(&split(entry))) {
        return Err(InvalidField::new("limits", format!("{entry} is a command, which only a waiver allows")));
    }
    let names_nothing = |entry: &&String| match split(entry) {
        (kind, Some(_)) => kind.contains('*'),
        (kind, None) => kind.trim_matches(['*', '_']).is_empty(),
    };
    if let Some(entry) = rule.waivers.iter().find(names_nothing) {
        let reason = format!("{entry} waives nothing: name an exact type, or a provider as in snowflake_*");
        return Err(InvalidField::new("waivers", reason));
    }
    Hours::check(rule.window.as_ref(), &rule.other_hours)
        .map_err(|(field, reason)| InvalidField::new(field, reason))?;
    if rule.window.as_ref().is_some_and(|window| find_time_zone(&window.zone).is_none()) {
        return Err(InvalidField::new("window.zone", "must be an IANA time zone such as Europe/Vienna"));
    }
    rule.selector.check()
}

/// Warns of the `allow` entries that look like a limit, and also waive.
pub fn warnings(allow: &[String]) -> Vec<Notice> {
    let waives = |entry: &&str| !is_command(&split(entry)) && !split(entry).0.contains('*');
    let entries = Vec::from_iter(allow.iter().map(String::as_str).filter(waives)).join(", ");
    let warning = format!(
        "`allow` also waives any caution about exactly {entries}; use `only` to limit the rule, and `waive` to waive a caution"
    );
    Vec::from_iter((!entries.is_empty()).then(|| Notice::warning(ALLOW_WAIVES, warning)))
}

/// Warns of the entries that let an apply run commands.
pub(crate) fn command_warning(rule: &NewAutoApplyRule) -> Option<Notice> {
    let entries = rule.waivers.iter().chain(&rule.allow).map(String::as_str);
    let commands = Vec::from_iter(entries.filter(|entry| is_command(&split(entry)))).join(", ");
    let warning = format!(
        "waiving {commands} allows any command there, so anyone who can push to the branch can run code in the apply"
    );
    (!commands.is_empty()).then(|| Notice::warning(COMMANDS_WAIVED, warning))
}

/// Whether a selector is meant for a workspace. A guessed environment counts here, so that the run can say that the
/// guess needs a user.
pub(crate) fn concerns(selector: &Selector, subject: &Subject) -> bool {
    selector.matches(&Subject { is_environment_guessed: false, ..subject.clone() })
}
