//! Takes known secret values out of a stream of bytes, also when they are encoded, word-wrapped or cut by a chunk's border.
//!
//! A safety net against accidents, not a wall against code that wants to leak.

mod gaps;

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::iter;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aho_corasick::{AhoCorasick, AhoCorasickBuilder, MatchKind};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use plumbline_formats::plans::{encoded_forms, is_common_word, yaml_and_go_forms};
use serde_json::Value;

use self::gaps::{Collapsed, GAP_BYTES_MAX};

/// Shorter values are not taken out: they would eat ordinary words.
const SECRET_BYTES_MIN: usize = 4;
/// Lines of a secret with many lines are taken out one by one from this length.
const SECRET_LINE_BYTES_MIN: usize = 8;
/// Longer values are taken out piece by piece; in other encodings they are known by their beginning.
const PATTERN_BYTES_MAX: usize = 4096;
/// The automaton knows only this much of each pattern, so that it stays small with thousands of them.
const HEAD_BYTES: usize = 16;
/// Beyond this total, the values of [`Secrets::add_many`] are redacted only as they are and as quoted strings.
const ENCODED_BYTES_MAX: usize = 256 << 10;
/// A complete text is redacted in chunks of this size.
const CHUNK_BYTES: usize = 64 << 10;
/// How many passing values are kept: those before them are over.
const PASSING_MAX: usize = 8;
/// Documents of JSON within documents of JSON, as policies and definitions of containers are.
const NESTED_MAX: usize = 4;
const GO_ESCAPES: [(&str, &str); 5] =
    [("&", "\\u0026"), ("<", "\\u003c"), (">", "\\u003e"), ("\u{2028}", "\\u2028"), ("\u{2029}", "\\u2029")];
pub(crate) const MASK: &[u8] = b"(secret)";

/// The values to take out.
pub(crate) struct Secrets(Mutex<Now>);

struct Now {
    lasting: Vec<Vec<u8>>,
    passing: VecDeque<Vec<Vec<u8>>>,
    search: Arc<Search>,
}

/// The values to take out at one moment.
struct Search {
    exact: Patterns,
    /// The patterns that have a gap, collapsed. They are searched for in collapsed text.
    wrapped: Patterns,
}

struct Patterns {
    /// Finds where a pattern may start.
    heads: Option<AhoCorasick>,
    /// Sorted.
    patterns: Vec<Vec<u8>>,
    longest: usize,
}

