//! Decodes the text files that users supply, however their editor or shell saved them.

use std::borrow::Cow;
use std::io::{self, BufRead};

/// The bytes are not text in a supported encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not UTF-8 or UTF-16 text (invalid byte on line {line}); save it as UTF-8")]
pub struct NotText {
    /// The line of the first invalid byte, from 1.
    pub line: usize,
}

/// How a text file is encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8 without a byte order mark.
    Utf8,
    /// UTF-8 with a byte order mark.
    Utf8Bom,
    /// Little-endian UTF-16, as Windows PowerShell writes it.
    Utf16Le,
    /// Big-endian UTF-16.
    Utf16Be,
}

impl Encoding {
    /// Detects the encoding from a file's first three bytes.
    pub fn of(start: &[u8]) -> Self {
        // Without a mark, UTF-16 is recognised by a first character in ASCII, as in YAML and JSON.
        match start {
            [0xEF, 0xBB, 0xBF, ..] => Self::Utf8Bom,
            [0xFF, 0xFE, ..] | [1..=0x7F, 0, ..] => Self::Utf16Le,
            [0xFE, 0xFF, ..] | [0, 1..=0x7F, ..] => Self::Utf16Be,
            _ => Self::Utf8,
        }
    }

    /// Reads one line of a stream, without its line ending, and nothing beyond it. `None` at the end.
    pub fn read_line(self, mut reader: impl BufRead) -> io::Result<Option<String>> {
        let mut bytes = Vec::new();
        if matches!(self, Self::Utf8 | Self::Utf8Bom) {
            reader.read_until(b'\n', &mut bytes)?;
        } else {
            let newline = if self == Self::Utf16Le { [b'\n', 0] } else { [0, b'\n'] };
            for byte in reader.bytes() {
                bytes.push(byte?);
                if bytes.len().is_multiple_of(2) && bytes.ends_with(&newline) {
                    break;
                }
            }
        }
        let line = self.decode(&bytes).map_err(|_| {
            io::Error::new(io::ErrorKind::InvalidData, "not UTF-8 or UTF-16 text; save it as UTF-8")
        })?;
        Ok((!bytes.is_empty()).then(|| line.trim_end_matches(['\r', '\n']).to_owned()))
    }

    fn decode(self, bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
        let text = match self {
            Self::Utf16Le => utf16(bytes, u16::from_le_bytes)?,
            Self::Utf16Be => utf16(bytes, u16::from_be_bytes)?,
            Self::Utf8 | Self::Utf8Bom => {
                let text = std::str::from_utf8(bytes);
                return text.map(normalize).map_err(|error| after(&bytes[..error.valid_up_to()]));
            }
        };
        Ok(normalize(&text).into_owned().into())
    }
}

/// Reads UTF-8 or UTF-16, with or without a byte order mark, and converts CRLF to LF.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    Encoding::of(bytes).decode(bytes)
}

/// Like [`decode`], for a file that arrives as a JSON string.
pub fn normalize(text: &str) -> Cow<'_, str> {
    let text = text.trim_start_matches('\u{feff}');
    if text.contains("\r\n") { text.replace("\r\n", "\n").into() } else { text.into() }
}

/// A token without the byte order mark and the whitespace that its file added. Not for passwords.
pub fn trim_token(text: &str) -> &str {
    text.trim_start_matches('\u{feff}').trim()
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

/// The text in every supported encoding.
#[cfg(test)]
pub(crate) fn in_every_encoding(text: &str) -> Vec<Vec<u8>> {
    let forms = |text: String| {
        let utf16 = |bytes: fn(u16) -> [u8; 2]| Vec::from_iter(text.encode_utf16().flat_map(bytes));
        [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), text.as_bytes().to_vec()]
    };
    [text.to_owned(), format!("\u{feff}{}", text.replace('\n', "\r\n"))].into_iter().flat_map(forms).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The UTF-16 forms of U+0A0A, U+0100 and U+0A05 contain the bytes of a newline, also across characters.
    const TEXT: &str = "a é \n\n\u{a0a}\u{100}\u{a05}\u{100}🦀\rb\u{feff}";

    #[test]
    fn every_encoding_gives_the_same_text() {
        for bytes in in_every_encoding(TEXT) {
            assert_eq!(decode(&bytes).as_deref(), Ok(TEXT), "{bytes:?}");
        }
        for bytes in in_every_encoding("") {
            assert_eq!(decode(&bytes).as_deref(), Ok(""), "{bytes:?}");
        }
        assert!(matches!(decode(TEXT.as_bytes()), Ok(Cow::Borrowed(_))), "plain UTF-8 is not copied");
    }

    #[test]
    fn every_encoding_gives_the_same_lines() {
        for bytes in in_every_encoding(TEXT) {
            let (encoding, mut rest) = (Encoding::of(&bytes), bytes.as_slice());
            let lines = Vec::from_iter(std::iter::from_fn(|| encoding.read_line(&mut rest).unwrap()));
            assert_eq!(lines, Vec::from_iter(TEXT.split('\n')), "{bytes:?}");
        }
    }

    #[test]
    fn other_encodings_are_refused_with_the_line() {
        let cases: [(&str, &[u8], usize); 5] = [
            ("Latin-1", b"a\nb\ncaf\xe9", 3),
            ("truncated UTF-16", b"\xff\xfea\0\n\0b", 2),
            ("a lone surrogate", b"\xff\xfe\x00\xd8a\0", 1),
            ("UTF-32", b"\xff\xfe\0\0a\0\0\0", 1),
            ("gzip", b"\x1f\x8b\x08\0", 1),
        ];
        for (name, bytes, line) in cases {
            assert_eq!(decode(bytes), Err(NotText { line }), "{name}");
        }
        assert!(Encoding::Utf8.read_line(&b"caf\xe9\n"[..]).is_err());
    }
}
