//! What the executor of a Helm run asks before it plans or applies.

use serde::{Deserialize, Serialize};

use crate::digest::Sha256Digest;

/// `POST /executor/v1/release`: the release of the attempt.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReleaseCheck {
    /// The release's namespace.
    pub namespace: String,
    /// The release's name.
    pub name: String,
}

/// The response to a [`ReleaseCheck`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ReleaseVerdict {
    /// Why the run must not continue: the release has another owner.
    pub refusal: Option<String>,
}

/// The response to `POST /executor/v1/plan-keys`: secrets that only the attempts of one run get, to encrypt its plan file.
#[derive(Serialize, Deserialize)]
pub struct PlanKeys {
    /// Encrypts and decrypts.
    pub current: Sha256Digest,
    /// Only decrypt: the plan may have been made before a rotation of the root key.
    pub others: Vec<Sha256Digest>,
}
