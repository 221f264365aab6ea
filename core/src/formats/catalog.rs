//! The Terraform module or Helm chart that a catalog service installs.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// A root module of Terraform. It runs with the credentials and through the gates of the unit that runs the catalog.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Module {
    /// The Git repository.
    pub repo: String,
    /// The directory in it.
    #[serde(default = "root")]
    pub path: String,
    /// A tag.
    pub version: String,
    /// What approval rules and policies take it for.
    #[serde(default = "environment")]
    pub environment: String,
    /// The AWS account that new instances go to.
    #[serde(default = "global")]
    pub aws_account_id: String,
    /// Their region.
    #[serde(default = "global")]
    pub region: String,
    /// The Azure subscription that they go to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub azure_subscription_id: Option<String>,
    /// The GCP project that they go to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gcp_project_id: Option<String>,
    /// Variables of every size.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
    /// The output that says where an instance can be reached; not a sensitive one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint_output: Option<String>,
    /// The outputs that one needs to get in. Nobody who orders sees any other.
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
