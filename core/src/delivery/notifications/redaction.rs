//! A second net for texts that leave the installation. Executors have taken out every secret that they knew; this finds
//! what looks like one. Pure.
//!
//! It rather takes out too much: whoever wants to know more reads the run.

/// What stands in the place of something that looks like a secret.
const MASK: &str = "(redacted)";
/// A word of this many letters and digits of every kind is no word.
const RANDOM_CHARS_MIN: usize = 32;

/// How tokens of well-known services begin.
const PREFIXES: [&str; 14] = [
    "AKIA",
    "ASIA",
    "eyJ",
    "ghp_",
    "gho_",
    "ghs_",
    "ghu_",
    "github_pat_",
    "glpat-",
    "xoxb-",
    "xoxp-",
    "xapp-",
    "hvs.",
    "sk_live_",
];
/// A shorter word that begins so is only a word.
const PREFIXED_CHARS_MIN: usize = 16;
/// After these words of a header a secret follows.
const SCHEMES: [&str; 2] = ["bearer", "basic"];
/// Ends of names whose values are secrets.
const NAMES: [&str; 10] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "secret_key",
    "api_key",
    "apikey",
    "access_key",
    "_token",
    "signature",
];
/// Names whose values are secrets where `=` follows. After a colon they are mostly words of a parser.
const ASSIGNED: [&str; 2] = ["token", "sig"];

/// The text without what looks like a secret.
pub(crate) fn redact(text: &str) -> String {
    words(&logins(&private_keys(text)))
}

/// Without private keys in PEM, also one whose end was cut off.
fn private_keys(text: &str) -> String {
    const BEGIN: &str = "-----BEGIN ";
    const END: &str = "-----END ";
    let (mut out, mut rest) = (String::new(), text);
    while let Some(at) = rest.find(BEGIN) {
        let (before, block) = rest.split_at(at);
        out.push_str(before);
        let label = block.lines().next().unwrap_or_default();
        if !label.contains("PRIVATE KEY") {
            let (begin, after) = block.split_at(BEGIN.len());
            out.push_str(begin);
            rest = after;
            continue;
        }
        out.push_str(MASK);
        rest = block.find(END).map_or("", |end| {
            let end = &block[end + END.len()..];
            end.find("-----").map_or("", |dashes| &end[dashes + 5..])
        });
    }
    out + rest
}

/// Without what stands before the host of an address.
fn logins(text: &str) -> String {
    let (mut out, mut rest) = (String::new(), text);
    while let Some(at) = rest.find("://") {
        let (before, after) = rest.split_at(at + 3);
        out.push_str(before);
        let authority =
            after.find(|c: char| c.is_whitespace() || "/?#\"'<>".contains(c)).unwrap_or(after.len());
        rest = after;
        if let Some(login) = after[..authority].rfind('@').filter(|login| &after[..*login] != "git") {
            out.push_str(MASK);
            rest = &after[login..];
        }
    }
    out + rest
}

/// Without values of secret names, tokens and long random words.
fn words(text: &str) -> String {
    let is_gap = |c: char| c.is_whitespace() || "\"'`,;()[]{}<>&?|\\".contains(c);
    let (mut out, mut rest) = (String::new(), text);
    let mut is_secret_next = false;
    while !rest.is_empty() {
        let (gap, from_word) = rest.split_at(rest.find(|c: char| !is_gap(c)).unwrap_or(rest.len()));
        out.push_str(gap);
        let (word, after) = from_word.split_at(from_word.find(is_gap).unwrap_or(from_word.len()));
        rest = after;
        // `password = x`: the sign between them is a word, too.
        if matches!(word, "" | "=" | ":") {
            out.push_str(word);
            continue;
        }
        if std::mem::take(&mut is_secret_next) {
            // In quotes it may have blanks.
            let quote = gap.chars().next_back().filter(|last| "\"'`".contains(*last));
            if let Some(end) = quote.and_then(|quote| from_word.find(quote)) {
                rest = &from_word[end..];
            }
            out.push_str(MASK);
            continue;
        }
        let (name, value) = word.split_at(word.find(['=', ':']).unwrap_or(word.len()));
        if !is_secret_name(name, value) {
            is_secret_next = SCHEMES.iter().any(|scheme| word.eq_ignore_ascii_case(scheme));
            out.push_str(if looks_random(word) { MASK } else { word });
        } else if value.len() > 1 {
            out.extend([name, &value[..1], MASK]);
        } else {
            is_secret_next =
                !value.is_empty() || after.trim_start_matches(['"', '\'', ' ']).starts_with(['=', ':']);
            out.push_str(word);
        }
    }
    out
}

/// Whether a name's value is a secret.
fn is_secret_name(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase().replace('-', "_");
    NAMES.iter().any(|end| name.ends_with(end)) || (ASSIGNED.contains(&&*name) && value.starts_with('='))
}

fn looks_random(word: &str) -> bool {
    let prefixed = word.len() >= PREFIXED_CHARS_MIN && PREFIXES.iter().any(|prefix| word.starts_with(prefix));
    // Digests are lower case alone, paths and names of hosts have no digits among capitals.
    let longest =
        word.split(|c: char| !c.is_ascii_alphanumeric() && !"+=_".contains(c)).max_by_key(|part| part.len());
    prefixed
        || longest.is_some_and(|part| {
            part.len() >= RANDOM_CHARS_MIN
                && [u8::is_ascii_uppercase, u8::is_ascii_lowercase, u8::is_ascii_digit]
                    .iter()
                    .all(|kind| part.bytes().any(|byte| kind(&byte)))
        })
}
