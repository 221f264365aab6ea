//! What an executor does for an instance, and reports of it. Paths are relative to `/executor/v1/instance`: `heartbeat`, `health`,
//! `identity-token`, `result` and `fail`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::instance_checks::LiveState;
use super::{ChartLogin, ClusterAccess, LeaseTerms};
use crate::catalog::{ChartTarget, VolumePolicy};
use crate::gates::BaselineFinding;
use crate::ids::{ExecutorId, InstanceId, TaskId};
use crate::releases::ReleaseName;
use crate::shapes::Shape;
use crate::text::words;

words! {
    /// What is done to an instance.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub enum Operation {
        /// Install it.
        Provision => "provision",
        /// Bring it to what the catalog says.
        Upgrade => "upgrade",
        /// See whether it is healthy.
        Verify => "verify",
        /// Remove it.
        Deprovision => "deprovision",
        /// See what an upgrade would change.
        Preview => "preview",
    }
}

/// What one attempt does. Every attempt may repeat what another has done already.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct InstanceOrder {
    /// For which instance.
    pub instance_id: InstanceId,
    /// What.
    pub operation: Operation,
    /// Its release.
    pub release: ReleaseName,
    /// What is to be installed.
    pub target: ChartTarget,
    /// Whether the chart's own tests belong to its health.
    pub helm_test: bool,
    /// What to read after it was installed.
    pub outputs: Vec<OutputKey>,
    /// An upgrade of another shape than these is not made. `None`: any is.
    pub seen_shapes: Option<Vec<Shape>>,
    /// What happens to its volume claims when it is deleted.
    pub volumes: VolumePolicy,
    /// Whether the namespace is for this instance alone.
    pub has_own_namespace: bool,
    /// Whether it was ever installed. If so, existing volume claims without an owner label are its own.
    pub was_installed: bool,
    /// Provision, upgrade or preview only if none of these claims is lost. A verification runs in any case.
    pub claims: Option<RecordedClaims>,
    /// Whether to deprovision without the chart's hooks.
    pub skips_hooks: bool,
    /// What to do instead of verifying.
    pub follow_up: Option<FollowUp>,
}

/// The volume claims that an instance had.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedClaims {
    /// The recorded [`LiveState::claims`].
    pub expected: BTreeMap<String, String>,
    /// The claims whose loss is recorded, but not accepted.
    pub lost: Vec<String>,
}

/// Work on an installed instance that does not change its release.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "work")]
pub enum FollowUp {
    /// Read the outputs and the live state once. An unready release is no failure.
    Refresh,
    /// Write a Secret in the namespace of the order's release. The order's chart is empty.
    Deliver {
        /// Name of the Secret.
        secret: String,
        /// Its whole content. `None` deletes it.
        data: Option<BTreeMap<String, String>>,
    },
}

impl std::fmt::Debug for FollowUp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::mem::discriminant(self).fmt(f)
    }
}

/// Where an output is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutputKey {
    /// What people call it.
    pub name: String,
    /// The Secret in the release's namespace.
    pub secret: String,
    /// The key in it.
    pub key: String,
}

/// Everything such an attempt needs. Answer to the trade, instead of a run's bundle.
#[derive(Clone, Serialize, Deserialize)]
pub struct InstanceBundle {
    /// Authorises every later call, for this attempt only.
    pub token: String,
    /// The attempt.
    pub executor_id: ExecutorId,
    /// The queue row.
    pub task_id: TaskId,
    /// Which attempt this is, from 1.
    pub attempt: i32,
    /// How to stay alive.
    pub lease: LeaseTerms,
    /// What to do.
    pub order: InstanceOrder,
    /// The way into the cluster.
    pub cluster: ClusterAccess,
    /// What lets in where the chart is.
    pub chart_login: Option<ChartLogin>,
    /// The slug of the unit that has ordered, for the log.
    pub business_unit: String,
    /// What no log may show.
    pub secrets: Vec<String>,
    /// W3C traceparent of the request that asked for it.
    pub traceparent: Option<String>,
}

impl std::fmt::Debug for InstanceBundle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("InstanceBundle")
            .field("instance_id", &self.order.instance_id)
            .field("operation", &self.order.operation)
            .field("attempt", &self.attempt)
            .finish_non_exhaustive()
    }
}

/// `POST result`: the attempt has done what it was to do.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InstanceDone {
    /// What one needs to get in, by name.
    pub outputs: BTreeMap<String, String>,
    /// The upgrade that was not made: in a preview, or because none has shown it.
    pub unmade: Option<Shape>,
    /// Why the operation was not started, if another attempt would be refused too. The release is still whole.
    pub refused: Option<String>,
    /// The volume claims of a deprovisioned instance.
    pub volumes: Vec<VolumeReport>,
    /// Whether the installed release has a workload that is not scaled to 0.
    pub wants_pods: bool,
    /// The release after a provision, upgrade, verification or refresh.
    pub live: Option<LiveState>,
    /// The resource version, by name, of each Secret that the outputs were read from or delivered to.
    pub secret_versions: BTreeMap<String, String>,
    /// Those of [`InstanceOrder::claims`] that are lost. If there are any, the attempt changed nothing.
    pub lost_claims: BTreeSet<String>,
    /// The scan findings that refused the attempt, and that the catalog could accept.
    pub unaccepted: BTreeSet<BaselineFinding>,
}

/// What happened to a PersistentVolumeClaim in the instance's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VolumeReport {
    /// Name of the claim.
    pub claim: String,
    /// Requested storage, such as `10Gi`.
    pub storage: Option<String>,
    /// Whether it is still in the cluster.
    pub is_retained: bool,
}

/// `POST health`: whether the instance's workloads serve, sent before `result` or `fail`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InstanceHealthReport {
    /// What is not ready. `None` if everything is.
    pub unready: Option<String>,
}

impl std::fmt::Debug for InstanceDone {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.outputs.keys()).finish()
    }
}
