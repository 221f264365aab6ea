//! Presigned URLs that a server forwards to the store.

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

/// Adds a signature of the relay's own to presigned URLs. The relay then forwards only requests that Plumbline issued, and
/// does not expose the store's request parsing and authentication to anonymous clients.
#[derive(Clone)]
pub struct RelayKey(Hmac<Sha256>);

impl std::fmt::Debug for RelayKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RelayKey")
    }
}

impl RelayKey {
    /// A key derived from a secret that all replicas share.
    pub fn new(secret: &str) -> Self {
        Self(Hmac::new_from_slice(secret.as_bytes()).expect("HMAC takes a key of any length"))
    }

    /// Whether `tag` was issued for this request. Terraform reorders the query of a module's URL.
    pub fn has_issued(&self, tag: &str, method: &str, key: &str, query: &str) -> bool {
        let Ok(tag) = hex::decode(tag) else { return false };
        self.mac(method, key, &sorted(query)).verify_slice(&tag).is_ok()
    }

    pub(crate) fn url(&self, base: &str, method: &str, key: &str, query: &str) -> String {
        let query = sorted(query);
        let tag = hex::encode(self.mac(method, key, &query).finalize().into_bytes());
        format!("{base}/{tag}/{key}?{query}")
    }

    fn mac(&self, method: &str, key: &str, query: &str) -> Hmac<Sha256> {
        self.0.clone().chain_update(format!("plumbline relay\n{method}\n{key}\n{query}"))
    }
}

fn sorted(query: &str) -> String {
    let mut pairs: Vec<&str> = query.split('&').collect();
    pairs.sort_unstable();
    pairs.join("&")
}
