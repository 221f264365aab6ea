//! Decodes the text files that users supply, however their editor or shell saved them.

use std::borrow::Cow;

/// The bytes are not text in a supported encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not UTF-8 or UTF-16 text (invalid byte on line {line}); save it as UTF-8")]
pub struct NotText {
    /// The line of the first invalid byte, from 1.
    pub line: usize,
}

/// Reads UTF-8 or UTF-16, with or without a byte order mark, and converts CRLF to LF.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    let text = match bytes {
        [0xFF, 0xFE, rest @ ..] => utf16(rest, u16::from_le_bytes)?.into(),
        [0xFE, 0xFF, rest @ ..] => utf16(rest, u16::from_be_bytes)?.into(),
        // Without a mark, UTF-16 is recognised by a first character in ASCII, as in YAML and JSON.
        [1..=0x7F, 0, ..] => utf16(bytes, u16::from_le_bytes)?.into(),
        [0, 1..=0x7F, ..] => utf16(bytes, u16::from_be_bytes)?.into(),
        _ => std::str::from_utf8(bytes).map_err(|error| after(&bytes[..error.valid_up_to()]))?.into(),
    };
    Ok(match text {
        Cow::Borrowed(text) => normalize(text),
        Cow::Owned(text) => normalize(&text).into_owned().into(),
    })
}

/// Like [`decode`], for a file that arrives as a JSON string.
pub fn normalize(text: &str) -> Cow<'_, str> {
    let text = text.trim_start_matches('\u{feff}');
    if text.contains("\r\n") { text.replace("\r\n", "\n").into() } else { text.into() }
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, odd) = bytes.as_chunks();
    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().copied().map(unit)) {
        match character {
            // UTF-32 and binary files decode to NULs.
            Ok('\0') | Err(_) => return Err(after(text.as_bytes())),
            Ok(character) => text.push(character),
        }
    }
    if odd.is_empty() { Ok(text) } else { Err(after(text.as_bytes())) }
}

fn after(valid: &[u8]) -> NotText {
    NotText { line: valid.split(|byte| *byte == b'\n').count() }
}
