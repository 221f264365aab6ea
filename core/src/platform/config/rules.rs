//! What a value may be, and what is shown of it.

use serde_json::{Value as Json, json};
use url::{Host, Url};

use super::RoleMapping;
use super::model::{Given, Kind, Nearby, SecretShape, Setting, TextShape, Value};
use super::registry::{OIDC_TRUSTED_EMAIL_DOMAINS, SMTP_PASSWORD};
use super::views::Changed;
use crate::formats::repositories::{LocalRepos, RepoUrl, check_branch, check_working_dir};
use crate::formats::text::{is_line, secret_tail};
use crate::formats::text_files::{normalize, trim_token};
use crate::formats::workspaces::Chain;
use crate::platform::business_units::check_slug;
use crate::platform::secrets::SecretText;

/// Longest text, in characters.
const TEXT_CHARS_MAX: usize = 255;
/// Longest mapping, or row of certificates, in bytes.
const LONG_BYTES_MAX: usize = 16 << 10;
/// Longest secret, in bytes.
const SECRET_BYTES_MAX: usize = 4096;
/// Longest address, in bytes.
const URL_BYTES_MAX: usize = 2048;

/// Checks a value from a request. The reason never holds the value.
pub(super) fn read(setting: &Setting, given: &Json, nearby: Nearby) -> Result<Given, String> {
    match setting.kind {
        Kind::Bool => given.as_bool().map(plain_bool).ok_or_else(|| "must be true or false".into()),
        Kind::Integer { min, max } | Kind::Duration { min, max, .. } => given
            .as_i64()
            .filter(|number| (min..=max).contains(number))
            .map(|number| Given::Plain(Value::Integer(number)))
            .ok_or_else(|| format!("must be a whole number from {min} to {max}")),
        Kind::Word(words) => {
            // Teams come with settings in which a gate that is enforced has this name.
            let is_enforced = |word: &str| word == "fail" && words.contains(&"enforce");
            let word = given.as_str().map(|word| if is_enforced(word) { "enforce" } else { word });
            let word = word.filter(|word| words.contains(word));
            word.map(plain_text).ok_or_else(|| format!("must be one of: {}", words.join(", ")))
        }
        Kind::Words(words) => some_of(words, text_of(given)?).map(plain_text),
        Kind::Text(_)
            if setting.name == OIDC_TRUSTED_EMAIL_DOMAINS.name
                && !text_of(given)?.split(',').all(is_domain) =>
        {
            Err("must be comma-separated domains, such as example.com, without @ or wildcards".into())
        }
        Kind::Text(shape) => text(shape, text_of(given)?, nearby.repositories).map(|text| plain_text(&text)),
        Kind::Url => url(text_of(given)?, &["https", "http"]).map(plain_text),
        Kind::Secret(shape) => {
            let text = normalize(text_of(given)?);
            let is_password = setting.name == SMTP_PASSWORD.name;
            let secret = secret(shape, if is_password { &text } else { trim_token(&text) }, nearby)?;
            Ok(Given::Secret(SecretText::new(secret.to_owned())))
        }
    }
}

/// A stored value, if it is still one that the registry allows: bounds may have become narrower.
pub(super) fn stored(setting: &Setting, value: &Json) -> Option<Value> {
    match read(setting, value, Nearby::ALLOWED) {
        Ok(Given::Plain(value)) => Some(value),
        Ok(Given::Secret(_)) | Err(_) => None,
    }
}

/// The end of a secret, for people to tell it from another one; nothing of a short one.
pub(super) fn masked_tail(secret: &SecretText) -> Option<String> {
    secret_tail(secret).map(|tail| format!("...{tail}"))
}

/// What a write does to a setting; `None` if nothing.
pub(super) fn changed(before: Before<'_>, to: Option<&Given>) -> Option<Changed> {
    let was_set = before.value.is_some() || before.is_sealed;
    match to {
        None => was_set.then_some(Changed::Deleted),
        Some(Given::Plain(value)) if before.value == Some(&json!(value)) => None,
        // The same secret again counts as a new one: whoever may write must not learn what is there.
        Some(_) => Some(if was_set { Changed::Replaced } else { Changed::Set }),
    }
}

/// What a setting was before a write.
#[derive(Clone, Copy, Debug)]
pub(super) struct Before<'a> {
    pub value: Option<&'a Json>,
    pub is_sealed: bool,
}

fn plain_bool(value: bool) -> Given {
    Given::Plain(Value::Bool(value))
}

fn plain_text(text: &str) -> Given {
    Given::Plain(Value::Text(text.to_owned()))
}

fn text_of(given: &Json) -> Result<&str, String> {
    given.as_str().ok_or_else(|| "must be a string".into())
}

