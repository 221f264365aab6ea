//! Instances as plain data.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::InstanceStatus;
use crate::formats::ids::{BusinessUnitId, InstanceId, TaskId, UserId};
use crate::formats::text::words;
use crate::provisioning::catalog::Rollout;
use crate::targets::cloud_accounts::MaskedSecret;

words! {
    /// Whether an instance's workloads are ready.
    InstanceHealth {
        /// Every workload that wants pods has a ready pod, and no Job or condition reports a failure.
        Healthy => "healthy",
        /// A workload has no ready pod, no workload is running any more, or a Job or condition reports a failure.
        Down => "down",
        /// The instance cannot be checked, was last seen healthy over 30 minutes ago, does not have the status `ready`, or is a
        /// Terraform module without `check` blocks.
        Unknown => "unknown",
    }
}

/// An instance of a catalog service, owned by a business unit.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = InstanceRecord)]
pub struct Instance {
    /// Instance ID.
    pub id: InstanceId,
    /// ID of the business unit that owns the instance.
    pub business_unit_id: BusinessUnitId,
    /// Name of the catalog service.
    pub service_type: String,
    /// Size name.
    pub size: String,
    /// Input values, including schema defaults. If a change of the inputs fails, they return to their previous values.
    #[schema(value_type = Object)]
    pub inputs: Map<String, Value>,
    /// Current status.
    pub status: InstanceStatus,
    /// Result of the latest health check. The status stays `ready` while the instance is down.
    pub health: InstanceHealth,
    /// What is not ready, if the instance is down.
    pub health_reason: Option<String>,
    /// When the health was last checked.
    pub health_checked_at: Option<DateTime<Utc>>,
    /// The most recent error, if an operation on the instance failed.
    pub error: Option<String>,
    /// Helm release name, or the name passed to the Terraform module.
    pub release_name: String,
    /// Kubernetes namespace of the release. Null for a Terraform module.
    pub namespace: Option<String>,
    /// Installed chart or module version.
    pub chart_version: Option<String>,
    /// Whether the instance needs an upgrade, or new pods, to match the catalog.
    pub is_behind: bool,
    /// Endpoint for connecting to the instance.
    pub endpoint: Option<String>,
    /// When the TTL expires and the instance is deleted automatically.
    pub expires_at: Option<DateTime<Utc>>,
    /// ID of the user who created the instance.
    pub requested_by: Option<UserId>,
    /// When the instance was created.
    pub created_at: DateTime<Utc>,
    /// When the status last changed.
    pub status_changed_at: DateTime<Utc>,
}

/// An instance with its outputs and events.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = InstanceDetailRecord)]
pub struct InstanceDetail {
    /// The instance.
    #[serde(flatten)]
    pub instance: Instance,
    /// Connection details by output name, with masked values.
    pub outputs: BTreeMap<String, MaskedSecret>,
    /// Recent events, newest first.
    pub events: Vec<InstanceEvent>,
    /// Volume claims that stayed in the cluster when the instance was deleted.
    pub retained_volumes: Vec<RetainedVolume>,
}

/// A PersistentVolumeClaim of a deleted instance. It is never removed automatically or given to another instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RetainedVolume {
    /// ID of the deleted instance.
    pub instance_id: InstanceId,
    /// Name of the catalog service.
    pub service_type: String,
    /// Cluster name.
    pub cluster: String,
    /// Kubernetes namespace.
    pub namespace: String,
    /// Name of the claim.
    pub claim: String,
    /// Requested storage, such as `10Gi`.
    pub storage: Option<String>,
    /// When the instance was deleted.
    pub retained_at: DateTime<Utc>,
}

/// An event in an instance's history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct InstanceEvent {
    /// Event type, such as `requested`, `ready`, `attempt_failed` or `upgraded`.
    pub kind: String,
    /// Description of the event.
    pub message: String,
    /// ID of the task that caused the event.
    pub task_id: Option<TaskId>,
    /// When the event occurred.
    pub at: DateTime<Utc>,
}

/// An instance's connection details in plaintext.
#[derive(Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RevealedOutputs {
    /// Output values by name.
    pub outputs: BTreeMap<String, String>,
}

impl std::fmt::Debug for RevealedOutputs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.outputs.keys()).finish()
    }
}

/// Summary of a service's instances across all business units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = FleetServiceRecord)]
pub struct FleetService {
    /// Name of the catalog service.
    pub service_type: String,
    /// Rollout status.
    pub rollout: Rollout,
    /// Number of instances by status, excluding deleted instances.
    pub instances: BTreeMap<String, i64>,
    /// Number of ready instances that do not match the catalog, including held ones.
    pub behind: i64,
    /// Number of instances with an upgrade, its health check or the wait after it in progress.
    pub in_flight: i64,
    /// Number of ready instances that are down.
    pub down: i64,
}

/// A Helm release in an instance namespace that belongs to no instance. It is never removed automatically.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnknownRelease {
    /// Cluster name.
    pub cluster: String,
    /// Kubernetes namespace.
    pub namespace: String,
    /// Helm release name.
    pub release_name: String,
    /// When the release was first detected.
    pub first_seen_at: DateTime<Utc>,
}

/// A cluster whose most recent release scan failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnseenCluster {
    /// Cluster name.
    pub cluster: String,
    /// Why the scan failed.
    pub error: String,
    /// When the last successful scan ran.
    pub scanned_at: Option<DateTime<Utc>>,
}

/// Operator overview of all instances across business units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = FleetRecord)]
pub struct Fleet {
    /// Summary for each service.
    pub services: Vec<FleetService>,
    /// Helm releases that belong to no instance and need manual review.
    pub unknown_releases: Vec<UnknownRelease>,
    /// Clusters whose most recent release scan failed.
    pub unseen_clusters: Vec<UnseenCluster>,
    /// Volume claims of deleted instances that are still in a cluster, newest first, up to 1,000.
    pub retained_volumes: Vec<RetainedVolume>,
}
