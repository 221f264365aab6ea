//! What an executor finds in the live objects of an instance's release.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::releases::running::Running;

/// What a release's live objects show.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LiveState {
    /// Whether it serves.
    pub health: Health,
    /// The UID, by name, of each claim in use in the release's namespace, including expected claims that have disappeared.
    pub claims: BTreeMap<String, String>,
    /// Its kinds outside the core and `apps` groups that can report health, such as Jobs and custom resources.
    pub kinds: BTreeSet<WatchedKind>,
    /// The objects of its manifest that must exist.
    pub objects: Vec<RequiredObject>,
    /// How the size of a claim differs from what the chart requests.
    pub storage_difference: Option<String>,
    /// Its revision and workloads.
    pub running: Option<Running>,
    /// From a refresh: [`Running::as_declared`].
    pub declared: Option<Running>,
}

/// Whether an object or a release serves. A release has the greatest value of its objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Health {
    /// Nothing reports a status.
    #[default]
    Unknown,
    /// It serves.
    Healthy,
    /// It does not, and why.
    Down(String),
}

/// An object without which its release is down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequiredObject {
    /// Its kind.
    pub kind: WatchedKind,
    /// Empty for a cluster-scoped object.
    pub namespace: String,
    /// Its name.
    pub name: String,
    /// Whether the executor did not find it.
    pub is_missing: bool,
}

impl RequiredObject {
    /// The health reason of a release that lacks this object.
    pub fn not_found(&self) -> String {
        format!("{} {}: not found", self.kind.kind, self.name)
    }
}

/// A kind of object that the cluster scan lists.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct WatchedKind {
    /// Such as `batch/v1`.
    pub api_version: String,
    /// Such as `Job`.
    pub kind: String,
    /// Such as `jobs`.
    pub plural: String,
}
