//! Prepares stored differences for a terminal or a pull request comment.

use serde_json::Value;

use super::excerpts::{EQUAL_MARK, excerpts};
use super::{CUT_MARK, json_in};
use crate::plans::AttributeChange;

/// In longer texts, a difference is hard to find by eye.
const WHOLE_CHARS_MAX: usize = 120;

impl AttributeChange {
    /// Reduces long texts to their differences, and turns a new or removed document into `lines`.
    pub fn for_display(&self) -> Self {
        let mut shown = self.clone();
        match (&self.before, &self.after) {
            _ if self.sensitive || self.known_after_apply => {}
            (Some(Value::String(old)), Some(Value::String(new))) if !self.is_excerpt() && !self.is_cut() => {
                [shown.before, shown.after] =
                    excerpts(old, new, WHOLE_CHARS_MAX).map(|text| Some(text.into()));
            }
            (Some(Value::String(text)), None) => shown.lines = document_lines('-', text),
            (None, Some(Value::String(text))) => shown.lines = document_lines('+', text),
            _ => {}
        }
        shown
    }

    /// Whether a part of the difference was too large to store.
    pub fn is_cut(&self) -> bool {
        self.changed_texts().any(|text| text.ends_with(')') && text.contains(CUT_MARK))
    }

    /// Whether unchanged parts of a changed value or line are left out.
    pub fn is_excerpt(&self) -> bool {
        self.changed_texts().any(|text| text.contains(EQUAL_MARK))
    }

    /// One line of a diff with its invisible characters escaped. Different texts give different results.
    pub fn reveal(text: &str) -> String {
        let mut shown = String::with_capacity(text.len());
        for (at, c) in text.char_indices() {
            let is_escaped = match c {
                '\t' | '"' | '\'' => false,
                ' ' => at + 1 == text.len(),
                '\\' => text[at..].starts_with("\\u{"),
                // The sign for a tab, and blanks that Unicode counts as printable.
                '⇥' | '\u{115f}' | '\u{1160}' | '\u{2800}' | '\u{3164}' | '\u{ffa0}' => true,
                _ => c.escape_debug().len() > 1,
            };
            if is_escaped {
                shown.extend(c.escape_unicode());
            } else {
                shown.push(if c == '\t' { '⇥' } else { c });
            }
        }
        shown
    }

    fn changed_texts(&self) -> impl Iterator<Item = &str> {
        let lines = self.lines.iter().map(String::as_str).filter(|line| !line.starts_with(' '));
        self.before.iter().chain(&self.after).filter_map(Value::as_str).chain(lines)
    }
}

/// Empty unless the text is a JSON document or has several lines.
fn document_lines(sign: char, text: &str) -> Vec<String> {
    let is_compact_json = !text.trim_end().contains('\n') && json_in(text).is_some();
    let text = if is_compact_json { &indent_json(text) } else { text };
    let lines = Vec::from_iter(text.split_terminator('\n').map(|line| format!("{sign} {line}")));
    if lines.len() > 1 { lines } else { Vec::new() }
}

/// Works on the text, because parsing would round numbers, drop repeated keys and decode escaped secrets.
fn indent_json(json: &str) -> String {
    let (mut text, mut depth) = (String::new(), 0_usize);
    let (mut is_quoted, mut is_escaped) = (false, false);
    for c in json.chars() {
        if is_quoted {
            (is_quoted, is_escaped) = (is_escaped || c != '"', !is_escaped && c == '\\');
        } else if c.is_whitespace() {
            continue;
        } else {
            let (has_opened, closes) = (text.ends_with(['{', '[']), matches!(c, '}' | ']'));
            depth = (depth + usize::from(has_opened)).saturating_sub(usize::from(closes));
            if has_opened != closes || text.ends_with(',') {
                text = text + "\n" + &"  ".repeat(depth);
            } else if text.ends_with(':') {
                text.push(' ');
            }
            is_quoted = c == '"';
        }
        text.push(c);
    }
    text
}
