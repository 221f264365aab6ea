//! Pairs the items of two versions of a list. Most lists are sets, in which a changed item also changes its position.

use std::collections::HashSet;

use serde_json::Value;

/// With more changed items than this, they are paired in order instead of by likeness.
const COMPARED_MAX: usize = 50;

/// The positions of each item that differs, before and after. An added or removed item has only one.
pub(super) fn differing(before: &[Value], after: &[Value]) -> Vec<[Option<usize>; 2]> {
    let only_in = |one: &[Value], other: &[Value]| {
        let other: HashSet<&Value> = other.iter().collect();
        Vec::from_iter((0..one.len()).filter(|at| !other.contains(&one[*at])))
    };
    let (old, new) = (only_in(before, after), only_in(after, before));
    if old.len().max(new.len()) > COMPARED_MAX {
        let length = old.len().max(new.len());
        return (0..length).map(|at| [old.get(at).copied(), new.get(at).copied()]).collect();
    }
    let mut candidates: Vec<_> = old.iter().flat_map(|old| new.iter().map(move |new| (*old, *new))).collect();
    candidates.retain(|(old, new)| setting_name(&before[*old]) == setting_name(&after[*new]));
    candidates.sort_by_cached_key(|(old, new)| std::cmp::Reverse(likeness(&before[*old], &after[*new])));
    let mut pairs: Vec<[Option<usize>; 2]> = Vec::new();
    let all = candidates.into_iter().map(|(old, new)| [Some(old), Some(new)]);
    let all = all.chain(old.iter().map(|at| [Some(*at), None])).chain(new.iter().map(|at| [None, Some(*at)]));
    for pair in all {
        let is_taken =
            |side: usize| pair[side].is_some() && pairs.iter().any(|taken| taken[side] == pair[side]);
        if !is_taken(0) && !is_taken(1) {
            pairs.push(pair);
        }
    }
    pairs
}

/// The name of an object that holds one named value, such as a database parameter or an environment variable.
pub(super) fn setting_name(object: &Value) -> Option<&str> {
    object.get("value")?;
    ["name", "setting_id", "key"].into_iter().find_map(|key| object[key].as_str())
}

fn likeness(one: &Value, other: &Value) -> (bool, usize) {
    let is_namesake = ["name", "id"].iter().any(|key| one[key].is_string() && one[key] == other[key]);
    (is_namesake, one.as_object().into_iter().flatten().filter(|(key, value)| other[key] == **value).count())
}
