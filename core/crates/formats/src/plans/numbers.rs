//! Keeps different numbers different. Terraform's numbers have 512 bits, and parsing rounds them to 64.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use serde_json::Number;

/// Turns a long number into a string if parsing would make it equal to another number of the document.
///
/// Every occurrence is quoted, so that redaction still finds the copies of a sensitive number. `json` must be valid.
pub(super) fn quote_ambiguous(json: &str) -> Cow<'_, str> {
    if !numbers(json).any(|(_, text)| may_round(text)) {
        return Cow::Borrowed(json);
    }
    let mut spellings: HashMap<Option<u64>, HashSet<&str>> = HashMap::new();
    for (_, text) in numbers(json) {
        spellings.entry(rounded_bits(text)).or_default().insert(text);
    }
    quote(json, |text| spellings[&rounded_bits(text)].len() > 1)
}

/// Turns every long number into a string, for a comparison with another document.
pub(super) fn quote_long(json: &str) -> Cow<'_, str> {
    quote(json, |_| true)
}

fn quote(json: &str, is_wanted: impl Fn(&str) -> bool) -> Cow<'_, str> {
    let (mut quoted, mut end) = (String::new(), 0);
    for (at, text) in numbers(json).filter(|(_, text)| may_round(text) && is_wanted(text)) {
        quoted.extend([&json[end..at], "\"", text, "\""]);
        end = at + text.len();
    }
    if quoted.is_empty() { Cow::Borrowed(json) } else { Cow::Owned(quoted + &json[end..]) }
}

fn may_round(text: &str) -> bool {
    text.len() > f64::DIGITS as usize && text.parse::<Number>().is_ok_and(|number| number.is_f64())
}

fn rounded_bits(text: &str) -> Option<u64> {
    text.parse::<Number>().ok()?.as_f64().map(f64::to_bits)
}

/// The offset and text of each number outside of strings.
fn numbers(json: &str) -> impl Iterator<Item = (usize, &str)> {
    let (bytes, mut at) = (json.as_bytes(), 0_usize);
    std::iter::from_fn(move || {
        let mut is_quoted = false;
        while at < bytes.len() {
            match bytes[at] {
                b'"' => is_quoted = !is_quoted,
                b'\\' => at += 1,
                b'-' | b'0'..=b'9' if !is_quoted => {
                    let start = at;
                    while matches!(bytes.get(at), Some(b'0'..=b'9' | b'-' | b'+' | b'.' | b'e' | b'E')) {
                        at += 1;
                    }
                    return Some((start, &json[start..at]));
                }
                _ => {}
            }
            at += 1;
        }
        None
    })
}
