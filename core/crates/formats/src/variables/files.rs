//! Secret files: variables whose key is [`PREFIX`] and a name, and whose value is a file's content in base64. A run gets
//! the file's path under that name.
//!
//! Base64 keeps every byte, so line endings, byte order marks and binary files need no special case.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::text_files;

/// Starts the key of a secret file.
pub const PREFIX: &str = "file:";
/// Its base64 form is the longest value of a variable.
pub const FILE_BYTES_MAX: usize = 48 << 10;

/// Less legible text than this is chance in a binary file.
const LEGIBLE_BYTES_MIN: usize = 8;

/// Whether a variable with this key is a file.
pub fn is_file(key: &str) -> bool {
    key.starts_with(PREFIX)
}

/// The name under which a run gets the variable, whether it is a file or not.
pub fn name(key: &str) -> &str {
    key.strip_prefix(PREFIX).unwrap_or(key)
}

/// The value of a variable for a file's content.
pub fn encode(content: &[u8]) -> String {
    STANDARD.encode(content)
}

/// The content of a file. The value may be wrapped, as the `base64` command prints it.
pub fn decode(value: &str) -> Result<Vec<u8>, &'static str> {
    match STANDARD.decode(value.split_ascii_whitespace().collect::<String>()) {
        Err(_) => Err("the value of a secret file must be its content in base64"),
        Ok(content) if content.is_empty() => Err("a secret file must not be empty"),
        Ok(content) if content.len() > FILE_BYTES_MAX => Err("a secret file must be at most 48 KiB"),
        Ok(content) => Ok(content),
    }
}

/// The text in which a stored file's secrets are recognized. `None` for a binary file.
///
/// A file is stored in any encoding. Of one that cannot be decoded, the lines that are legible without NULs still count.
pub fn text(content: &[u8]) -> Option<String> {
    if let Ok(text) = text_files::decode(content) {
        return Some(text.into_owned());
    }
    let text = text_files::decode_lossy(content).replace('\0', "");
    let is_illegible = |c: char| c == char::REPLACEMENT_CHARACTER || c.is_control() && c != '\t';
    let lines = Vec::from_iter(text.lines().filter(|line| !line.contains(is_illegible)));
    Some(lines.join("\n")).filter(|text| text.trim().len() >= LEGIBLE_BYTES_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plans::secrets_in_variables;
    use crate::protocol::Variable;

    #[test]
    fn every_byte_is_kept_and_the_size_is_limited() {
        for content in [&b"\xef\xbb\xbfa\r\nb\r\n"[..], &[0, 255, 1], &[7; FILE_BYTES_MAX]] {
            assert_eq!(decode(&encode(content)).unwrap(), content);
        }
        assert_eq!(decode("YWJj\r\nZGVm\n").unwrap(), b"abcdef");
        for wrong in ["", "apiVersion: v1", &encode(&[7; FILE_BYTES_MAX + 1])] {
            assert!(decode(wrong).is_err());
        }
    }

    #[test]
    fn the_lines_of_a_file_are_secrets_in_any_encoding() {
        let line = "q7Zk29XwLm40PbT5rN8vHc31";
        let text = format!("{line}\r\ncaf\u{e9}\r\n");
        let unmarked = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let latin1 = [line.as_bytes(), b"\ncaf\xe9"].concat();
        for content in
            [text_files::in_every_encoding(&format!("{line}\nsecond\n")), vec![unmarked, latin1]].concat()
        {
            let (key, value) = ("file:key".into(), encode(&content));
            let variable = Variable { key, value, is_secret: true, is_hcl: false, warn_if_unused: false };
            assert!(secrets_in_variables([&variable]).contains(line));
        }
    }
}
