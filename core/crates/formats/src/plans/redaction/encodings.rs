//! Undoes the encodings in which a message may contain a secret.
//!
//! Decoding the message is cheaper than searching for every encoded form of every secret, and covers their combinations.

use std::iter;
use std::ops::Range;

use base64::engine::general_purpose::{GeneralPurpose, NO_PAD, STANDARD_NO_PAD};
use base64::{Engine as _, alphabet};

const LENIENT_BASE64: GeneralPurpose =
    GeneralPurpose::new(&alphabet::STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));

/// Resolves the escapes of JSON and Go strings. Also returns the offset in `text` of each byte of the result and of its
/// end. `None` if there are no escapes.
pub(super) fn unescape(text: &str) -> Option<(String, Vec<usize>)> {
    if !text.contains('\\') {
        return None;
    }
    let (mut unescaped, mut offsets, mut at) = (String::new(), Vec::new(), 0);
    while let Some(next) = text[at..].chars().next() {
        let (character, length) = leading_escape(&text[at..]).unwrap_or((next, next.len_utf8()));
        unescaped.push(character);
        offsets.resize(unescaped.len(), at);
        at += length;
    }
    offsets.push(at);
    (unescaped.len() < text.len()).then_some((unescaped, offsets))
}

/// The character that an escape at the start of `text` stands for, and the length of the escape.
fn leading_escape(text: &str) -> Option<(char, usize)> {
    let hex = |digits: usize| {
        let code = u32::from_str_radix(text.get(2..2 + digits)?, 16).ok()?;
        Some((char::from_u32(code)?, 2 + digits))
    };
    let character = match text.strip_prefix('\\')?.chars().next()? {
        'x' => return hex(2),
        'u' => return hex(4),
        'U' => return hex(8),
        'a' => '\x07',
        'b' => '\x08',
        'f' => '\x0c',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\x0b',
        same @ ('"' | '\\' | '/') => same,
        _ => return None,
    };
    Some((character, 2))
}

/// The ranges of `text` that consist of standard or URL-safe base64 characters, with their padding.
pub(super) fn base64_runs(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_digit =
        |character: char| character.is_ascii_alphanumeric() || matches!(character, '+' | '/' | '-' | '_');
    let mut end = 0;
    iter::from_fn(move || {
        let start = end + text[end..].find(is_digit)?;
        end = text.len() - text[start..].trim_start_matches(is_digit).trim_start_matches('=').len();
        Some(start..end)
    })
}

/// Decodes as much of a run as possible, and replaces bytes that are not UTF-8.
pub(super) fn decode_base64(run: &str) -> Option<String> {
    let mut digits = standard_digits(run);
    if digits.len() % 4 == 1 {
        digits.pop();
    }
    Some(String::from_utf8_lossy(&LENIENT_BASE64.decode(digits).ok()?).into_owned())
}

/// `None` unless the whole run is the encoding of a UTF-8 text.
pub(super) fn decode_base64_exactly(run: &str) -> Option<String> {
    String::from_utf8(STANDARD_NO_PAD.decode(standard_digits(run)).ok()?).ok()
}

fn standard_digits(run: &str) -> String {
    run.trim_end_matches('=').replace('-', "+").replace('_', "/")
}
