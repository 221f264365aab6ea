//! Pairs the list items of Kubernetes objects, such as containers and environment variables, by their `name`.

use std::collections::BTreeMap;

use serde_json::Value;

/// An item's name, and the item before and after the change.
type Pair<'a> = (&'a str, Option<&'a Value>, Option<&'a Value>);

pub(super) fn is_kubernetes_object(value: &Value) -> bool {
    value["apiVersion"].is_string() && value["kind"].is_string()
}

/// `None` if a name is missing or repeated, or if items were reordered, which pairing by name would hide.
pub(super) fn pair<'a>(before: &'a [Value], after: &'a [Value]) -> Option<Vec<Pair<'a>>> {
    let (old, new) = (positions(before)?, positions(after)?);
    let mut kept: Vec<(usize, usize)> =
        old.iter().filter_map(|(name, at)| Some((*at, *new.get(name)?))).collect();
    kept.sort_unstable();
    if !kept.is_sorted_by_key(|(_, at)| *at) {
        return None;
    }
    let existing =
        old.iter().map(|(name, at)| (*name, before.get(*at), new.get(name).and_then(|at| after.get(*at))));
    let added = new
        .iter()
        .filter(|(name, _)| !old.contains_key(*name))
        .map(|(name, at)| (*name, None, after.get(*at)));
    Some(existing.chain(added).collect())
}

fn positions(items: &[Value]) -> Option<BTreeMap<&str, usize>> {
    let named = items.iter().enumerate().filter_map(|(at, item)| Some((item["name"].as_str()?, at)));
    let positions: BTreeMap<&str, usize> = named.collect();
    (positions.len() == items.len()).then_some(positions)
}
