//! How far a verification has come, and its form as a cursor.
//!
//! The cursor is signed and bound to a scope, so a client cannot skip a part of the log or drop a failure. Its size does
//! not depend on the log.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{DateTime, TimeDelta, Utc};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use sha2::Sha256;

use super::{AuditError, ChainId, HeadView};
use crate::formats::digest::Sha256Digest;
use crate::platform::secrets::{Domain, Keyring};

/// A result must not rest on checks that are older than this.
const AGE_MAX: TimeDelta = TimeDelta::hours(24);

/// The sequence number and hash of an entry or a checkpoint.
pub(super) type Mark = (i64, Sha256Digest);

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Position {
    pub scope: Option<ChainId>,
    pub started_at: DateTime<Utc>,
    pub stage: Stage,
    /// Entries and checkpoints at the start. Only used to report progress.
    pub size: i64,
    pub chains: i64,
    pub entries: i64,
    pub checkpoint: Option<Mark>,
    /// The last checkpoint whose body could be read. The next one is compared with its heads.
    pub readable: Option<Mark>,
    /// The first checkpoint that no trusted signature covers so far.
    pub unvouched: Option<i64>,
    pub broken_entries: usize,
    pub broken_checkpoints: usize,
    /// Whether a checkpoint names an entry that is missing or different.
    pub is_contradicted: bool,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) enum Stage {
    #[default]
    Start,
    /// The head is read before the entries, so entries that are appended later are left out.
    Chain {
        head: HeadView,
        last: Mark,
    },
    AfterChain(ChainId),
    Checkpoints,
    ObjectStore,
    Complete,
}

impl Position {
    pub(super) fn to_cursor(&self, keys: &Keyring) -> Result<String, AuditError> {
        let mut bytes = serde_json::to_vec(self).expect("a position is plain data");
        let signature = mac(keys.key(Domain::Sessions)?, &bytes).finalize().into_bytes();
        bytes.extend_from_slice(&signature);
        Ok(URL_SAFE_NO_PAD.encode(bytes))
    }

    /// `None` if the cursor has expired, belongs to another scope, or was not signed by this installation.
    pub(super) fn from_cursor(
        keys: &Keyring,
        cursor: &str,
        scope: Option<ChainId>,
        now: DateTime<Utc>,
    ) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(cursor).ok()?;
        let (signed, signature) = bytes.split_last_chunk::<32>()?;
        keys.every_key(Domain::Sessions)
            .ok()?
            .find(|key| mac(key, signed).verify_slice(signature).is_ok())?;
        let position: Self = serde_json::from_slice(signed).ok()?;
        (position.scope == scope && now - position.started_at < AGE_MAX).then_some(position)
    }
}

fn mac(key: &[u8; 32], bytes: &[u8]) -> Hmac<Sha256> {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    // The key also signs several kinds of tokens.
    mac.chain_update(b"plumbline audit cursor 1\n").chain_update(bytes)
}
