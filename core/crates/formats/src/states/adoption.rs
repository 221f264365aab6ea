//! The requests and responses that adopt a state from another backend.

use serde::{Deserialize, Serialize};

use crate::protocol::{StateUploadAnswer, StateUploadBegin};

/// The body of `POST …/adoptions` and of `POST …/adoptions/{upload_id}/commit`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Adoption {
    /// Where the state was read, without credentials. `None`: the state is empty, and the workspace starts with it.
    pub source: Option<String>,
    /// The state. An adoption takes no lock, so `lock_id` is absent.
    pub tfstate: StateUploadBegin,
}

/// The response to both requests.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AdoptionAnswer {
    /// What the adoption does, or did.
    pub effect: AdoptionEffect,
    /// Where to upload the state before the commit. Absent if there is nothing to store, and after the commit.
    pub upload: Option<StateUploadAnswer>,
}

/// What an accepted adoption does to the workspace's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdoptionEffect {
    /// The state is stored.
    Stored,
    /// The old state has changed since the last adoption; its newer version is stored.
    Updated,
    /// Nothing is stored: the workspace has this state.
    Unchanged,
    /// Nothing is stored: the workspace has a later version of this state.
    Superseded,
}

impl AdoptionEffect {
    /// Whether a new version is written.
    pub fn stores(self) -> bool {
        matches!(self, Self::Stored | Self::Updated)
    }
}
