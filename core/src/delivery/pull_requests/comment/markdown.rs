//! Puts untrusted text into Markdown.
//!
//! Forges resolve mentions, references and emoji codes after parsing Markdown, so backslashes and entities do not stop
//! them. All of them skip code, so anything but a plain word is shown as code. Except for a block, the results are single
//! lines, which callers must not put at the start of a line.

/// The shortest hexadecimal word that forges turn into a commit link.
const SHA_CHARS_MIN: usize = 7;
const COMMAND_CHARS_MAX: usize = 1100;

/// A code span that is also safe in a table cell.
pub(super) fn code(text: &str, chars_max: usize) -> String {
    // Forges disagree about escaped pipes in code spans, so a lookalike replaces them.
    let text = line(text, chars_max).replace('`', "'").replace('|', "¦");
    format!("`{}`", if text.is_empty() { " " } else { text.as_str() })
}

/// Ends a sentence with a `plumb` command in a code block, for which forges show a copy button.
pub(super) fn command_block(command: &str) -> String {
    format!(":\n\n```text\n{}\n```\n\n", line(command, COMMAND_CHARS_MAX))
}

/// Code inside an HTML element, where Markdown is not parsed.
pub(super) fn html_code(text: &str, chars_max: usize) -> String {
    let text = line(text, chars_max).replace('`', "'");
    format!("<code>{}</code>", text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"))
}

/// Sentences. Plain words stay as they are; other words and phrases in backticks become code.
pub(super) fn prose(text: &str, chars_max: usize) -> String {
    let text = line(text, chars_max);
    let mut is_quoted = false;
    let words = text.split(|c: char| {
        is_quoted ^= c == '`';
        c == ' ' && !is_quoted
    });
    words.filter(|word| !word.is_empty()).map(word).collect::<Vec<_>>().join(" ")
}

/// One line of visible characters for a code block. It contains neither a code fence nor an HTML comment.
pub(super) fn line(text: &str, chars_max: usize) -> String {
    let mut chars = text.chars();
    let mut line: String = chars.by_ref().take(chars_max).map(visible).collect();
    if chars.next().is_some() {
        line.push('…');
    }
    line.replace("```", "'''").replace("<!--", "<! --")
}

/// A number with its noun, such as `2 outputs`.
pub(super) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

fn word(word: &str) -> String {
    let rest = word.trim_start_matches(['(', '"']);
    let core = rest.trim_end_matches(['.', ',', ':', ';', '!', '?', ')', '"']);
    if is_plain(core) {
        return word.to_owned();
    }
    let (opening, closing) = (&word[..word.len() - rest.len()], &rest[core.len()..]);
    format!("{opening}{}{closing}", code(core.trim_matches('`'), usize::MAX))
}

/// A mix of letters and digits is not plain, because `GH-12` is a reference.
fn is_plain(word: &str) -> bool {
    if word.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return word.len() < SHA_CHARS_MIN;
    }
    word.split(['-', '\''])
        .all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphabetic()))
}

fn visible(c: char) -> char {
    let is_invisible = matches!(
        c,
        '\u{ad}'
            | '\u{61c}'
            | '\u{180e}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{feff}'
            | '\u{fff9}'..='\u{fffb}'
            | '\u{e0000}'..='\u{e007f}'
    );
    match c {
        _ if c.is_whitespace() => ' ',
        _ if c.is_control() || is_invisible => char::REPLACEMENT_CHARACTER,
        _ => c,
    }
}
