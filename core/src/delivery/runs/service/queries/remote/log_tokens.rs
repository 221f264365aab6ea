//! The signed token in the path of a log URL. Clients send no credentials there, and replace the query.

use chrono::{DateTime, TimeDelta, Utc};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use uuid::Uuid;

use crate::formats::ids::RunId;
use crate::formats::protocol::RunPhase;
use crate::platform::secrets::{Domain, Keyring, SealError};

/// How long a token outlives both its creation and the end of its run.
const GRACE: TimeDelta = TimeDelta::hours(1);

/// What a phase waits for. Tokens contain the numbers.
#[derive(Clone, Copy)]
pub(super) enum Awaited {
    Nothing = 0,
    /// The workspace for a plan, and approval for an apply.
    Clearance = 1,
    Executor = 2,
}

/// Permission to read the log of one phase.
pub(super) struct LogToken {
    pub(super) run_id: RunId,
    pub(super) phase: RunPhase,
    /// As of the token's creation. It is in the token, so that the offsets of a URL never move.
    pub(super) awaited: Awaited,
    /// Why the phase was waiting. May be empty.
    pub(super) reason: String,
    pub(super) created_at: DateTime<Utc>,
}

impl LogToken {
    pub(super) fn sign(&self, keys: &Keyring) -> Result<String, SealError> {
        let mut bytes = self.run_id.0.as_bytes().to_vec();
        bytes.extend(self.created_at.timestamp().to_be_bytes());
        bytes.extend([u8::from(self.phase == RunPhase::Apply), self.awaited as u8]);
        bytes.extend(self.reason.bytes());
        let signature =
            mac(keys.key(Domain::Sessions).map_err(SealError::Key)?, &bytes).finalize().into_bytes();
        bytes.extend_from_slice(&signature);
        Ok(hex::encode(bytes))
    }

    /// `None` unless this installation signed it.
    pub(super) fn verify(keys: &Keyring, text: &str) -> Option<Self> {
        let bytes = hex::decode(text).ok()?;
        let (signed, signature) = bytes.split_last_chunk::<32>()?;
        keys.every_key(Domain::Sessions)
            .ok()?
            .find(|key| mac(key, signed).verify_slice(signature).is_ok())?;
        let (run, rest) = signed.split_first_chunk::<16>()?;
        let (seconds, flags) = rest.split_first_chunk::<8>()?;
        let (&[is_apply, awaited], reason) = flags.split_first_chunk::<2>()?;
        Some(Self {
            run_id: RunId(Uuid::from_bytes(*run)),
            phase: if is_apply == 1 { RunPhase::Apply } else { RunPhase::Plan },
            awaited: match awaited {
                1 => Awaited::Clearance,
                2 => Awaited::Executor,
                _ => Awaited::Nothing,
            },
            reason: String::from_utf8_lossy(reason).into_owned(),
            created_at: DateTime::from_timestamp(i64::from_be_bytes(*seconds), 0)?,
        })
    }

    /// A client keeps one URL for as long as its run waits, so the token cannot expire before the run has ended.
    pub(super) fn expires_at(&self, completed_at: DateTime<Utc>) -> DateTime<Utc> {
        completed_at.max(self.created_at) + GRACE
    }
}

fn mac(key: &[u8; 32], bytes: &[u8]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    // The key also signs refresh tokens.
    mac.update(b"plumbline log token 1\n");
    mac.update(bytes);
    mac
}
