//! A Rego tokenizer. It only separates code from strings and comments; conftest decides what is valid.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// An identifier, keyword or number.
    Word,
    /// A string literal, or a literal part of a template string.
    Text,
    /// Any other character.
    Sign,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Token<'t> {
    pub(crate) kind: Kind,
    pub(crate) text: &'t str,
    /// Offset in bytes.
    pub(crate) start: usize,
    /// The number of brackets around it.
    pub(crate) depth: usize,
}

impl Token<'_> {
    pub(crate) fn end(&self) -> usize {
        self.start + self.text.len()
    }

    /// The value of a string literal.
    pub(crate) fn string(&self) -> Option<String> {
        match self.text.strip_prefix('`') {
            Some(raw) => raw.strip_suffix('`').map(str::to_owned),
            None => serde_json::from_str(self.text).ok(),
        }
    }
}

/// Splits a module into tokens, without comments and white space.
pub(crate) fn tokens(source: &str) -> Vec<Token<'_>> {
    let bytes = source.as_bytes();
    let mut tokens = Vec::new();
    // Each open bracket, with the quote of the template string that continues after it.
    let mut open: Vec<Option<u8>> = Vec::new();
    let mut start = 0;
    while let Some(first) = source[start..].chars().next() {
        let until =
            |stops: fn(char) -> bool| source[start..].find(stops).map_or(source.len(), |at| start + at);
        let template = match (first, bytes.get(start + 1)) {
            ('$', Some(quote @ (b'"' | b'`'))) => Some((*quote, start + 2)),
            (')' | ']' | '}', _) => open.pop().flatten().map(|quote| (quote, start + 1)),
            _ => None,
        };
        let depth = open.len();
        let (kind, end) = match (first, template) {
            (_, Some((quote, from))) => {
                let end = string_end(bytes, from, &[quote, b'{']);
                if bytes[end - 1] == b'{' {
                    open.push(Some(quote));
                }
                (Some(Kind::Text), end)
            }
            ('#', _) => (None, until(|next| next == '\n')),
            (' ' | '\t' | '\r' | '\n' | '\u{feff}', _) => (None, start + first.len_utf8()),
            ('"' | '`', _) => (Some(Kind::Text), string_end(bytes, start + 1, &[bytes[start]])),
            _ if is_word(first) => (Some(Kind::Word), until(|next| !is_word(next))),
            _ => {
                if matches!(first, '(' | '[' | '{') {
                    open.push(None);
                }
                (Some(Kind::Sign), start + first.len_utf8())
            }
        };
        tokens.extend(kind.map(|kind| Token { kind, text: &source[start..end], start, depth }));
        start = end;
    }
    tokens
}

fn is_word(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

/// The offset after the first unescaped byte of `stops`, which starts with the string's quote.
fn string_end(bytes: &[u8], mut at: usize, stops: &[u8]) -> usize {
    while let Some(byte) = bytes.get(at) {
        if stops.contains(byte) {
            return at + 1;
        }
        // Raw strings have no escapes, except `\{` in a template.
        let escapes = stops[0] == b'"' || stops.len() > 1 && bytes.get(at + 1) == Some(&b'{');
        at += if *byte == b'\\' && escapes { 2 } else { 1 };
    }
    bytes.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_and_comments_are_not_code() {
        for (source, words) in [
            ("a \"b \\\" # c\" d # e \" \nf", "a d f"),
            ("a `b \\` c `\n` d", "a c d"),
            ("$\"a {b[\"c\"]} \\{d} {{e}} f\" g", "b e g"),
            ("$`a {b} \\` c", "b c"),
            ("é \"\\é", ""),
        ] {
            let found = tokens(source).into_iter().filter(|token| token.kind == Kind::Word);
            assert_eq!(found.map(|token| token.text).collect::<Vec<_>>().join(" "), words, "{source}");
        }
    }
}
