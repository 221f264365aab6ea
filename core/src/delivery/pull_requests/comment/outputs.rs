//! Warns of removed outputs that other workspaces may read.

use super::entries::Entry;
use super::groups::join;
use super::markdown::{code, counted};
use crate::delivery::pull_requests::model::{Dependent, Detail, RemovedOutputs};

const LIST_BYTES_MAX: usize = 6_000;
/// Most outputs, and most dependents, that one item names.
const NAMES_MAX: usize = 8;
const NAME_CHARS_MAX: usize = 64;

/// Empty if no such output is removed.
pub(super) fn render(detail: Detail, entries: &[Entry<'_>]) -> String {
    let removing = entries.iter().filter_map(|entry| Some((entry, entry.row.removed_outputs.as_ref()?)));
    let removing = removing.filter(|(_, removed)| !removed.names.is_empty());
    let items = Vec::from_iter(
        removing.map(|(entry, removed)| format!("- {} {}\n", entry.name(code), describe(detail, removed))),
    );
    if items.is_empty() {
        return String::new();
    }
    let mut list = String::new();
    for (at, item) in items.iter().enumerate() {
        if list.len() + item.len() > LIST_BYTES_MAX {
            list = list + "- " + &counted(items.len() - at, "more workspace") + "\n";
            break;
        }
        list += item;
    }
    format!(
        "**Removed outputs:** a workspace that still reads a removed output fails after the apply. Plans use the old \
         outputs, so check the code of these workspaces.\n\n{list}\n"
    )
}

pub(super) fn dependents(detail: Detail, removed: &RemovedOutputs) -> String {
    let dependent = |one: &Dependent| {
        code(&one.name, NAME_CHARS_MAX) + if one.is_affected { " (also changed here)" } else { "" }
    };
    match detail {
        Detail::Counts => counted(removed.dependents.len(), "workspace"),
        _ => join(removed.dependents.iter().map(dependent), NAMES_MAX),
    }
}

fn describe(detail: Detail, removed: &RemovedOutputs) -> String {
    let outputs = match detail {
        Detail::Counts => counted(removed.names.len(), "output"),
        _ => join(removed.names.iter().map(|name| code(name, NAME_CHARS_MAX)), NAMES_MAX),
    };
    format!("removes {outputs}, which {} may read", dependents(detail, removed))
}
