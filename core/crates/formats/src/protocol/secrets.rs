//! What an executor asks and reports to complete its redaction set.

use std::collections::BTreeSet;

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

/// `POST /executor/v1/secrets/outputs`: the outputs of a state that contain a secret and are not marked as sensitive.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RedactedOutputs {
    /// The digest of the state file, which the server may not have yet.
    pub tfstate_sha256: Sha256Digest,
    /// The names of those outputs. The state's other outputs contain no secret of the attempt.
    pub names: BTreeSet<String>,
}
