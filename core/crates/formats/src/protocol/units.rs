//! Asks where the outputs of an upstream Terragrunt unit are.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::digest::Sha256Digest;

/// `POST /executor/v1/upstream-unit`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnitRequest {
    /// The unit's directory in the run's repository.
    pub directory: String,
    /// Set in a second request, after the run has read the unit's backend: the [`outputs_digest`] of what it found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outputs_sha256: Option<Sha256Digest>,
}

/// The response.
#[derive(Serialize, Deserialize)]
pub struct UpstreamUnit {
    /// The name of the unit's workspace, if it has one.
    pub workspace: Option<String>,
    /// Its outputs.
    pub outputs: UnitOutputs,
    /// Unless it is empty, a state in the unit's backend must have one of these lineages.
    #[serde(default)]
    pub lineages: Vec<String>,
    /// The outputs in the unit's backend that contain a secret, although Terraform does not mark them as sensitive.
    #[serde(default)]
    pub redacted_outputs: Vec<String>,
}

/// The outputs of a unit.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnitOutputs {
    /// They are in the backend of the unit's configuration.
    InBackend,
    /// Plumbline stores the unit's state, and has none yet.
    NoState,
    /// By name, as in the state that Plumbline stores.
    Shared(Map<String, Value>),
    /// Why the run may not read them, with the remedy.
    Refused(String),
}

/// The same for the outputs in a state and for those that `terraform output -json` prints.
pub fn outputs_digest(outputs: &Map<String, Value>) -> Sha256Digest {
    let parts = |output: &Value| json!([output["value"], output["type"], output["sensitive"] == true]);
    let outputs = BTreeMap::from_iter(outputs.iter().map(|(name, output)| (name, parts(output))));
    Sha256Digest::of(json!(outputs).to_string().as_bytes())
}
