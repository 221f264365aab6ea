//! Recognises credentials, so that they are stored as secrets without being marked.
//!
//! Only the end of a name counts: `secret_name` and `token_ttl` are ordinary settings, and a secret cannot be read again.

use super::environment::TOKEN_PREFIX;
use super::{files, imports};

/// The last words of a credential's name, in lower case and without separators.
const ENDINGS: [&str; 31] = [
    "accesskey",
    "accesskeyid",
    "accountkey",
    "apikey",
    "appkey",
    "applicationkey",
    "authkey",
    "clientcertificate",
    "clientkey",
    "clientkeydata",
    "connectionstring",
    "consumerkey",
    "credential",
    "credentials",
    "encryptionkey",
    "keyfilejson",
    "licensekey",
    "masterkey",
    "passphrase",
    "passwd",
    "password",
    "passwords",
    "privatekey",
    "privatekeypem",
    "secret",
    "secretkey",
    "secretkeybase",
    "signingkey",
    "tfencryption",
    "token",
    "webhookurl",
];
/// These count only as whole words, unlike in `bypass` or `compat`.
const LAST_WORDS: [&str; 3] = ["pass", "pat", "pwd"];

/// Whether a variable should be stored as a secret, by the rules of a file import. Without a value, the key decides.
pub fn looks_secret(key: &str, value: Option<&str>, is_hcl: bool) -> bool {
    let text = value.unwrap_or_default();
    let literal = if is_hcl { imports::read_literal(key, text) } else { None };
    files::is_file(key) || literal.map_or_else(|| holds_credential(key, text), |one| one.is_credential)
}

/// Whether a variable of this name usually holds a credential.
pub fn is_credential(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let words = Vec::from_iter(lower.split(['_', '-', '.', ':']));
    let joined = words.concat();
    name.starts_with(TOKEN_PREFIX)
        || ENDINGS.iter().any(|ending| joined.ends_with(ending))
        || words.last().is_some_and(|word| LAST_WORDS.contains(word))
}

/// Terraform variables are lower case by convention, and environment variables upper case.
pub fn is_environment_name(name: &str) -> bool {
    let is_upper_case = name.contains(char::is_uppercase) && !name.contains(char::is_lowercase);
    is_upper_case || name.starts_with("TF_")
}

/// Whether a text is a credential by its name, or contains a private key, or a URL or connection string with a password.
pub(super) fn holds_credential(name: &str, text: &str) -> bool {
    let has_password = |after_scheme: &str| {
        let authority = after_scheme.split(['/', ' ', '\n']).next().unwrap_or_default();
        authority.rsplit_once('@').is_some_and(|(login, _)| login.contains(':'))
    };
    let is_password = |key: &str| ["password", "pwd"].iter().any(|word| key.eq_ignore_ascii_case(word));
    is_credential(name) && !matches!(text, "true" | "false")
        || text.contains("PRIVATE KEY-----")
        || text.split("://").skip(1).any(has_password)
        || text
            .split([';', ' ', '&', '?'])
            .any(|part| part.split_once('=').is_some_and(|(key, _)| is_password(key)))
}
