//! What an executor asks and reports to complete its redaction set.

use serde::{Deserialize, Serialize};

use crate::digest::Sha256Digest;

/// The response to `POST /executor/v1/secrets/shared`.
#[derive(Default, Serialize, Deserialize)]
pub struct SharedSecrets {
    /// The sensitive values among the outputs that this attempt can read from other workspaces.
    pub secrets: Vec<String>,
}

/// `POST /executor/v1/secrets/deployed`: which of the attempt's secrets its state contains, by their digests.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeployedSecrets {
    /// The state contains these.
    pub present: Vec<Sha256Digest>,
    /// The state does not contain these, after a complete apply.
    pub absent: Vec<Sha256Digest>,
}
