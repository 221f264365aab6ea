//! The catalog as plain data.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::delivery::approval_rules::Window;
use crate::formats::catalog::{ChartTarget, Module, VolumePolicy};
use crate::formats::ids::{InstanceId, UserId};
use crate::formats::text::words;

/// The catalog as people write it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CatalogFile {
    /// What can be ordered, by name.
    pub services: BTreeMap<String, Service>,
}

/// A catalog service from which users can create instances.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Service {
    /// Description shown in the catalog.
    pub description: String,
    /// The Helm chart to install. Specify either this or `terraform`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub helm: Option<Chart>,
    /// The Terraform module to apply. Specify either this or `helm`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terraform: Option<Module>,
    /// Available sizes, by name.
    pub sizes: BTreeMap<String, Size>,
    /// JSON Schema of the object that users can pass as inputs. Inputs become chart values or module variables.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<Value>,
    /// Default and maximum time to live (TTL) of an instance.
    #[serde(default)]
    pub ttl: Lifetime,
    /// Maximum number of instances per business unit. Unlimited if omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quota: Option<u32>,
    /// Time window in which instances can be upgraded. If omitted, upgrades can start at any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maintenance_window: Option<Window>,
    /// Maximum number of instances upgraded concurrently.
    #[serde(default = "one")]
    pub max_in_flight: u16,
    /// Health checks to run after an upgrade, in addition to the readiness check.
    #[serde(default)]
    pub health: HealthCheck,
    /// Template for an instance's endpoint. Supports the placeholders `{release}` and `{namespace}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// Connection details such as credentials, by output name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub outputs: BTreeMap<String, OutputSource>,
    /// Secrets generated once per instance, by name. Chart values refer to them as `{secret.NAME}`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub secrets: BTreeMap<String, GeneratedSecret>,
    /// What happens to an instance's volume claims when it is deleted. Defaults to `retain`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volumes: Option<VolumePolicy>,
}

/// A random string of letters and digits that is generated once per instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GeneratedSecret {
    /// Number of characters, from 16 to 128. Defaults to 32.
    #[serde(default = "secret_length")]
    pub length: u16,
}

impl Default for GeneratedSecret {
    fn default() -> Self {
        Self { length: secret_length() }
    }
}

fn secret_length() -> u16 {
    32
}

fn one() -> u16 {
    1
}

/// A Helm chart and where its releases are installed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Chart {
    /// Chart name in `repo`, or an `oci://` URL.
    pub chart: String,
    /// Chart repository URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repo: Option<String>,
    /// Exact chart version.
    pub version: String,
    /// Name of a cluster registered in the business unit that operates the catalog.
    pub cluster: String,
    /// Namespace for new instances. `{unit}` is replaced with the business unit's slug and `{release}` with the release name,
    /// which gives each instance its own namespace.
    #[serde(default = "namespace")]
    pub namespace: String,
    /// Installation timeout, such as `10m`.
    #[serde(default = "timeout")]
    pub timeout: String,
    /// Chart values shared by all sizes. Strings support `{release}`, `{namespace}`, `{unit}` and `{secret.NAME}`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
}

fn namespace() -> String {
    "services-{release}".into()
}

fn timeout() -> String {
    "10m".into()
}

/// A size in which a service is offered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Size {
    /// Description shown in the catalog.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Values that override those of the chart or module.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
}

/// Time to live (TTL) of an instance, as durations such as `12h` or `30d`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Lifetime {
    /// TTL used when the request specifies none. If omitted, instances do not expire by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default: Option<String>,
    /// Maximum TTL. Unlimited if omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maximum: Option<String>,
}

/// Health checks to run after an upgrade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HealthCheck {
    /// Whether to run `helm test`.
    #[serde(default)]
    pub helm_test: bool,
}

/// A key in a Kubernetes Secret that the chart creates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OutputSource {
    /// Secret name. Supports the placeholders `{release}` and `{namespace}`.
    pub secret: String,
    /// Key in the Secret.
    pub key: String,
}

/// All that is installed for one size. Whatever changes it is an upgrade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Target {
    /// A release.
    Chart(ChartTarget),
    /// A module, with the values of the size over its own.
    Module(Module),
}

#[cfg(feature = "store")]
impl Target {
    pub(crate) fn version(&self) -> &str {
        match self {
            Self::Chart(chart) => &chart.version,
            Self::Module(module) => &module.version,
        }
    }
}

words! {
    /// Whether a service's instances are being upgraded to match the catalog.
    RolloutState {
        /// Outdated instances are upgraded in batches.
        Rolling => "rolling",
        /// A user paused the rollout. No new upgrades start.
        Paused => "paused",
        /// An upgrade failed. No new upgrades start until a user resumes the rollout.
        Halted => "halted",
    }
}

/// Rollout status of a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Rollout {
    /// Whether the rollout is running, paused or halted.
    pub state: RolloutState,
    /// Why the rollout is paused or halted. Visible only to superadmins.
    pub reason: Option<String>,
    /// ID of the instance whose failed upgrade halted the rollout. Visible only to superadmins.
    pub instance_id: Option<InstanceId>,
    /// When the rollout status last changed.
    pub changed_at: DateTime<Utc>,
}

/// A catalog service with its rollout status.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ServiceView {
    /// Service name.
    pub name: String,
    /// The service's definition in the catalog.
    pub definition: Service,
    /// Rollout status.
    pub rollout: Rollout,
}

/// The current service catalog.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Catalog {
    /// Incremented each time a catalog is applied. 0 if none has been applied.
    pub version: i32,
    /// Available services, sorted by name.
    pub services: Vec<ServiceView>,
}

/// An applied version of the catalog file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CatalogVersion {
    /// Version number.
    pub version: i32,
    /// Contents of the catalog file as submitted.
    pub catalog: String,
    /// ID of the user who applied the version.
    pub applied_by: Option<UserId>,
    /// When the version was applied.
    pub applied_at: DateTime<Utc>,
}

/// A catalog file to compare, preview or apply.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCatalog {
    /// Contents of the catalog file, in YAML or JSON.
    pub catalog: String,
    /// The catalog version that the file is based on. The apply is rejected if the current version differs.
    #[serde(default)]
    pub based_on: Option<i32>,
}

/// The changes that result from applying a catalog file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = CatalogChangeRecord)]
pub struct CatalogChange {
    /// The new catalog version or, for a dry run, the current version.
    pub version: i32,
    /// Services that differ, sorted by name.
    pub services: Vec<ServiceChange>,
}

/// A change to a catalog service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ServiceChange {
    /// Service name.
    pub name: String,
    /// `added`, `changed` or `removed`. A removed service keeps its existing instances but accepts no new ones.
    pub change: String,
    /// Paths of the changed fields in the service definition.
    pub fields: Vec<String>,
    /// Number of ready instances that will be upgraded.
    pub upgrades: i64,
}
