//! Commit messages, which anybody who can push controls.

use crate::text::is_displayable;

const SUBJECT_CHARS_MAX: usize = 200;

/// The first line of a commit message, without control characters and cut to 200 characters. `None` if it is blank.
pub fn commit_subject(message: &str) -> Option<String> {
    let line = message.trim_start().lines().next()?.replace('\t', " ");
    let shown: String = line.chars().filter(|one| is_displayable(*one)).take(SUBJECT_CHARS_MAX).collect();
    Some(shown.trim().to_owned()).filter(|subject| !subject.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subject_is_one_short_printable_line() {
        let subject = commit_subject("\n Add\ta \u{1b}bucket\0\u{202e}\r\n\nBody");
        assert_eq!(subject.as_deref(), Some("Add a bucket"));
        assert_eq!(commit_subject(&"ü".repeat(300)), Some("ü".repeat(SUBJECT_CHARS_MAX)));
        assert_eq!((commit_subject(""), commit_subject(" \u{7} ")), (None, None));
    }
}
