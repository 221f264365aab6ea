//! Pairs removed directories with the new directories that they were moved to. Pure.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::formats::configurations::parse_literals;
use crate::formats::inputs::Entry;

/// The similarity, in thousandths, above which two sets are mostly the same.
const MOSTLY: usize = 500;

/// What a directory is recognized by.
pub(super) struct Signature<'t> {
    blobs: BTreeSet<&'t str>,
    addresses: BTreeSet<String>,
}

impl<'t> Signature<'t> {
    /// `files` are the names and contents of its configuration files.
    pub(super) fn new(entries: &'t [Entry], files: &[(String, Vec<u8>)]) -> Self {
        let mut addresses = BTreeSet::new();
        for file in files.iter().filter_map(|(name, bytes)| parse_literals(name, bytes).ok()) {
            addresses.extend(members(&file["module"]).map(|(name, _)| format!("module.{name}")));
            for (kind, resources) in members(&file["resource"]) {
                addresses.extend(members(resources).map(|(name, _)| format!("{kind}.{name}")));
            }
        }
        Self { blobs: entries.iter().map(|entry| entry.id.as_str()).collect(), addresses }
    }

    /// Greater is more alike; `None` if they are unrelated.
    fn likeness(&self, other: &Self) -> Option<(usize, usize)> {
        let (blobs, addresses) =
            (similarity(&self.blobs, &other.blobs), similarity(&self.addresses, &other.addresses));
        // Unrelated root modules often have identical provider, version and lock files.
        let has_addresses = !self.addresses.is_empty() && !other.addresses.is_empty();
        let decisive = if has_addresses { addresses } else { blobs };
        (decisive > MOSTLY).then_some((blobs, addresses))
    }
}

/// For each new directory, the position of the removed one, if each is the single best match of the other.
pub(super) fn pair(added: &[Signature<'_>], removed: &[Signature<'_>]) -> Vec<Option<usize>> {
    let origin = |(at, new): (usize, &Signature<'_>)| {
        best(new, removed).filter(|old| best(&removed[*old], added) == Some(at))
    };
    added.iter().enumerate().map(origin).collect()
}

fn best(one: &Signature<'_>, others: &[Signature<'_>]) -> Option<usize> {
    let likenesses: Vec<_> = others.iter().map(|other| one.likeness(other)).collect();
    let highest = likenesses.iter().flatten().max()?;
    let mut matching = (0..others.len()).filter(|at| likenesses[*at].as_ref() == Some(highest));
    let first = matching.next();
    first.filter(|_| matching.next().is_none())
}

fn similarity<T: Ord>(one: &BTreeSet<T>, other: &BTreeSet<T>) -> usize {
    (2000 * one.intersection(other).count()).checked_div(one.len() + other.len()).unwrap_or_default()
}

/// The JSON syntax allows one object or a list of them at every level.
fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let objects = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    objects.iter().filter_map(Value::as_object).flatten()
}
