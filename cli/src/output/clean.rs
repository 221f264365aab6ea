//! Makes untrusted text harmless for a terminal.
//!
//! An escape sequence in a log or a name could move the cursor, set the clipboard or hide a line of a plan. Without its
//! control characters, the rest of a sequence is ordinary text.

use plumbline_core::formats::text::is_displayable;

const ESCAPE: char = '\u{1b}';
const RESET: &str = "\u{1b}[0m";

/// The text without control characters, except newlines, tabs and colours (`ESC [ … m`). No colour outlasts it.
pub(crate) fn clean(text: &str) -> String {
    filter(text, true)
}

/// Like [`clean`], without colours.
pub(crate) fn plain(text: &str) -> String {
    filter(text, false)
}

/// Replaces control characters with spaces, so that the text adds neither lines nor colours.
pub(crate) fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

pub(super) fn filter(text: &str, keeps_color: bool) -> String {
    let mut out = String::with_capacity(text.len());
    let mut is_colored = false;
    for (index, part) in text.split(ESCAPE).enumerate() {
        let style = if index == 0 { None } else { split_style(part) };
        if let Some((codes, _)) = style.filter(|(codes, _)| keeps_color && !conceals(codes)) {
            out.extend(["\u{1b}[", codes, "m"]);
            is_colored = !matches!(codes, "" | "0");
        }
        out.extend(style.map_or(part, |(_, rest)| rest).chars().filter(|c| is_displayable(*c)));
    }
    if is_colored {
        out.insert_str(out.trim_end().len(), RESET);
    }
    out
}

/// Splits `[1;32mtext`, which followed an escape character, into the codes and the text.
fn split_style(text: &str) -> Option<(&str, &str)> {
    let (codes, rest) = text.strip_prefix('[')?.split_once('m')?;
    codes.bytes().all(|byte| byte.is_ascii_digit() || byte == b';').then_some((codes, rest))
}

/// Whether the codes include 8, which makes text invisible.
fn conceals(codes: &str) -> bool {
    let mut codes = codes.split(';').map(|code| code.trim_start_matches('0'));
    while let Some(code) = codes.next() {
        match code {
            "8" => return true,
            // An extended colour has arguments: 5 and an index, or 2 and three components.
            "38" | "48" | "58" => {
                let last = if codes.next() == Some("2") { 2 } else { 0 };
                codes.nth(last);
            }
            _ => {}
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::{clean, plain};

    #[test]
    fn everything_that_controls_a_terminal_is_removed() {
        for (text, shown) in [
            ("over\rwrite\u{1b}[2J\u{8}\r\n", "overwrite[2J\n"),
            ("\u{1b}[2Kgone\u{1b}]0;title\u{7}\n", "[2Kgone]0;title\n"),
            ("\u{9b}2J\u{9d}0;title\u{9c}", "2J0;title"),
            ("a\u{202e}b\u{2066}c\u{1b}", "abc"),
            ("\u{1b}\u{1b}\r[2J\u{1b}[>4;2m", "[2J[>4;2m"),
            ("\u{1b}[1;08mhidden", "hidden"),
            ("[1m\tcafé\n", "[1m\tcafé\n"),
        ] {
            assert_eq!([clean(text), plain(text)], [shown, shown], "{text:?}");
        }
    }

    #[test]
    fn colours_stay_only_if_wanted_and_end_with_the_text() {
        let text = "a\u{1b}[1;32mb\u{1b}[38;5;8mc\u{1b}[48;2;8;8;8md\u{1b}[0m\n";
        assert_eq!([clean(text), plain(text)], [text, "abcd\n"]);
        assert_eq!(clean("\u{1b}[30mblack\n"), "\u{1b}[30mblack\u{1b}[0m\n");
    }
}
