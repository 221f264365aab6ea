//! The encodings in which Windows saves files.

/// What Windows PowerShell writes with `-Encoding utf8` and with `>`.
pub const AS_ON_WINDOWS: [fn(&str) -> Vec<u8>; 2] = [
    |text| marked(text).into_bytes(),
    |text| marked(text).encode_utf16().flat_map(u16::to_le_bytes).collect(),
];

fn marked(text: &str) -> String {
    format!("\u{feff}{}", text.replace('\n', "\r\n"))
}
