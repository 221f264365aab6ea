//! Attributes that are secret by their names: for plans without marks, and for literals of provider blocks.

use serde_json::Value;

/// An attribute with one of these in its name is taken for a secret.
const SECRET_WORDS: [&str; 16] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "private_key",
    "privatekey",
    "access_key",
    "api_key",
    "apikey",
    "auth_key",
    "account_key",
    "client_key",
    "credential",
    "connection_string",
    "kube_config",
];

/// Whether an attribute of this name is taken for a secret.
pub(crate) fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    SECRET_WORDS.iter().any(|word| name.contains(word))
}

/// Whether a provider argument of this name may be a credential, such as `license_key` or an `Authorization` header.
pub(super) fn is_credential(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    is_secret(&name)
        || name.ends_with("key")
        || ["authorization", "jwt", "client_cert"].iter().any(|word| name.contains(word))
}

/// Marks for a value that has none, in the form in which Terraform writes them.
pub(super) fn marks(value: &Value) -> Value {
    match value {
        Value::Object(object) => {
            let mark = |(name, inner): (&String, &Value)| {
                let mark = if is_secret(name) { Value::Bool(!inner.is_null()) } else { marks(inner) };
                (name.clone(), mark)
            };
            Value::Object(object.iter().map(mark).collect())
        }
        Value::Array(items) => Value::Array(items.iter().map(marks).collect()),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Value::Bool(false),
    }
}
