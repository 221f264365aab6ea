//! Keeps installation tokens in this process's memory. GitHub limits token requests, and a new token takes a moment to
//! work everywhere.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::{InstallationToken, now_seconds};
use crate::git_secrets::AppKey;

/// A token is valid for an hour; the rest is for the task that takes it last.
const REUSE_SECONDS_MAX: u64 = 50 * 60;
/// How long GitHub may reject a new token.
const REPLICATION_SECONDS: u64 = 5;

type Tokens = BTreeMap<(Installation, String), Cached>;

static TOKENS: Mutex<Tokens> = Mutex::new(BTreeMap::new());

/// A digest of an App's credential. It covers the private key, so only a holder of that key finds its tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Installation([u8; 32]);

/// A token and its age.
#[derive(Clone, Debug)]
pub struct Cached {
    /// The token.
    pub token: InstallationToken,
    /// Whose it is.
    pub installation: Installation,
    minted_at_seconds: u64,
}

impl Installation {
    /// The installation that a credential names.
    pub fn of(app: &AppKey) -> Self {
        let fields = json!([app.api_url, app.app_id, app.installation_id, app.private_key]);
        Self(Sha256::digest(fields.to_string()).into())
    }

    /// The token for `scope`, a text that stands for its repositories and permissions.
    pub fn find(self, scope: &str) -> Option<Cached> {
        tokens().get(&(self, scope.to_owned())).filter(|cached| cached.is_within(REUSE_SECONDS_MAX)).cloned()
    }

    /// Keeps a token that was just minted.
    pub fn keep(self, scope: &str, token: String) -> Cached {
        let cached =
            Cached { token: InstallationToken(token), installation: self, minted_at_seconds: now_seconds() };
        let mut tokens = tokens();
        tokens.retain(|_, other| other.is_within(REUSE_SECONDS_MAX));
        tokens.insert((self, scope.to_owned()), cached.clone());
        cached
    }

    /// Drops all tokens of the installation, after GitHub has rejected one.
    pub fn purge(self) {
        tokens().retain(|(installation, _), _| *installation != self);
    }
}

impl Cached {
    /// Whether GitHub may still reject the token only because it is new.
    pub fn is_replicating(&self) -> bool {
        self.is_within(REPLICATION_SECONDS)
    }

    // The wall clock keeps running while a function instance is frozen.
    fn is_within(&self, seconds: u64) -> bool {
        now_seconds().checked_sub(self.minted_at_seconds).is_some_and(|age| age <= seconds)
    }
}

fn tokens() -> MutexGuard<'static, Tokens> {
    TOKENS.lock().unwrap_or_else(PoisonError::into_inner)
}
