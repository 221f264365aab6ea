//! What viewers and operators see of an audit entry.
//!
//! Details are filtered by allowlists, so a new action or detail stays hidden until it is added here.

use serde_json::{Map, Value};

use super::rules::NO_HASH;
use super::views::EntryView;

/// Prefixes of the actions on objects that every member of the unit can read.
const OPEN_ACTIONS: [&str; 6] =
    ["run.", "schedule.", "variable.", "variable_set.", "workspace.", "workspace_variable."];

/// The details of those actions that every member can see.
const OPEN_DETAILS: [&str; 15] = [
    "branch",
    "category",
    "changed",
    "command",
    "comment",
    "environment",
    "forced",
    "from",
    "key",
    "name",
    "reason",
    "source",
    "status",
    "summary",
    "to",
];

/// Removes what only callers with `Permission::ReadAudit` may see.
pub(super) fn redact(entry: &mut EntryView) {
    let is_open = OPEN_ACTIONS.iter().any(|prefix| entry.action.starts_with(prefix));
    let mut details = match entry.details.take() {
        Value::Object(details) if is_open => details,
        _ => Map::new(),
    };
    details.retain(|name, _| OPEN_DETAILS.contains(&name.as_str()));
    entry.details = Value::Object(details);
    // The hash covers the removed details, so it could confirm a guess of them, such as an IPv4 address.
    entry.hash = NO_HASH;
}
