//! The API's requests and responses for instances.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{Instance, InstanceDetail, InstanceStatus};
use crate::formats::actions::Action;
pub use crate::formats::actions::InstanceAction;
use crate::formats::catalog::VolumePolicy;
use crate::formats::text::words;
use crate::targets::workspaces::present;

/// An instance of a catalog service, owned by a business unit.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Instance)]
pub struct NamedInstance {
    /// The instance.
    #[serde(flatten)]
    pub instance: Instance,
    /// Its name, problems and actions.
    #[serde(flatten)]
    pub overview: InstanceOverview,
}

/// An instance with its outputs and events.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = InstanceDetail)]
pub struct NamedDetail {
    /// The instance, its outputs and its events.
    #[serde(flatten)]
    pub detail: InstanceDetail,
    /// Its name, problems and actions.
    #[serde(flatten)]
    pub overview: InstanceOverview,
}

/// An instance's name, problems and actions.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstanceOverview {
    /// Instance name, unique among the business unit's instances that are not deleted.
    pub name: String,
    /// Slug of the business unit.
    pub business_unit: String,
    /// Whether an upgrade, resize or input change, or its health check, is queued or running.
    pub is_upgrading: bool,
    /// Whether a refresh or delivery of the outputs is due or running.
    pub is_refreshing: bool,
    /// Whether deletion is refused, also at expiry.
    pub deletion_protection: bool,
    /// What deletion does to the volume claims. Null for a Terraform module, whose resources are destroyed.
    pub volumes: Option<VolumePolicy>,
    /// The catalog version that the next resize or input change also installs, if the instance does not have it.
    pub upgrades_to: Option<String>,
    /// `health`, or `degraded` if a workload has some, but not all, of its pods ready.
    pub availability: &'static str,
    /// Why its queued operation has not started. Only the response for one instance has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting_for: Option<String>,
    /// Problems, most urgent first.
    pub attention: Vec<InstanceAttention>,
    /// What the caller can do now.
    pub actions: Vec<InstanceAction>,
    /// The Secrets that get the outputs.
    pub deliveries: Vec<SecretDelivery>,
}

/// A problem of an instance.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstanceAttention {
    /// `data_lost`, `deletion_failed`, `failed`, `awaiting_approval`, `blocked`, `down`, `upgrade_failed`, `held`,
    /// `upgrade_refused`, `operator_hold`, `health_check_failed`, `drifted`, `changed_elsewhere`, `pods_outdated`,
    /// `degraded`, `outputs_outdated`, `delivery_failed`, `storage_differs`, `expired` or `retired`. Later releases can add codes.
    pub code: String,
    /// The problem as text.
    pub summary: String,
    /// The next step.
    pub remedy: String,
    /// `remedy` without its command, to show beside the buttons for `action`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
    /// What resolves it. Absent if the instance refuses that now; `remedy` then says why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
}

/// A Kubernetes Secret with an instance's outputs and endpoint.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SecretDelivery {
    /// Cluster name.
    pub cluster: String,
    /// Namespace.
    pub namespace: String,
    /// Secret name.
    pub secret: String,
    /// `pending`, `delivered`, `failed` or `removing`.
    pub status: String,
    /// Why the last attempt failed.
    pub error: Option<String>,
}

words! {
    /// How to finish a deletion that fails.
    ForceMode {
        /// Uninstall the release without the chart's hooks.
        SkipHooks => "skip_hooks",
        /// Destroy with the catalog's version of the module, not the one that was applied.
        CurrentVersion => "current_version",
        /// Mark the instance as deleted, and leave its release or resources in place.
        Forget => "forget",
    }
}

/// Which instances to list.
#[derive(Clone, Copy, Debug, Default)]
pub struct InstanceFilter<'a> {
    /// Of one service.
    pub service: Option<&'a str>,
    /// By default, all but deleted ones.
    pub status: Option<InstanceStatus>,
    /// An instance name or a release name.
    pub name: Option<&'a str>,
    /// Only those with a problem.
    pub needs_attention: bool,
}

/// Request to preview an update of an instance.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewInstancePreview {
    /// New size.
    #[serde(default)]
    pub size: Option<String>,
    /// Inputs to change, as a JSON merge patch.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    pub inputs: Option<Map<String, Value>>,
    /// Stay on the installed version, although the catalog has another. A halted rollout or a hold implies it.
    #[serde(default)]
    pub keep_version: bool,
}

/// Request to create an instance.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewInstance {
    /// Name of the catalog service.
    pub service_type: String,
    /// Name of one of the service's sizes.
    pub size: String,
    /// Instance name: up to 63 lowercase letters, digits and hyphens. Defaults to the release name.
    #[serde(default)]
    pub name: Option<String>,
    /// Time to live, such as `12h` or `7d`. Defaults to the service's default TTL.
    #[serde(default)]
    pub ttl: Option<String>,
    /// Input values, which must match the service's input schema.
    #[serde(default)]
    #[schema(value_type = Object)]
    pub inputs: Map<String, Value>,
    /// Refuse deletion, also at expiry.
    #[serde(default)]
    pub deletion_protection: bool,
    /// Up to 10 Secrets that get the outputs, as `[CLUSTER/]NAMESPACE/SECRET`, in namespaces assigned to the business unit.
    #[serde(default)]
    pub deliver_to: Vec<String>,
}

/// Request to update an instance. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InstanceChange {
    /// New name. The release name, namespace and endpoint do not change.
    #[serde(default)]
    pub name: Option<String>,
    /// New size. The resize starts immediately.
    #[serde(default)]
    pub size: Option<String>,
    /// Inputs to change, as a JSON merge patch: `null` removes an input. The upgrade starts immediately; a failed instance is
    /// installed again.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    pub inputs: Option<Map<String, Value>>,
    /// Stay on the installed version, although the catalog has another. A halted rollout or a hold implies it.
    #[serde(default)]
    pub keep_version: bool,
    /// New time to live, counted from now, such as `7d`. It can end before the current expiry. `null` removes the expiry.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub ttl: Option<Option<String>>,
    /// Refuse deletion, also at expiry. An expired instance that loses its protection expires in 24 hours.
    #[serde(default)]
    pub deletion_protection: Option<bool>,
    /// The Secrets that get the outputs, as `[CLUSTER/]NAMESPACE/SECRET`. Those that are no longer listed are deleted.
    #[serde(default)]
    pub deliver_to: Option<Vec<String>>,
}
