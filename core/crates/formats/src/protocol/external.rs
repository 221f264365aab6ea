//! Runs whose state stays in the configuration's own backend. The executor reports what it finds there with
//! `POST external-state`, and sends a copy if the response asks for one.

use serde::{Deserialize, Serialize};

use super::{StateUploadAnswer, StateUploadBegin};
use crate::digest::Sha256Digest;
use crate::notices::Notice;
use crate::states::locations::BackendLocation;

/// How a run reaches its own backend.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExternalState {
    /// The values of `-backend-config`, in order.
    pub backend_config: Vec<String>,
}

/// What `init` and `state pull` found.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExternalReport {
    /// The backend.
    pub location: BackendLocation,
    /// The state. `None` if the backend has none.
    pub tfstate: Option<StateUploadBegin>,
    /// Whether there are neither resources nor outputs. Some backends create such a state during `init`.
    pub is_empty: bool,
    /// Without it, only lineage and serial are compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content: Option<StateContent>,
}

/// What lineage and serial do not show of a state that others can write.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct StateContent {
    /// Of the managed resources.
    pub sha256: Sha256Digest,
    /// After an apply: the state has changes that the apply did not make.
    pub is_overtaken: bool,
}

/// The response to an [`ExternalReport`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExternalVerdict {
    /// Why this is not the workspace's state. An error ends the run.
    pub problem: Option<Notice>,
    /// Where to send the state, followed by `POST external-state/copies/{id}/commit`.
    pub upload: Option<StateUploadAnswer>,
}
