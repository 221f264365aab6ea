//! Says once what several workspaces have in common.

use std::collections::HashMap;
use std::hash::Hash;

use super::entries::{Entry, Stage};
use super::markdown::code;

/// From this many workspaces on, a note about all of them does not list their names.
const UNNAMED_MIN: usize = 4;

/// The members that have each key, in the order of the keys' first appearance.
pub(super) fn by_key<K: Clone + Eq + Hash, T>(pairs: impl IntoIterator<Item = (K, T)>) -> Vec<(K, Vec<T>)> {
    let (mut positions, mut groups) = (HashMap::new(), Vec::new());
    for (key, member) in pairs {
        let at = *positions.entry(key.clone()).or_insert(groups.len());
        if at == groups.len() {
            groups.push((key, Vec::new()));
        }
        groups[at].1.push(member);
    }
    groups
}

/// One list item for each distinct note. A note is a predicate, and each item ends in a line break.
pub(super) fn items(entries: &[Entry<'_>], notes: impl Fn(&Entry<'_>) -> Vec<String>) -> Vec<String> {
    let in_table = entries.iter().filter(|entry| entry.stage != Stage::Unchanged).count();
    let pairs = entries.iter().flat_map(|entry| notes(entry).into_iter().map(move |note| (note, entry)));
    let item = |(note, mut members): (String, Vec<&Entry<'_>>)| {
        members.dedup_by(|one, other| std::ptr::eq(*one, *other));
        let is_all = members.len() == in_table && members.iter().all(|entry| entry.stage != Stage::Unchanged);
        let names = Vec::from_iter(members.iter().map(|entry| entry.name(code))).join(", ");
        match members.len() {
            1 => format!("- {names} {note}\n"),
            UNNAMED_MIN.. if is_all => format!("- Each workspace in the table {note}\n"),
            _ => format!("- Each of {names} {note}\n"),
        }
    };
    by_key(pairs).into_iter().map(item).collect()
}

/// The first `max` items, and the number of the others.
pub(super) fn join(items: impl ExactSizeIterator<Item = String>, max: usize) -> String {
    let omitted = items.len().saturating_sub(max);
    let shown = Vec::from_iter(items.take(max)).join(", ");
    if omitted == 0 { shown } else { format!("{shown} and {omitted} more") }
}
