//! Digests that compare a supplied, a stored and a last applied secret. The stored secret never leaves this module.
//!
//! A digest can confirm a guess, so it is never shown or logged, and is stored only encrypted.

use std::collections::HashMap;

use serde_json::Value;

use super::store::Ciphertext;
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::text_files::{normalize, trim_token};
use crate::platform::rekeys::SEALED_COLUMNS;
use crate::platform::secrets::{Domain, Place, SecretText};
use crate::targets::cloud_accounts::clusters::Kubeconfig;
use crate::targets::cloud_accounts::gcp::ServiceAccount;

/// The encrypted secrets of a business unit, by the ID of their object or the name of their setting.
pub struct StoredSecrets(pub(super) HashMap<String, Ciphertext>);

impl StoredSecrets {
    /// The digest of the request field `field`, as [`secret_digest`] gives it. `None` if the secret is unreadable.
    pub fn digest(&self, deps: &Deps, owner: &str, field: &str) -> Option<String> {
        let (domain, stored) = self.open(deps, owner)?;
        Some(match domain {
            Domain::Aws => digest(stored.expose().parse::<Value>().ok()?[field].as_str()?),
            Domain::Git => digest(&stored.expose().replace(char::is_whitespace, "")),
            _ => digest(stored.expose()),
        })
    }

    fn open(&self, deps: &Deps, owner: &str) -> Option<(Domain, SecretText)> {
        let stored = self.0.get(owner)?;
        let column = SEALED_COLUMNS.iter().find(|column| column.table == stored.table)?;
        let place = Place { table: column.table, column: column.column, row: stored.row };
        Some((column.domain, deps.keys.open(column.domain, place, stored.sealed.as_deref()?).ok()?))
    }
}

/// The digest of a secret of this section in the form in which it would be stored. `None` if the secret is invalid.
pub fn secret_digest(section: &str, given: &str) -> Option<String> {
    let text = normalize(given);
    Some(match section {
        "variables" => digest(given),
        "gcp_projects" => digest(&serde_json::from_str::<ServiceAccount>(&text).ok()?.to_json()),
        "clusters" => digest(&Kubeconfig::parse(given, true).ok()?.to_json()),
        // A private key is stored with its lines wrapped again.
        "git_credentials" => digest(&text.replace(char::is_whitespace, "")),
        _ => digest(trim_token(&text)),
    })
}

fn digest(text: &str) -> String {
    Sha256Digest::of(text.as_bytes()).to_string()
}
