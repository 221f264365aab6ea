//! Turns the bytes of a file into text: UTF-8, or UTF-16 with a byte order mark, as Windows PowerShell writes it.

use std::borrow::Cow;

/// The bytes are not text in a supported encoding. The caller adds the file's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not UTF-8 text (invalid byte on line {line}); save it as UTF-8")]
pub struct NotText {
    /// The line of the first invalid byte, from 1.
    pub line: usize,
}

/// The text of a file, without its byte order mark and with LF line endings.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    let (text, is_malformed) = read(bytes);
    // UTF-32, UTF-16 without a mark and some binary files decode without an error, to NULs.
    if is_malformed || text.contains('\0') {
        let valid = text.split(['\0', char::REPLACEMENT_CHARACTER]).next().unwrap_or_default();
        return Err(NotText { line: valid.split('\n').count() });
    }
    Ok(with_lf(text))
}

/// For Terraform's and Terragrunt's code, and for searches. Those tools accept invalid bytes in a comment and report them
/// anywhere else, so here they become U+FFFD. Line endings stay, because they are part of a heredoc's value.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    read(bytes).0
}

/// Whether a file starts with a byte order mark. For callers that otherwise stream or store the bytes as they are.
pub fn has_byte_order_mark(start: &[u8]) -> bool {
    encoding_rs::Encoding::for_bom(start).is_some()
}

/// Like [`decode`], for a file that arrives as a string.
pub fn normalize(text: &str) -> Cow<'_, str> {
    with_lf(decode_lossy(text.as_bytes()))
}

/// A token without the byte order mark and the whitespace that its file added. Not for passwords.
pub fn trim_token(text: &str) -> &str {
    text.trim_matches(|character: char| character.is_whitespace() || character == '\u{feff}')
}

fn read(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    (text, is_malformed)
}

fn with_lf(text: Cow<'_, str>) -> Cow<'_, str> {
    if text.contains("\r\n") { text.replace("\r\n", "\n").into() } else { text }
}

/// The text in every supported encoding.
#[cfg(test)]
pub(crate) fn in_every_encoding(text: &str) -> Vec<Vec<u8>> {
    let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf16 = |bytes: fn(u16) -> [u8; 2]| Vec::from_iter(marked.encode_utf16().flat_map(bytes));
    vec![text.into(), marked.as_bytes().to_vec(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)]
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "a é \n\n\u{fffd}🦀\rb\u{feff}";

    #[test]
    fn every_encoding_gives_the_same_text() {
        for text in [TEXT, ""] {
            for bytes in in_every_encoding(text) {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
            }
        }
        assert!(matches!(decode(TEXT.as_bytes()), Ok(Cow::Borrowed(_))), "plain UTF-8 is not copied");
        assert_eq!(normalize("\u{feff}a\r\nb"), "a\nb");
    }

    #[test]
    fn other_encodings_are_refused_with_the_line() {
        let cases: [(&str, &[u8], usize); 6] = [
            ("Latin-1", b"a\nb\ncaf\xe9", 3),
            ("UTF-16 without a mark", b"a\0\n\0", 1),
            ("truncated UTF-16", b"\xff\xfea\0\n\0b", 2),
            ("a lone surrogate", b"\xff\xfe\x00\xd8a\0", 1),
            ("UTF-32", b"\xff\xfe\0\0a\0\0\0", 1),
            ("gzip", b"\x1f\x8b\x08\0", 1),
        ];
        for (name, bytes, line) in cases {
            assert_eq!(decode(bytes), Err(NotText { line }), "{name}");
        }
    }

    #[test]
    fn code_keeps_its_line_endings_and_may_have_a_comment_in_another_encoding() {
        assert_eq!(decode_lossy(b"\xef\xbb\xbf# caf\xe9\r\na = 1"), "# caf\u{fffd}\r\na = 1");
    }
}
