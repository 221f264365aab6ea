//! Attribute paths in the notation of drift reports, compared segment by segment.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Segment<'a> {
    /// An attribute or a map key. Escapes in a quoted key are compared as written.
    Name(&'a str),
    Position(&'a str),
    AnyPosition,
}

/// A path such as `rule[0].tags["example.com/team"]`.
#[derive(Debug)]
pub(crate) struct AttributePath<'a>(Vec<Segment<'a>>);

impl<'a> AttributePath<'a> {
    /// `None` if the text is not a path.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let (first, mut rest) = name(text)?;
        let mut segments = vec![first];
        while !rest.is_empty() {
            let (segment, after) = match rest.strip_prefix('.') {
                Some(after_dot) => name(after_dot)?,
                None => bracketed(rest.strip_prefix('[')?)?,
            };
            segments.push(segment);
            rest = after;
        }
        Some(Self(segments))
    }

    /// Whether the other path is this one or is below it. The AWS provider repeats every change of `tags` in `tags_all`,
    /// which also holds the default tags.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        let matches = |(at, pair): (usize, (&Segment<'_>, &Segment<'_>))| match pair {
            (Segment::Name("tags"), Segment::Name("tags_all")) => at == 0,
            (Segment::AnyPosition, Segment::Position(_)) => true,
            (own, other) => own == other,
        };
        self.0.len() <= other.0.len() && self.0.iter().zip(&other.0).enumerate().all(matches)
    }

    /// [`Self::includes`] without the paths below this one.
    pub(crate) fn is(&self, other: &Self) -> bool {
        self.0.len() == other.0.len() && self.includes(other)
    }
}

/// Whether the text is a resource type, in which `*` stands for any characters.
pub(crate) fn is_type_pattern(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "_-*".contains(c))
}

fn name(text: &str) -> Option<(Segment<'_>, &str)> {
    let end = text.find(|c: char| !(c.is_alphanumeric() || c == '_' || c == '-')).unwrap_or(text.len());
    (end > 0).then(|| (Segment::Name(&text[..end]), &text[end..]))
}

/// Reads what follows an opening bracket.
fn bracketed(text: &str) -> Option<(Segment<'_>, &str)> {
    if let Some(quoted) = text.strip_prefix('"') {
        let mut is_escaped = false;
        let end = quoted.find(|c: char| {
            let is_end = c == '"' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
            is_end
        })?;
        return Some((Segment::Name(&quoted[..end]), quoted[end + 1..].strip_prefix(']')?));
    }
    match text.split_once(']')? {
        ("*", rest) => Some((Segment::AnyPosition, rest)),
        (digits, rest) if !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()) => {
            Some((Segment::Position(digits), rest))
        }
        _ => None,
    }
}
