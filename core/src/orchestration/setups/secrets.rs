//! Compares a supplied secret with the stored one, which never leaves this module.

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
    /// Whether writing `given` to the request field `field` would change nothing. An unreadable secret matches nothing.
    pub fn matches(&self, deps: &Deps, owner: &str, field: &str, given: &str) -> bool {
        let Some((domain, stored)) = self.open(deps, owner) else { return false };
        let (stored, text) = (stored.expose(), normalize(given));
        match domain {
            Domain::Variables => is_same(stored, given),
            Domain::Aws => serde_json::from_str::<Value>(stored)
                .is_ok_and(|pair| is_same(pair[field].as_str().unwrap_or_default(), trim_token(&text))),
            Domain::Gcp => {
                serde_json::from_str::<ServiceAccount>(&text).is_ok_and(|key| is_same(stored, &key.to_json()))
            }
            Domain::Kubernetes => {
                Kubeconfig::parse(given, true).is_ok_and(|file| is_same(stored, &file.to_json()))
            }
            // A private key is stored with its lines wrapped again.
            Domain::Git => {
                is_same(&stored.replace(char::is_whitespace, ""), &text.replace(char::is_whitespace, ""))
            }
            _ => is_same(stored, trim_token(&text)),
        }
    }

    fn open(&self, deps: &Deps, owner: &str) -> Option<(Domain, SecretText)> {
        let stored = self.0.get(owner)?;
        let column = SEALED_COLUMNS.iter().find(|column| column.table == stored.table)?;
        let place = Place { table: column.table, column: column.column, row: stored.row };
        Some((column.domain, deps.keys.open(column.domain, place, stored.sealed.as_deref()?).ok()?))
    }
}

/// Compares digests, so that the time taken does not reveal a common prefix.
fn is_same(one: &str, other: &str) -> bool {
    Sha256Digest::of(one.as_bytes()) == Sha256Digest::of(other.as_bytes())
}
