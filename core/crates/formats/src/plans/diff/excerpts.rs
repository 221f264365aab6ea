//! Shortens two long texts by leaving out what they have in common.

use std::collections::HashMap;
use std::hash::Hash;

/// Follows the length of an omitted part.
pub(super) const EQUAL_MARK: &str = " equal characters)";

/// Unchanged characters around a difference.
const CONTEXT_CHARS: usize = 40;

/// Equal characters in a row that end a difference.
const ANCHOR_CHARS: usize = 24;

/// How far the end of a difference is searched for. A longer difference could not be shown whole anyway.
const SEARCH_ITEMS_MAX: usize = super::VALUE_BYTES_MAX;

/// The lengths of an equal run, and of the removed and the added run that follow it.
pub(super) struct Hunk {
    pub(super) equal: usize,
    pub(super) removed: usize,
    pub(super) added: usize,
}

/// Every difference with its context. The texts stay whole unless one is longer than `whole_chars_max`.
pub(super) fn excerpts(before: &str, after: &str, whole_chars_max: usize) -> [String; 2] {
    let [old, new] = [before, after].map(|text| Vec::from_iter(text.chars().map(u32::from)));
    if old.len().max(new.len()) <= whole_chars_max {
        return [before, after].map(str::to_owned);
    }
    let hunks = align(&old, &new, ANCHOR_CHARS);
    [excerpt(before, &hunks, |hunk| hunk.removed), excerpt(after, &hunks, |hunk| hunk.added)]
}

/// Compares in linear time, so the result need not be minimal. `anchor` equal items in a row end a difference.
pub(super) fn align<T: Eq + Hash>(mut old: &[T], mut new: &[T], anchor: usize) -> Vec<Hunk> {
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    (old, new) = (&old[..old.len() - end], &new[..new.len() - end]);
    let mut hunks = Vec::new();
    while !old.is_empty() || !new.is_empty() {
        let equal = old.iter().zip(new).take_while(|(old, new)| old == new).count();
        (old, new) = (&old[equal..], &new[equal..]);
        let (removed, added) = next_anchor(old, new, anchor).unwrap_or((old.len(), new.len()));
        (old, new) = (&old[removed..], &new[added..]);
        hunks.push(Hunk { equal, removed, added });
    }
    hunks.push(Hunk { equal: end, removed: 0, added: 0 });
    hunks
}

fn next_anchor<T: Eq + Hash>(old: &[T], new: &[T], anchor: usize) -> Option<(usize, usize)> {
    let mut first_seen: HashMap<&[T], [Option<usize>; 2]> = HashMap::new();
    for at in 0..old.len().max(new.len()).min(SEARCH_ITEMS_MAX) {
        for (side, items) in [old, new].into_iter().enumerate() {
            let Some(window) = items.get(at..at + anchor) else { continue };
            let positions = first_seen.entry(window).or_default();
            positions[side].get_or_insert(at);
            if let [Some(in_old), Some(in_new)] = *positions {
                return Some((in_old, in_new));
            }
        }
    }
    None
}

fn excerpt(text: &str, hunks: &[Hunk], changed: fn(&Hunk) -> usize) -> String {
    let (mut chars, mut shown) = (text.chars(), String::new());
    for (at, hunk) in hunks.iter().enumerate() {
        let (head, opening) = if at == 0 { (0, "") } else { (CONTEXT_CHARS, "… ") };
        let (tail, closing) = if at + 1 == hunks.len() { (0, "") } else { (CONTEXT_CHARS, " …") };
        let skipped = hunk.equal.saturating_sub(head + tail);
        if skipped > CONTEXT_CHARS {
            shown.extend(chars.by_ref().take(head));
            shown += &format!("{opening}({skipped}{EQUAL_MARK}{closing}");
            shown.extend(chars.by_ref().take(skipped + tail + changed(hunk)).skip(skipped));
        } else {
            shown.extend(chars.by_ref().take(hunk.equal + changed(hunk)));
        }
    }
    shown
}