impl Secrets {
    /// Values in clear; their encoded forms are added.
    pub(crate) fn new<'a>(values: impl IntoIterator<Item = &'a str>) -> Self {
        let lasting: Vec<Vec<u8>> = values.into_iter().flat_map(forms).collect();
        let search = Arc::new(Search::of(lasting.clone()));
        Self(Mutex::new(Now { lasting, passing: VecDeque::new(), search }))
    }

    /// More of them, found on the way.
    pub(crate) fn add<'a>(&self, values: impl IntoIterator<Item = &'a str>) {
        let mut now = self.now();
        now.lasting.extend(values.into_iter().flat_map(forms));
        now.renew();
    }

    /// Adds the values of a state, which may be many.
    pub(crate) fn add_many(&self, values: &BTreeSet<String>) {
        if values.is_empty() {
            return;
        }
        let is_large = values.iter().map(String::len).sum::<usize>() > ENCODED_BYTES_MAX;
        let forms = if is_large { quoted_forms } else { forms };
        let mut now = self.now();
        now.lasting.extend(values.iter().flat_map(|value| forms(value)));
        now.renew();
    }

    /// One more, which is worth nothing before long: a token. After some more of them it is forgotten.
    pub(crate) fn add_passing(&self, value: &str) {
        let mut now = self.now();
        now.passing.push_back(forms(value));
        if now.passing.len() > PASSING_MAX {
            now.passing.pop_front();
        }
        now.renew();
    }

    fn now(&self) -> MutexGuard<'_, Now> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn search(&self) -> Arc<Search> {
        Arc::clone(&self.now().search)
    }

    /// A text that is complete.
    pub(crate) fn redact(&self, text: &[u8]) -> Vec<u8> {
        let mut stream = Redactor::default();
        let mut out = Vec::with_capacity(text.len());
        text.chunks(CHUNK_BYTES).for_each(|chunk| stream.push(self, chunk, &mut out));
        stream.finish(self, &mut out);
        out
    }

    /// A text without the values; `None` if it has none of them.
    pub(crate) fn redact_text(&self, text: &str) -> Option<String> {
        let has_one = !self.search().scan(text.as_bytes(), false).0.is_empty();
        has_one.then(|| String::from_utf8_lossy(&self.redact(text.as_bytes())).into_owned())
    }

    /// Redacts the strings of a document. Its keys, numbers and syntax stay valid.
    pub(crate) fn redact_json(&self, value: &mut Value) {
        match value {
            Value::String(text) => {
                if let Some(redacted) = self.redact_text(text) {
                    *text = redacted;
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.redact_json(item)),
            Value::Object(members) => members.values_mut().for_each(|inner| self.redact_json(inner)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

/// The values that occur in a text, in any form that is redacted.
pub(crate) fn occurring_in<'a>(values: &'a BTreeSet<String>, text: &[u8]) -> BTreeSet<&'a str> {
    let all: Vec<_> = values.iter().map(|value| (value.as_str(), forms(value))).collect();
    let search = Patterns::of(all.iter().flat_map(|(_, forms)| forms.iter().cloned()).collect());
    let found: HashSet<&[u8]> = search.find(text).map(|range| &text[range]).collect();
    let occurring = all.iter().filter(|(_, forms)| forms.iter().any(|form| found.contains(&form[..])));
    occurring.map(|(value, _)| *value).collect()
}

impl Now {
    fn renew(&mut self) {
        let all = self.lasting.iter().chain(self.passing.iter().flatten()).cloned().collect();
        self.search = Arc::new(Search::of(all));
    }
}

impl Search {
    fn of(patterns: Vec<Vec<u8>>) -> Self {
        let collapsed = patterns.iter().map(|pattern| Collapsed::of(pattern, usize::MAX).text);
        let wrapped = collapsed.filter(|text| text.contains(&b' ')).map(|text| text.trim_ascii().to_vec());
        Self { wrapped: Patterns::of(wrapped.collect()), exact: Patterns::of(patterns) }
    }

    /// The occurrences in order, with overlapping ones joined, and how much of the text no later chunk can affect.
    fn scan(&self, text: &[u8], continues: bool) -> (Vec<Range<usize>>, usize) {
        let mut found: Vec<_> = self.exact.find(text).collect();
        let mut settled = if continues { self.exact.open_end(text) } else { text.len() };
        if self.wrapped.heads.is_some() {
            let collapsed = Collapsed::of(text, GAP_BYTES_MAX);
            let original = |at| collapsed.original(at);
            found.extend(self.wrapped.find(&collapsed.text).map(|at| original(at.start)..original(at.end)));
            if continues {
                settled = settled.min(original(self.wrapped.open_end(&collapsed.text)));
            }
            found.sort_by_key(|range| range.start);
            found.dedup_by(|next, kept| {
                let overlaps = next.start < kept.end;
                if overlaps {
                    kept.end = kept.end.max(next.end);
                }
                overlaps
            });
        }
        (found, settled)
    }
}

impl Patterns {
    fn of(mut patterns: Vec<Vec<u8>>) -> Self {
        patterns.retain(|pattern| pattern.len() >= SECRET_BYTES_MIN);
        patterns.sort();
        patterns.dedup();
        let heads = (!patterns.is_empty()).then(|| {
            let heads = patterns.iter().map(|pattern| &pattern[..pattern.len().min(HEAD_BYTES)]);
            let built = AhoCorasickBuilder::new().match_kind(MatchKind::LeftmostLongest).build(heads);
            built.expect("memory runs out before the automaton's limit of two billion states")
        });
        Self { heads, longest: patterns.iter().map(Vec::len).max().unwrap_or(0), patterns }
    }

    /// The leftmost, longest occurrences.
    fn find(&self, text: &[u8]) -> impl Iterator<Item = Range<usize>> {
        let mut from = 0;
        iter::from_fn(move || {
            loop {
                let start = from + self.heads.as_ref()?.find(&text[from..])?.start();
                let length = self.longest_prefix(&text[start..]);
                from = start + length.unwrap_or(1);
                if length.is_some() {
                    return Some(start..from);
                }
            }
        })
    }

    /// The length of the longest pattern that a text starts with.
    fn longest_prefix(&self, mut text: &[u8]) -> Option<usize> {
        loop {
            let next = self.patterns.partition_point(|pattern| &pattern[..] <= text);
            let nearest = &self.patterns[next.checked_sub(1)?];
            if text.starts_with(nearest) {
                return Some(nearest.len());
            }
            // A pattern that the text starts with sorts before the nearest one, and is a prefix of both.
            text = &text[..iter::zip(nearest, text).take_while(|(one, other)| one == other).count()];
        }
    }

    /// Where the part begins that the next chunk might turn into a secret.
    fn open_end(&self, buffer: &[u8]) -> usize {
        let from = buffer.len().saturating_sub(self.longest.saturating_sub(1));
        (from..buffer.len())
            .find(|at| {
                let tail = &buffer[*at..];
                // They are sorted, so those that go on after the tail follow it.
                let next = self.patterns.partition_point(|pattern| &pattern[..] <= tail);
                self.patterns.get(next).is_some_and(|pattern| pattern.starts_with(tail))
            })
            .unwrap_or(buffer.len())
    }
}

fn forms(value: &str) -> Vec<Vec<u8>> {
    let value = value.trim_end_matches(['\n', '\r']);
    if value.len() < SECRET_BYTES_MIN || is_common_word(value) {
        return Vec::new();
    }
    let mut whole = vec![value.to_owned()];
    let in_json = escaped(value);
    whole.extend(yaml_and_go_forms(value).into_iter().filter(|form| form != value && *form != in_json));
    // Each level doubles what is escaped: too much for a value that is long already.
    let nested_max = if value.len() > PATTERN_BYTES_MAX { 1 } else { NESTED_MAX };
    let mut level = whole.clone();
    for _ in 0..nested_max {
        // What Go has escaped once has none of its signs any more: this grows by one form a level.
        level = level.iter().flat_map(|text| [escaped(text), escaped_by_go(text)]).collect();
        level.sort();
        level.dedup();
        whole.extend(level.iter().cloned());
    }
    let pieces = whole.iter().flat_map(|form| form.as_bytes().chunks(PATTERN_BYTES_MAX)).map(<[u8]>::to_vec);
    let mut forms: Vec<Vec<u8>> = encoded_forms(value).into_iter().map(String::into_bytes).collect();
    // On its own, as in a Kubernetes Secret: this includes the last characters, which the forms below leave out.
    forms.push(STANDARD.encode(value).into_bytes());
    // Inside a longer text the same value has one of three encodings; their borders mix with the neighbours'.
    for shift in 0..3 {
        let mut shifted = vec![0; shift];
        shifted.extend_from_slice(value.as_bytes());
        let (first, last) = (shift * 8_usize, shifted.len() * 8);
        for text in [STANDARD_NO_PAD.encode(&shifted), URL_SAFE_NO_PAD.encode(&shifted)] {
            let core = &text.as_bytes()[first.div_ceil(6)..last / 6];
            if core.len() >= SECRET_LINE_BYTES_MIN {
                forms.push(core.to_vec());
            }
        }
    }
    if value.contains('\n') {
        let lines = value.lines().map(str::trim).filter(|line| line.len() >= SECRET_LINE_BYTES_MIN);
        forms.extend(lines.map(|line| line.as_bytes().to_vec()));
    }
    forms.iter_mut().for_each(|form| form.truncate(PATTERN_BYTES_MAX));
    forms.extend(pieces);
    forms
}

fn quoted_forms(value: &str) -> Vec<Vec<u8>> {
    let mut forms = vec![value.to_owned(), escaped(value), escaped_by_go(value)];
    forms.dedup();
    forms.iter().flat_map(|form| form.as_bytes().chunks(PATTERN_BYTES_MAX)).map(<[u8]>::to_vec).collect()
}

/// As within a text of JSON or of Terraform's own language.
fn escaped(value: &str) -> String {
    let json = serde_json::Value::from(value).to_string();
    json[1..json.len() - 1].to_owned()
}

/// What Terraform's `jsonencode` escapes beyond that.
fn escaped_by_go(value: &str) -> String {
    // These come to stand in a text of JSON as they are, so what is escaped must be escaped before.
    let mut text = escaped(value);
    for (sign, code) in GO_ESCAPES {
        text = text.replace(sign, code);
    }
    text
}

/// The state between two chunks: at most one secret, with its gaps, is held back.
#[derive(Default)]
pub(crate) struct Redactor {
    held: Vec<u8>,
}

impl Redactor {
    /// Appends what is safe to show to `out`.
    pub(crate) fn push(&mut self, secrets: &Secrets, chunk: &[u8], out: &mut Vec<u8>) {
        self.held.extend_from_slice(chunk);
        self.release(secrets, true, out);
    }

    /// Nothing follows.
    pub(crate) fn finish(&mut self, secrets: &Secrets, out: &mut Vec<u8>) {
        self.release(secrets, false, out);
    }

    fn release(&mut self, secrets: &Secrets, continues: bool, out: &mut Vec<u8>) {
        let (all, until) = secrets.search().scan(&self.held, continues);
        let mut done = 0;
        for found in all.into_iter().take_while(|found| found.start < until) {
            out.extend_from_slice(&self.held[done..found.start]);
            out.extend_from_slice(MASK);
            done = found.end;
        }
        if done < until {
            out.extend_from_slice(&self.held[done..until]);
            done = until;
        }
        self.held.drain(..done);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_chunks(secrets: &Secrets, text: &[u8], size: usize) -> String {
        let (mut redactor, mut out) = (Redactor::default(), Vec::new());
        for chunk in text.chunks(size) {
            redactor.push(secrets, chunk, &mut out);
        }
        redactor.finish(secrets, &mut out);
        String::from_utf8(out).unwrap()
    }

    proptest::proptest! {
        #![proptest_config(proptest::test_runner::Config {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            failure_persistence: None,
            ..Default::default()
        })]

        #[test]
        fn chunking_does_not_change_the_result(values in ["[ab\"ü]{4,7}"; 2], around in ["[ab \n]{0,9}"; 3], size in 1..9_usize) {
            let secrets = Secrets::new(values.iter().map(String::as_str));
            let text = [&around[0], &values[0], &around[1], &values[1], &around[2]].map(String::as_str).concat();
            let shown = in_chunks(&secrets, text.as_bytes(), size);
            assert_eq!(shown.as_bytes(), secrets.redact(text.as_bytes()));
            assert!(values.iter().all(|value| !shown.contains(value)), "{shown}");
        }
    }

    #[test]
    fn a_secret_is_taken_out_at_every_chunk_size() {
        let secrets = Secrets::new(["hunter2-hunter2", "hunt"]);
        for size in 1..30 {
            let text = in_chunks(&secrets, b"a hunter2-hunter2 b hunter2 c hun", size);
            assert_eq!(text, "a (secret) b (secret)er2 c hun", "chunks of {size}");
        }
    }

    #[test]
    fn encoded_forms_are_taken_out_wherever_they_stand() {
        let value = "p@ss word/with+signs";
        let secrets = Secrets::new([value]);
        for lead in ["", "a", "ab", "abc"] {
            let encoded = STANDARD.encode(format!("{lead}{value}tail"));
            let shown = in_chunks(&secrets, encoded.as_bytes(), 7);
            assert!(shown.contains("(secret)"), "{lead}: {shown}");
        }
        assert_eq!(in_chunks(&secrets, STANDARD.encode(value).as_bytes(), 7), "(secret)");
        let forms = encoded_forms(value);
        assert!(forms.iter().any(|form| form == "p%40ss%20word%2fwith%2bsigns"));
        for encoded in forms {
            assert_eq!(in_chunks(&secrets, encoded.as_bytes(), 3), "(secret)", "{encoded}");
        }
        assert_eq!(in_chunks(&Secrets::new(["a\"b\nc12"]), br#"x a\"b\nc12 y"#, 4), "x (secret) y");
    }

    #[test]
    fn a_secret_within_documents_within_documents_is_taken_out() {
        let value = "p&ss\"wo<rd\\";
        let secrets = Secrets::new([value]);
        let mut level = vec![value.to_owned()];
        for depth in 1..=NESTED_MAX {
            level = level.iter().flat_map(|text| [escaped(text), escaped_by_go(text)]).collect();
            for text in &level {
                let shown = in_chunks(&secrets, format!("a {text} b").as_bytes(), 5);
                assert_eq!(shown, "a (secret) b", "{depth}: {text}");
            }
        }
        assert_eq!(escaped_by_go(value), r#"p\u0026ss\"wo\u003crd\\"#);
    }

    #[test]
    fn a_secret_longer_than_a_pattern_is_taken_out_to_its_end() {
        let long: String = (0..3000).map(|n| format!("{n:04}")).collect();
        let shown = in_chunks(&Secrets::new([long.as_str()]), format!("a {long} b").as_bytes(), 1000);
        assert_eq!(shown, "a (secret)(secret)(secret) b");
    }

    #[test]
    fn a_value_that_came_later_is_taken_out_and_forgotten_after_some_more() {
        let secrets = Secrets::new(["hunter2-hunter2"]);
        let (mut redactor, mut out) = (Redactor::default(), Vec::new());
        redactor.push(&secrets, b"token-0 hunter2-hunter2 tok", &mut out);
        secrets.add_passing("token-0");
        redactor.push(&secrets, b"en-0 ", &mut out);
        redactor.finish(&secrets, &mut out);
        assert_eq!(String::from_utf8(out).unwrap(), "token-0 (secret) token-0 ", "what is shown is shown");
        assert_eq!(in_chunks(&secrets, b"a token-0 hunter2-hunter2", 5), "a (secret) (secret)");
        for number in 1..=PASSING_MAX {
            secrets.add_passing(&format!("token-{number}"));
        }
        assert_eq!(
            in_chunks(&secrets, b"token-0 token-1 token-8 hunter2-hunter2", 3),
            "token-0 (secret) (secret) (secret)"
        );
    }

    #[test]
    fn values_with_a_common_beginning_are_told_apart() {
        let values = ["0123456789abcdef-one", "0123456789abcdef-one-longer", "0123456789abcdef-two", "89ab"];
        let text = b"0123456789abcdef-one-x 0123456789abcdef-one-longer 0123456789abcdef-three";
        assert_eq!(
            in_chunks(&Secrets::new(values), text, 5),
            "(secret)-x (secret) 01234567(secret)cdef-three"
        );
        let values = values.map(str::to_owned).into();
        let found = occurring_in(&values, STANDARD.encode("0123456789abcdef-two").as_bytes());
        assert_eq!(Vec::from_iter(found), ["0123456789abcdef-two"]);
    }

    #[test]
    fn twenty_thousand_values_are_redacted() {
        let value =
            |number: u32| plumbline_formats::digest::Sha256Digest::of(&number.to_be_bytes()).to_string();
        let secrets = Secrets::new([]);
        secrets.add_many(&(0..20_000).map(value).collect());
        let log: String = (19_000..21_000).map(|number| value(number) + "\n").collect();
        assert_eq!(in_chunks(&secrets, log.as_bytes(), 64 << 10).matches("(secret)").count(), 1_000);
    }

    #[test]
    fn common_words_stay_and_documents_remain_valid() {
        let secrets = Secrets::new(["true", "admin", "5432", "line"]);
        let mut finding =
            serde_json::json!({ "line": 5432, "ok": true, "text": "aws_iam_user.admin: true, 5432" });
        secrets.redact_json(&mut finding);
        let expected =
            serde_json::json!({ "line": 5432, "ok": true, "text": "aws_iam_user.admin: true, (secret)" });
        assert_eq!(finding, expected);
    }

    #[test]
    fn a_secret_that_was_wrapped_at_a_space_is_redacted() {
        let secrets = Secrets::new(["correct  horse battery"]);
        let text = b"a correct\nhorse battery b correct  horse\nbattery c";
        assert_eq!(in_chunks(&secrets, text, 3), "a (secret) b (secret) c");
    }

    #[test]
    fn a_secret_that_terraform_wrapped_twice_is_redacted_with_and_without_colors() {
        let value = "correct horse battery staple  alpha bravo charlie delta echo foxtrot golf hotel india juliett \
                     kilo lima mike november oscar papa quebec romeo sierra tango uniform victor whiskey";
        let secrets = Secrets::new([value]);
        for output in [
            include_str!("diagnostics/fixtures/terraform-wrapped-plain.txt"),
            include_str!("diagnostics/fixtures/terraform-wrapped-color.txt"),
        ] {
            let whole = secrets.redact_text(output).unwrap();
            assert!(whole.contains("cannot convert \"(secret)\" to"), "{whole}");
            assert!(value.split_whitespace().all(|word| !whole.contains(word)), "{whole}");
            for size in 1..20 {
                assert_eq!(in_chunks(&secrets, output.as_bytes(), size), whole, "chunks of {size}");
            }
        }
    }

    #[test]
    fn a_wrapped_secret_of_any_length_is_redacted_also_when_quoted() {
        let value = Vec::from_iter((0..2_000).map(|number| format!("w\"{number}"))).join(" ");
        let secrets = Secrets::new([value.as_str()]);
        for text in [value.clone(), escaped(&value)] {
            for gap in ["\n", "\r\n│ ", "\n\u{1b}[31m│\u{1b}[0m \u{1b}[0m", "\u{2003}"] {
                let shown = in_chunks(&secrets, text.replace(' ', gap).as_bytes(), 5_000);
                assert_eq!(shown.replace("(secret)", "").replace(gap, ""), "", "{gap:?}");
            }
        }
    }

    #[test]
    fn endless_whitespace_after_the_start_of_a_secret_is_not_held_back() {
        let (secrets, mut redactor, mut out) =
            (Secrets::new(["correct horse"]), Redactor::default(), Vec::new());
        redactor.push(&secrets, b"correct", &mut out);
        for _ in 0..100 {
            redactor.push(&secrets, &[b'\n'; 50], &mut out);
            assert!(redactor.held.len() <= "correct".len() + GAP_BYTES_MAX);
        }
    }

    #[test]
    fn a_secret_is_redacted_however_a_chart_quotes_it() {
        for (secret, rendered) in [
            ("it's: #Tail2x{{x}}", "it''s: #Tail2x{{x}}"),
            ("it's: long tail", "it''s: long\n  tail"),
            ("it's \"nested\"", r#"it''s \"nested\""#),
            ("pä\t\u{1b}\u{1f}😀", r"pä\t\e\x1F\U0001F600"),
            ("pä\t\u{1b}\u{a0}😀", r"pä\t\x1b\u00a0😀"),
            ("a<b>&c", r"a\u003cb\u003e\u0026c"),
            ("a b&c@d", "a+b%26c%40d"),
            ("a b&c@d", "a%20b&c%40d"),
        ] {
            assert_eq!(
                Secrets::new([secret]).redact_text(rendered).as_deref(),
                Some("(secret)"),
                "{rendered}"
            );
        }
    }

    #[test]
    fn a_secret_that_became_a_number_is_redacted_in_text_and_in_the_plan() {
        use plumbline_formats::plans::{self, Known, read_plan};

        for (secret, number) in [
            ("0012345678901", "12345678901"),
            ("+4711.2500", "4711.25"),
            ("-.739140", "0.73914"),
            ("7.3914e6", "7391400"),
            ("0123456789012345678901234567", "123456789012345678901234567"),
        ] {
            let secrets = Secrets::new([secret]);
            let scrub = |text: &str| secrets.redact_text(text);
            assert_eq!(scrub(number).as_deref(), Some("(secret)"), "{secret}");
            let json = r#"{"format_version":"1.2","planned_values":{},"variables":{"pin":{"value":PIN}}}"#;
            let known = Known { variables: &[], scrub: &scrub };
            let plan = read_plan(json.replace("PIN", number).as_bytes(), known).unwrap();
            let plan: Value = serde_json::from_slice(&plan.json).unwrap();
            assert_eq!(plan["variables"]["pin"]["value"], plans::MASK, "{secret}");
        }
        assert_eq!(Secrets::new(["000012"]).redact_text("12 to add"), None);
    }

    #[test]
    fn short_values_stay() {
        assert_eq!(in_chunks(&Secrets::new(["ab"]), b"abc ab", 2), "abc ab");
    }
}
