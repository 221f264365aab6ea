//! The parser of `hcl-edit`, made to accept the line breaks that Terraform accepts.
//!
//! `hcl-edit` refuses a line break in parts of a `for` expression. A text that it refuses is parsed again with the line
//! breaks that Terraform ignores replaced, which changes neither its meaning nor any byte offset.

use hcl_edit::parser::{self, Error};
use hcl_edit::structure::Body;
use hcl_edit::template::Template;

/// Why a text is not valid HCL.
#[derive(Debug)]
pub struct SyntaxError {
    /// The line in the original text, from 1.
    pub line: usize,
    /// What the parser expected.
    pub message: String,
    pub(super) offset: usize,
}

/// Parses a file in the native syntax.
pub fn parse_body(text: &str) -> Result<Body, SyntaxError> {
    parse(text, Scope::Braces, parser::parse_body)
}

/// Parses a template, such as a string of the JSON syntax.
pub(crate) fn parse_template(text: &str) -> Result<Template, SyntaxError> {
    parse(text, Scope::Template, parser::parse_template)
}

fn parse<T>(text: &str, outer: Scope<'_>, read: fn(&str) -> Result<T, Error>) -> Result<T, SyntaxError> {
    let parsed = read(text).or_else(|error| match String::from_utf8(join_lines(text.as_bytes(), outer)) {
        Ok(joined) if joined != text => read(&joined),
        _ => Err(error),
    });
    parsed.map_err(|error| {
        let offset = error.location().offset();
        let before = text.bytes().take(offset.min(text.len().saturating_sub(1)));
        let line = 1 + before.filter(|byte| *byte == b'\n').count();
        SyntaxError { line, message: error.message().to_owned(), offset }
    })
}

/// What encloses a position.
#[derive(Clone, Copy, PartialEq)]
enum Scope<'a> {
    /// A body or an object, where a line break ends an item.
    Braces,
    /// Parentheses, a list, an index or an interpolation.
    Group,
    /// A `for` expression or a template directive.
    Clause,
    Quoted,
    Heredoc(&'a [u8]),
    Template,
}

fn join_lines(text: &[u8], outer: Scope<'_>) -> Vec<u8> {
    let (mut joined, mut scopes) = (text.to_vec(), Vec::new());
    // The first byte of the previous token; a line break stands for the end of a heredoc.
    let (mut at, mut previous) = (0, b'{');
    while let Some(rest @ [first, ..]) = text.get(at..) {
        let scope = scopes.last().copied().unwrap_or(outer);
        if matches!(scope, Scope::Quoted | Scope::Heredoc(_) | Scope::Template) {
            if let Scope::Heredoc(marker) = scope
                && text[..at].ends_with(b"\n")
                && line(rest).trim_ascii() == marker
            {
                scopes.pop();
                (at, previous) = (at + line(rest).len(), b'\n');
            } else {
                (at, previous) = (at + step_in_text(rest, scope, &mut scopes), b'"');
            }
            continue;
        }
        let (length, has_break) = gap(rest);
        if length == 0 {
            (at, previous) = (at + step_in_code(rest, &mut scopes), *first);
            continue;
        }
        if has_break && previous != b'\n' {
            let ends_item =
                scope == Scope::Braces && rest.get(length) == Some(&b'(') && !matches!(previous, b'{' | b',');
            let follows_sign = scope == Scope::Group && matches!(previous, b'!' | b'-');
            if ends_item || follows_sign || scope == Scope::Clause {
                joined[at..at + length].fill(b' ');
                joined[at] = if ends_item { b',' } else { b' ' };
            }
        }
        at += length;
    }
    joined
}

/// The length of the next token of a template. Updates `scopes` if it opens or closes one.
fn step_in_text(rest: &[u8], scope: Scope<'_>, scopes: &mut Vec<Scope<'_>>) -> usize {
    match rest {
        [b'$', b'$', b'{', ..] | [b'%', b'%', b'{', ..] => 3,
        [sign @ (b'$' | b'%'), b'{', ..] => {
            scopes.push(if *sign == b'$' { Scope::Group } else { Scope::Clause });
            2
        }
        [b'\\', ..] if scope == Scope::Quoted => 2,
        [b'"', ..] if scope == Scope::Quoted => {
            scopes.pop();
            1
        }
        _ => 1,
    }
}

