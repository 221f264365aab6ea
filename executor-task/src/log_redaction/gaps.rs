//! Text in which word wrapping makes no difference. Terraform breaks a diagnostic at any whitespace, and without
//! `-no-color` starts each line with a colored `│`.

/// A longer gap in output counts as several, which bounds what a stream holds back.
pub(super) const GAP_BYTES_MAX: usize = 128;
const COLOR_BYTES_MAX: usize = 32;

/// A text with one space for each gap: a run of whitespace, `│` and color codes.
pub(super) struct Collapsed {
    /// It lacks a character or color code that the end of the original cuts.
    pub(super) text: Vec<u8>,
    /// Where each gap of several bytes ends, in `text` and in the original.
    ends: Vec<(usize, usize)>,
}

enum Token {
    Gap(usize),
    Other,
    Incomplete,
}

impl Collapsed {
    pub(super) fn of(original: &[u8], gap_bytes_max: usize) -> Self {
        let (mut text, mut ends, mut at) = (Vec::with_capacity(original.len()), Vec::new(), 0);
        while at < original.len() {
            let start = at;
            while at - start < gap_bytes_max
                && let Token::Gap(length) = token(&original[at..])
            {
                at += length;
            }
            if at > start {
                text.push(b' ');
                ends.extend((at - start > 1).then_some((text.len(), at)));
            } else if matches!(token(&original[at..]), Token::Incomplete) {
                break;
            } else {
                text.push(original[at]);
                at += 1;
            }
        }
        Self { text, ends }
    }

    /// The offset in the original of an offset in `text`.
    pub(super) fn original(&self, at: usize) -> usize {
        let before = &self.ends[..self.ends.partition_point(|(end, _)| *end <= at)];
        before.last().map_or(at, |(end, original)| original + (at - end))
    }
}

fn token(text: &[u8]) -> Token {
    let length = match text {
        [] | [0x1b] => return Token::Incomplete,
        [b' ' | b'\t'..=b'\r', ..] => return Token::Gap(1),
        [0x1b, b'[', rest @ ..] => {
            let is_parameter = |byte: &&u8| byte.is_ascii_digit() || **byte == b';';
            let parameters = rest.iter().take(COLOR_BYTES_MAX).take_while(is_parameter).count();
            return match rest.get(parameters) {
                Some(b'm') => Token::Gap(parameters + 3),
                Some(_) => Token::Other,
                None => Token::Incomplete,
            };
        }
        // The first bytes of `│` and of Unicode's other spaces.
        [0xc2, ..] => 2,
        [0xe1..=0xe3, ..] => 3,
        _ => return Token::Other,
    };
    match text.get(..length).map(str::from_utf8) {
        None => Token::Incomplete,
        Some(Ok(character)) if character == "│" || character.trim().is_empty() => Token::Gap(length),
        Some(_) => Token::Other,
    }
}
