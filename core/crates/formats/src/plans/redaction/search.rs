//! Finds many secrets in a text, in time that depends on the text and not on their number.

use std::collections::BTreeMap;
use std::ops::Range;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};

use super::MASK;
use super::encodings::{base64_runs, decode_base64, decode_base64_exactly, unescape};
use super::repeats::REPEATED_BYTES_MIN;

/// Levels of quoting that are undone, as for a JSON document in a string that is printed with `%q`.
const QUOTING_DEPTH_MAX: usize = 4;

/// Where an occurrence of a secret counts.
#[derive(Clone, Copy)]
pub(super) struct Rule {
    /// Only if no ASCII letter, digit or underscore is next to it.
    pub(super) is_whole_word: bool,
    /// Also inside a resource address.
    pub(super) covers_addresses: bool,
}

/// A compiled set of secrets.
pub(super) struct Search {
    secrets: AhoCorasick,
    rules: Vec<Rule>,
    /// Resource addresses and the mask itself.
    public: AhoCorasick,
}

impl Search {
    /// `None` if the patterns are too large for an automaton. No pattern may be empty.
    pub(super) fn new(patterns: &BTreeMap<String, Rule>, addresses: &[String]) -> Option<Self> {
        let mut builder = AhoCorasick::builder();
        // The default for few patterns is a DFA, which takes up to a kilobyte for each byte of a secret.
        builder.kind(Some(AhoCorasickKind::NoncontiguousNFA));
        let secrets = builder.build(patterns.keys()).ok()?;
        let public = addresses.iter().map(String::as_str).chain([MASK]);
        let public = builder.match_kind(MatchKind::LeftmostLongest).build(public).ok()?;
        Some(Self { secrets, rules: patterns.values().copied().collect(), public })
    }

    /// The byte ranges to mask, sorted by their start. They may overlap.
    pub(super) fn find(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = self.find_quoted(text, QUOTING_DEPTH_MAX);
        found.extend(base64_runs(text).filter(|run| self.is_in_base64(&text[run.clone()])));
        found.sort_unstable_by_key(|range| range.start);
        found
    }

    fn find_quoted(&self, text: &str, depth: usize) -> Vec<Range<usize>> {
        let mut found = self.find_plain(text);
        if depth > 0
            && let Some((unescaped, offsets)) = unescape(text)
        {
            let inner = self.find_quoted(&unescaped, depth - 1);
            found.extend(inner.into_iter().map(|range| offsets[range.start]..offsets[range.end]));
        }
        found
    }

    fn find_plain(&self, text: &str) -> Vec<Range<usize>> {
        let public: Vec<Range<usize>> = self.public.find_iter(text).map(|found| found.range()).collect();
        let is_public = |range: &Range<usize>| {
            let next = public.partition_point(|public| public.end < range.end);
            public.get(next).is_some_and(|public| public.start <= range.start)
        };
        let is_word = |character: char| character.is_ascii_alphanumeric() || character == '_';
        let found = self.secrets.find_overlapping_iter(text).filter_map(|found| {
            let (range, rule) = (found.range(), self.rules[found.pattern().as_usize()]);
            let is_in_word = text[..range.start].ends_with(is_word) || text[range.end..].starts_with(is_word);
            let is_exempt = rule.is_whole_word && is_in_word || !rule.covers_addresses && is_public(&range);
            (!is_exempt).then_some(range)
        });
        found.collect()
    }

    /// Every word decodes to something, so a short secret counts only if the whole run is the encoding of a text.
    fn is_in_base64(&self, run: &str) -> bool {
        let has_secret = |decoded: &str, bytes_min: usize| {
            self.find_quoted(decoded, QUOTING_DEPTH_MAX).iter().any(|range| range.len() >= bytes_min)
        };
        // Up to three characters of a prefix, such as `token_`, shift the groups of four.
        let shifted =
            (0..4).filter_map(|skip| run.get(skip..)).filter(|rest| rest.len() > REPEATED_BYTES_MIN);
        decode_base64_exactly(run).is_some_and(|decoded| has_secret(&decoded, 1))
            || shifted.filter_map(decode_base64).any(|decoded| has_secret(&decoded, REPEATED_BYTES_MIN))
    }
}
