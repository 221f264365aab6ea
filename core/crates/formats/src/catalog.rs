//! The Terraform module or Helm chart that a catalog service installs.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The variables that every module is given, and need not declare.
pub const NAME_VARIABLE: &str = "plumbline_name";
pub const ID_VARIABLE: &str = "plumbline_instance_id";

/// Terraform root module of a service. It runs with the credentials and gates of the business unit that operates the catalog.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Module {
    /// Git repository URL.
    pub repo: String,
    /// Module directory in the repository.
    #[serde(default = "root")]
    pub path: String,
    /// Git tag.
    pub version: String,
    /// Environment name that approval rules and policies see.
    #[serde(default = "environment")]
    pub environment: String,
    /// AWS account for new instances.
    #[serde(default = "global")]
    pub aws_account_id: String,
    /// Region for new instances.
    #[serde(default = "global")]
    pub region: String,
    /// Azure subscription for new instances.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub azure_subscription_id: Option<String>,
    /// GCP project for new instances.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gcp_project_id: Option<String>,
    /// Terraform variables that apply to all sizes.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
    /// Name of the non-sensitive output that contains the instance's endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint_output: Option<String>,
    /// Outputs that contain connection details. Users who order the service cannot see other outputs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outputs: Vec<String>,
}

fn root() -> String {
    ".".into()
}

fn environment() -> String {
    "services".into()
}

fn global() -> String {
    "global".into()
}

/// What happens to an instance's PersistentVolumeClaims when the instance is deleted or expires.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum VolumePolicy {
    /// The claims stay in the cluster and are reported.
    #[default]
    Retain,
    /// The claims are deleted.
    Delete,
}

/// A chart with its values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChartTarget {
    /// The chart's name, or its address.
    pub chart: String,
    /// Its repository.
    pub repo: Option<String>,
    /// Its version.
    pub version: String,
    /// How long the installation may take.
    pub timeout_seconds: u64,
    /// Values, those of the size over those of the chart.
    pub values: Map<String, Value>,
}

impl ChartTarget {
    /// Where it is fetched from.
    pub fn address(&self) -> &str {
        self.repo.as_ref().unwrap_or(&self.chart)
    }
}