/// Like [`step_in_text`], outside templates.
fn step_in_code<'a>(rest: &'a [u8], scopes: &mut Vec<Scope<'a>>) -> usize {
    match rest {
        [b'{' | b'[', inner @ ..] if starts_with_for(inner) => scopes.push(Scope::Clause),
        [b'{', ..] => scopes.push(Scope::Braces),
        [b'[' | b'(', ..] => scopes.push(Scope::Group),
        [b'"', ..] => scopes.push(Scope::Quoted),
        [b'}' | b']' | b')', ..] => scopes.truncate(scopes.len().saturating_sub(1)),
        [b'<', b'<', b'-', after @ ..] | [b'<', b'<', after @ ..] => {
            scopes.push(Scope::Heredoc(line(after).trim_ascii()));
            return line(rest).len();
        }
        _ => {}
    }
    1
}

/// A name must follow the keyword, because a block may start with an argument such as `for_each` or `for`.
fn starts_with_for(text: &[u8]) -> bool {
    let Some(after) = text[gap(text).0..].strip_prefix(b"for") else { return false };
    let (length, _) = gap(after);
    let is_name = |byte: &u8| byte.is_ascii_alphabetic() || *byte == b'_' || !byte.is_ascii();
    length > 0 && after.get(length).is_some_and(is_name)
}

/// The length of the leading white space and comments, and whether they have a line break outside `/* */`.
fn gap(text: &[u8]) -> (usize, bool) {
    let (mut length, mut has_break) = (0, false);
    loop {
        length += match &text[length..] {
            [b' ' | b'\t', ..] | [b'\r', b'\n', ..] => 1,
            [b'\n', ..] => {
                has_break = true;
                1
            }
            comment @ ([b'#', ..] | [b'/', b'/', ..]) => line(comment).len(),
            [b'/', b'*', inner @ ..] => {
                2 + inner.windows(2).position(|pair| pair == b"*/").map_or(inner.len(), |end| end + 2)
            }
            _ => return (length, has_break),
        };
    }
}

fn line(text: &[u8]) -> &[u8] {
    text.split(|byte| *byte == b'\n').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use hcl_edit::Span as _;

    use super::{parse_body, parse_template};

    /// Makes the first attempt fail, so that the rest of the file passes through the repair.
    const REFUSED: &str = "first = { for\r\n k in m : k => k }\n";

    #[test]
    fn line_breaks_that_terraform_ignores_are_accepted_and_positions_stay() {
        for value in [
            "{ for k in m : k => k == 1 ? 2 : # größer \"{\n k == 3 ? 4 :\n 5 }",
            "{ /* c */ for k in m : k\n .id => k // c\n + 1 ... if k\n != 2 }",
            "{\r\n for\r\n k in m : k => k &&\r\n true }",
            "[for k in a ?\n b : c : k]",
            "{ for k in m : k => k ?\n {\n a = 1\n b = 2\n } : <<-T\n }\n T\n }",
            "\"${{ for k in m : k => k +\n 1 }[\"#\"]}\"",
            "<<T\n%{ if a &&\n b }x%{ endif }\nT",
            "(!\n a)",
            "{\n a = f(x) ? b : c # c\n (k) = 1,\n (l) = 2\n}",
        ] {
            let text = format!("{REFUSED}a = {value}\nlast = 12\n");
            assert!(hcl_edit::parser::parse_body(&text).is_err(), "no repair is needed");
            let body = parse_body(&text).expect(value);
            assert_eq!(&text[body.get_attribute("last").unwrap().value.span().unwrap()], "12");
        }
        assert!(parse_template("\" ${{ for k in m : k => k +\n 1 }}").is_ok());
    }

    #[test]
    fn strings_heredocs_comments_and_blocks_are_unchanged() {
        for rest in [
            "a = \"\\\" $${ %%{ [for k in # \"\nb = 1\n",
            "a = <<T\n{ for k in m : # \"\n$${ [for k in\n m\nT\nb = 1\n",
            "# { for k in\n/* [for k in\n */\nb = 1\n",
            "x {\n for_each = 1\n b = 1\n}\ny {\n for = 1\n b = [\n 1, # c\n ]\n}\n",
        ] {
            let printed = parse_body(&format!("{REFUSED}{rest}")).expect(rest).to_string();
            assert!(printed.ends_with(rest), "{printed}");
        }
    }

    #[test]
    fn an_invalid_file_is_refused_with_its_original_line() {
        for rest in ["a = b ?\n 1 : 2\n", "a = = 1\n", "a = { b = 1 c = 2 }\n", "a = [for k in m : k k]\n"] {
            assert_eq!(parse_body(&format!("{REFUSED}{rest}")).unwrap_err().line, 3, "{rest}");
        }
        for rest in ["a = { b = f\n (1) }\n", "a = \"\\", "a = [for k in /*", "a = <<", "}}"] {
            assert!(parse_body(&format!("{REFUSED}{rest}")).is_err(), "{rest}");
        }
    }
}
