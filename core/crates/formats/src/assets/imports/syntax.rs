//! Turns arbitrary text from a cloud into HCL names, strings and comments.

use crate::text::is_displayable;

/// Longest resource name, without a numeric suffix.
const NAME_CHARS_MAX: usize = 64;

/// A resource name in snake case. `None` if the text has no ASCII letter or digit.
pub(super) fn name(text: &str) -> Option<String> {
    let words: Vec<&str> =
        text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let prefix = if words.first()?.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
    let mut name = format!("{prefix}{}", words.join("_")).to_ascii_lowercase();
    name.truncate(NAME_CHARS_MAX);
    Some(name.trim_end_matches('_').to_owned())
}

/// A quoted string whose value is exactly the text.
pub(super) fn string(text: &str) -> String {
    let mut quoted = String::from('"');
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        let next = characters.peek().copied();
        let is_template_mark = matches!(character, '$' | '%');
        if matches!(character, '"' | '\\') {
            quoted.extend(['\\', character]);
        } else if is_template_mark && next == Some('{') {
            quoted.extend([character, character]);
        } else if !is_inline(character) || (is_template_mark && next == Some(character)) {
            // A literal `$` directly before the escape `$${` would make it ambiguous.
            quoted.push_str(&format!("\\u{:04x}", u32::from(character)));
        } else {
            quoted.push(character);
        }
    }
    quoted.push('"');
    quoted
}

/// One comment line, including its newline.
pub(super) fn comment(text: &str) -> String {
    let line: String =
        text.chars().map(|character| if is_inline(character) { character } else { ' ' }).collect();
    format!("# {}\n", line.trim_end())
}

/// Whether the character neither ends nor reorders a line, for Terraform or for a reviewer's editor.
fn is_inline(character: char) -> bool {
    is_displayable(character) && !matches!(character, '\n' | '\t' | '\u{2028}' | '\u{2029}')
}
