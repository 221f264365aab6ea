//! What many short texts have in common, and the enums that are one word in the database and on the wire.

/// Declares an enum whose variants each have a word, and its `as_str`. There are two forms:
///
/// - `Name { Variant => "word", }` also gets the usual derives, `parse` and `Display`. JSON uses the same words.
/// - `pub enum Name { Variant => "word", }` has only the attributes written above it. `with parse` after the body adds
///   `parse`, and `with lists` adds `ALL` and `WORDS`.
#[macro_export]
macro_rules! words {
    (@enum [$($head:tt)*] $name:ident { $($(#[$($attribute:tt)*])* $variant:ident => $word:literal,)* }) => {
        $($head)*
        pub enum $name {
            $($(#[$($attribute)*])* $variant,)*
        }

        impl $name {
            /// The word in the database, in settings and in the API.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $word,)* }
            }
        }
    };
    (@parse $name:ident { $($(#[$($attribute:tt)*])* $variant:ident => $word:literal,)* }) => {
        impl $name {
            /// `None` for an unknown word.
            pub fn parse(word: &str) -> Option<Self> {
                match word { $($word => Some(Self::$variant),)* _ => None }
            }
        }
    };
    (@lists $name:ident { $($(#[$($attribute:tt)*])* $variant:ident => $word:literal,)* }) => {
        impl $name {
            /// Every variant.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];
            /// The word of every variant, in the same order.
            pub const WORDS: &[&str] = &[$($word,)*];
        }
    };
    ($(#[$($attribute:tt)*])* pub enum $name:ident $variants:tt $(with $extra:ident)?) => {
        $crate::words!(@enum [$(#[$($attribute)*])*] $name $variants);
        $($crate::words!(@$extra $name $variants);)?
    };
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident => $word:literal,)* }) => {
        $crate::words! {
            $(#[$doc])*
            #[derive(
                Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize, utoipa::ToSchema,
            )]
            // The document's generator does not see words that come from a macro.
            #[schema(rename_all = "snake_case")]
            pub enum $name {
                $($(#[$variant_doc])* #[serde(rename = $word)] $variant => $word,)*
            } with parse
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.as_str())
            }
        }
    };
}

pub use crate::words;

/// The known name that `name` most resembles, if any does. Case and the order of words hardly matter.
pub fn similar_name<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    const SIMILARITY_MIN: f64 = 0.5;
    let name = name.to_lowercase();
    let scored = known.map(|other| (strsim::sorensen_dice(&name, other), other));
    let (similarity, nearest) = scored.max_by(|one, other| one.0.total_cmp(&other.0))?;
    (similarity >= SIMILARITY_MIN).then_some(nearest)
}

/// Whether two names differ only in case, and in at most one character or swapped pair.
pub fn is_misspelling(name: &str, known: &str) -> bool {
    name != known && strsim::osa_distance(&name.to_lowercase(), &known.to_lowercase()) <= 1
}

/// The first `chars_max` characters of a text.
pub fn truncate(text: &str, chars_max: usize) -> String {
    text.chars().take(chars_max).collect()
}

/// The last four characters of a secret; `None` below twelve characters, where they would reveal too much.
pub fn secret_tail(secret: &str) -> Option<String> {
    let length = secret.chars().count();
    (length >= 12).then(|| secret.chars().skip(length - 4).collect())
}

/// Whether a text matches a pattern in which `*` stands for any characters. It never backtracks.
pub fn matches_wildcard(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let Some(mut text) = text.strip_prefix(first) else { return false };
    let mut pieces = rest.split('*');
    let last = pieces.next_back().unwrap_or_default();
    for piece in pieces {
        let Some(at) = text.find(piece) else { return false };
        text = &text[at + piece.len()..];
    }
    text.ends_with(last)
}

/// Percent-encodes everything except the unreserved characters of RFC 3986.
pub fn percent_encode(text: &str) -> String {
    use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ENCODED).to_string()
}

/// Quotes text, if necessary, as one argument of a suggested shell command.
pub fn shell_word(text: &str) -> String {
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "./-_".contains(c));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

/// Lists at most `max` names, and counts the rest.
pub fn abridge(names: &[impl AsRef<str>], max: usize) -> String {
    let shown = Vec::from_iter(names.iter().take(max).map(AsRef::as_ref)).join(", ");
    match names.len().saturating_sub(max) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

/// The end of a run's or instance's ID, as an argument of a suggested `plumb` command.
pub fn short_id(id: uuid::Uuid) -> String {
    format!("{:08x}", id.as_u128() & u128::from(u32::MAX))
}

/// Whether a text is one line that can be shown: 1 to `chars_max` characters, not blank, without control characters.
pub fn is_line(text: &str, chars_max: usize) -> bool {
    (1..=chars_max).contains(&text.chars().count())
        && !text.trim().is_empty()
        && !text.chars().any(char::is_control)
}

/// Whether a character can be shown as text: it moves no cursor and reorders no line. Newlines and tabs can.
pub fn is_displayable(character: char) -> bool {
    let is_bidi_control = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    matches!(character, '\n' | '\t') || !(character.is_control() || is_bidi_control)
}

/// The address in `Name <address>` or `mailto:address`, as mail programs copy it. Any other text is only trimmed.
pub fn bare_email(text: &str) -> &str {
    let text = text.trim();
    let named = text.strip_suffix('>').and_then(|rest| rest.split_once('<'));
    // An @ before the bracket may be another recipient.
    let address = named.filter(|(name, _)| !name.contains('@')).map_or(text, |(_, address)| address.trim());
    address.strip_prefix("mailto:").unwrap_or(address)
}

/// The IANA time zone with this name in any letter case.
pub fn find_time_zone(name: &str) -> Option<chrono_tz::Tz> {
    let any_case =
        || chrono_tz::TZ_VARIANTS.iter().copied().find(|zone| zone.name().eq_ignore_ascii_case(name));
    name.parse().ok().or_else(any_case)
}

/// Seconds of a text such as `90s`, `1h30m` or `30d`. `None` for anything else, also for nothing.
pub fn parse_seconds(text: &str) -> Option<u64> {
    let mut rest = text;
    let mut seconds: u64 = 0;
    while !rest.is_empty() {
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let number: u64 = rest[..digits].parse().ok()?;
        let unit = match rest.as_bytes().get(digits)? {
            b's' => 1,
            b'm' => 60,
            b'h' => 60 * 60,
            b'd' => 24 * 60 * 60,
            _ => return None,
        };
        seconds = seconds.checked_add(number.checked_mul(unit)?)?;
        rest = &rest[digits + 1..];
    }
    (!text.is_empty()).then_some(seconds)
}

/// Whether a text can name a cloud region or location: lowercase words of letters and digits, joined by hyphens.
pub fn is_location(region: &str) -> bool {
    const REGION_CHARS_MAX: usize = 32;
    let word =
        |word: &str| !word.is_empty() && word.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit());
    region.len() <= REGION_CHARS_MAX
        && region.starts_with(|c: char| c.is_ascii_lowercase())
        && region.split('-').all(word)
}