fn text(shape: TextShape, text: &str, local: LocalRepos) -> Result<String, String> {
    if shape == TextShape::RoleMapping {
        return role_mapping(&normalize(text));
    }
    if shape == TextShape::Certificates {
        return certificates(&normalize(text));
    }
    if matches!(shape, TextShape::Repository) {
        return Ok(RepoUrl::parse(text, local)?.as_str().to_owned());
    }
    if matches!(shape, TextShape::Directory) {
        return Ok(check_working_dir(text)?);
    }
    if !is_line(text, TEXT_CHARS_MAX) {
        return Err("must be 1 to 255 characters, not blank, without control characters".into());
    }
    let (fits, expected) = match shape {
        TextShape::Line => (true, ""),
        TextShape::Branch => return check_branch(text).map(|()| text.to_owned()).map_err(Into::into),
        TextShape::Host => (is_host(text), "must be a hostname or IP address, without a port"),
        TextShape::Email => (is_email(text), "must be a single email address"),
        TextShape::Emails => {
            (text.split(',').all(|one| is_email(one.trim())), "must be comma-separated email addresses")
        }
        TextShape::Currency => (
            text.len() == 3 && text.bytes().all(|b| b.is_ascii_uppercase()),
            "must be three capital letters, such as USD",
        ),
        TextShape::Organisation => {
            (is_organisation(text), "must be an organisation name: letters, digits and . _ -")
        }
        TextShape::Slug => (check_slug(text).is_ok(), "must be the slug of a business unit"),
        TextShape::Environments => {
            (Chain::parse(text).is_some(), "must be two or more distinct, comma-separated environments")
        }
        TextShape::Repository | TextShape::Directory | TextShape::RoleMapping | TextShape::Certificates => {
            (true, "")
        }
    };
    if fits { Ok(text.to_owned()) } else { Err(expected.into()) }
}

fn role_mapping(text: &str) -> Result<String, String> {
    if text.len() > LONG_BYTES_MAX || text.contains('\0') {
        return Err("must be a JSON object encoded as a string of at most 16 KiB".into());
    }
    RoleMapping::parse(text).map(|_| text.to_owned()).map_err(|error| error.to_string())
}

/// Whether they can be read is found where they are used: a test of the integration says so.
fn certificates(text: &str) -> Result<String, String> {
    let is_pem = text.trim_start().starts_with("-----BEGIN CERTIFICATE-----");
    if !is_pem || text.contains("PRIVATE KEY") || text.len() > LONG_BYTES_MAX || text.contains('\0') {
        return Err("must be PEM certificates of at most 16 KiB, without a private key".into());
    }
    Ok(text.to_owned())
}

/// Each at most once, so that a text says one thing only.
fn some_of<'t>(words: &[&str], text: &'t str) -> Result<&'t str, String> {
    let given: Vec<&str> = text.split(',').map(str::trim).collect();
    let is_repeated = |at: usize| given[..at].contains(&given[at]);
    if given.iter().any(|word| !words.contains(word)) || (0..given.len()).any(is_repeated) {
        return Err(format!("must be a comma-separated list, without duplicates, of: {}", words.join(", ")));
    }
    Ok(text)
}

fn is_host(text: &str) -> bool {
    // A port, a path or a user would be parsed as such, and not be part of the host any more.
    let is_name = !text.contains([':', '/', '@', '?', '#', ' ', '%'])
        && !text.starts_with('-')
        && Url::parse(&["smtp://", text].concat()).is_ok_and(|url| url.has_host());
    is_name || text.parse::<std::net::Ipv6Addr>().is_ok()
}

fn is_domain(text: &str) -> bool {
    let is_label = |label: &str| !label.is_empty() && label.chars().all(|c| c.is_alphanumeric() || c == '-');
    text.trim().split('.').all(is_label)
}

fn is_email(text: &str) -> bool {
    // A header may be made of it: one address, and nothing that ends a line or adds another.
    let word = |word: &str| {
        !word.is_empty() && word.chars().all(|c| c.is_ascii_graphic() && !"<>(),;:\\\"@".contains(c))
    };
    text.split_once('@').is_some_and(|(name, host)| word(name) && word(host))
}

fn is_organisation(text: &str) -> bool {
    text.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
        && text.bytes().next().is_some_and(|b| b.is_ascii_alphanumeric())
}

fn url<'t>(text: &'t str, schemes: &[&str]) -> Result<&'t str, String> {
    let expected = || format!("must be a URL starting with {}://", schemes.join(":// or "));
    if text.len() > URL_BYTES_MAX || text.chars().any(|c| c.is_control() || c.is_whitespace()) {
        return Err("must be a URL of at most 2,048 bytes, without whitespace".into());
    }
    let url = Url::parse(text).map_err(|_| expected())?;
    if !schemes.contains(&url.scheme()) || matches!(url.host(), None | Some(Host::Domain(""))) {
        return Err(expected());
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err("must not contain a username or password".into());
    }
    Ok(text)
}

fn secret(shape: SecretShape, text: &str, nearby: Nearby) -> Result<&str, String> {
    match shape {
        SecretShape::Token { chars_min } => {
            let long_enough = text.chars().count() >= chars_min && text.len() <= SECRET_BYTES_MAX;
            if !long_enough || text.chars().any(char::is_control) || text.trim() != text {
                return Err(format!(
                    "must be at least {chars_min} characters and at most {SECRET_BYTES_MAX} bytes, without control \
                     characters or surrounding whitespace"
                ));
            }
            Ok(text)
        }
        SecretShape::HttpsUrl if nearby.plain_hooks => url(text, &["https", "http"]),
        SecretShape::HttpsUrl => url(text, &["https"]),
    }
}
