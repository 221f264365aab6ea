//! Extends the released order and report of an instance. Servers up to 0.3.0 have neither route.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::InstanceDone;
use crate::gates::BaselineFinding;
use crate::releases::running::Running;

/// The response to `POST instance/extras`, which an executor requests for every order.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "work")]
pub enum InstanceExtras {
    /// The operation as ordered.
    #[default]
    Ordered,
    /// Provision, upgrade or preview only if no volume claim is lost. A verification runs in any case.
    CheckClaims {
        /// The recorded [`LiveState::claims`].
        expected: BTreeMap<String, String>,
        /// The claims whose loss is recorded, but not accepted.
        lost: Vec<String>,
    },
    /// Deprovision without the chart's hooks.
    SkipHooks,
    /// Instead of verifying, read the outputs and the live state once. An unready release is no failure.
    Refresh,
    /// Instead of verifying, write a Secret in the namespace of the order's release. The order has no chart.
    Deliver {
        /// Name of the Secret.
        secret: String,
        /// Its whole content. `None` deletes it.
        data: Option<BTreeMap<String, String>>,
    },
}

impl std::fmt::Debug for InstanceExtras {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::mem::discriminant(self).fmt(f)
    }
}

/// `POST instance/result`, in place of `done`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct InstanceResult {
    /// The released report. In a deprovision, `refused` means that the release is still whole.
    pub done: InstanceDone,
    /// The release after a provision, upgrade, verification or refresh.
    pub live: Option<LiveState>,
    /// The resource version, by name, of each Secret that the outputs were read from or delivered to.
    pub secret_versions: BTreeMap<String, String>,
    /// The claims that failed [`InstanceExtras::CheckClaims`]. If there are any, the attempt changed nothing.
    pub lost_claims: BTreeSet<String>,
    /// The scan findings that refused the attempt, and that the catalog could accept.
    pub unaccepted: BTreeSet<BaselineFinding>,
}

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
    /// Its revision and workloads. Executors up to 0.5.0 send none.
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
