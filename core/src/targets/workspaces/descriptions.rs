//! The description of a workspace: plain text for its users, without any effect on runs.

use super::InvalidField;

const CHARS_MAX: usize = 1_000;

/// The text to store; `None` if it is blank.
pub(crate) fn check(text: &str) -> Result<Option<String>, InvalidField> {
    let text = text.trim().replace("\r\n", "\n");
    if text.chars().count() > CHARS_MAX
        || text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\t'))
    {
        let reason = "must be at most 1,000 characters, without control characters";
        return Err(InvalidField::new("description", reason));
    }
    Ok(Some(text).filter(|text| !text.is_empty()))
}
