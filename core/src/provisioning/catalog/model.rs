//! The catalog as plain data.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::delivery::approval_rules::Window;
use crate::formats::catalog::{ChartTarget, Module};
use crate::formats::ids::{InstanceId, UserId};
use crate::formats::text::words;
use crate::targets::state_stores::StateBackend;
use crate::targets::workspaces::{NewWorkspace, StateWrites, Tool, WorkspaceKind};

/// The catalog as people write it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CatalogFile {
    /// What can be ordered, by name.
    pub services: BTreeMap<String, Service>,
}

/// One thing that can be ordered.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Service {
    /// For whoever chooses.
    pub description: String,
    /// The chart that is installed, unless it is a module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub helm: Option<Chart>,
    /// The module that is applied, unless it is a chart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terraform: Option<Module>,
    /// What it can be had in, by name.
    pub sizes: BTreeMap<String, Size>,
    /// What may be asked for beside the size: a JSON Schema of an object. What is given becomes values of the chart, or
    /// variables of the module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<Value>,
    /// How long an instance lives.
    #[serde(default)]
    pub ttl: Lifetime,
    /// How many one business unit may have at a time; absent: as many as it likes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quota: Option<u32>,
    /// When instances may be upgraded; absent: always.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maintenance_window: Option<Window>,
    /// How many instances are upgraded at a time.
    #[serde(default = "one")]
    pub max_in_flight: u16,
    /// What is looked at after an upgrade, beside whether everything became ready.
    #[serde(default)]
    pub health: HealthCheck,
    /// Where it can be reached. `{release}` and `{namespace}` are filled in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// What one needs to get in, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub outputs: BTreeMap<String, OutputSource>,
}

fn one() -> u16 {
    1
}

/// A chart, and where its releases go.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Chart {
    /// Its name in `repo`, or an `oci://` address.
    pub chart: String,
    /// The chart repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repo: Option<String>,
    /// The exact version.
    pub version: String,
    /// A cluster that the platform's own business unit has registered, by name.
    pub cluster: String,
    /// Where releases go; `{unit}` is filled in.
    #[serde(default = "namespace")]
    pub namespace: String,
    /// How long an installation may take, such as `10m`.
    #[serde(default = "timeout")]
    pub timeout: String,
    /// Values of every size.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
}

fn namespace() -> String {
    "services-{unit}".into()
}

fn timeout() -> String {
    "10m".into()
}

impl Module {
    /// The workspace of one instance; nothing is checked yet.
    pub fn workspace(&self, name: &str) -> NewWorkspace {
        NewWorkspace {
            name: name.to_owned(),
            environment: self.environment.clone(),
            repo_url: self.repo.clone(),
            kind: WorkspaceKind::Terraform,
            aws_account_id: self.aws_account_id.clone(),
            region: self.region.clone(),
            repo_ref: format!("refs/tags/{}", self.version),
            tf_working_dir: self.path.clone(),
            var_files: Vec::new(),
            terraform_workspace: None,
            tool: Tool::Terraform,
            tool_version: None,
            tags: BTreeMap::new(),
            state_writes: StateWrites::RunsOnly,
            state_backend: StateBackend::default(),
            webhook_enabled: false,
            state_aws_account_id: None,
            azure_subscription_id: self.azure_subscription_id.clone(),
            gcp_project_id: self.gcp_project_id.clone(),
            cluster_id: None,
        }
    }
}

/// What differs between sizes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Size {
    /// For whoever chooses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Values over those of the chart.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
}

/// How long an instance lives, as texts such as `12h` or `30d`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Lifetime {
    /// Unless it is asked for; absent: until somebody deletes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default: Option<String>,
    /// At most; absent: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub maximum: Option<String>,
}

/// What is looked at after an upgrade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HealthCheck {
    /// Whether the chart's own tests are run.
    #[serde(default)]
    pub helm_test: bool,
}

/// A key of a Secret that the chart makes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OutputSource {
    /// The Secret's name; `{release}` is filled in.
    pub secret: String,
    /// The key in it.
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

words! {
    /// Whether the fleet of a service follows the catalog.
    RolloutState {
        /// Instances are upgraded, a few at a time.
        Rolling => "rolling",
        /// A person wants none to be begun.
        Paused => "paused",
        /// An upgrade went wrong: none is begun until a person has looked.
        Halted => "halted",
    }
}

/// Where the upgrades of a service stand.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Rollout {
    /// Whether upgrades begin.
    pub state: RolloutState,
    /// Why not; for superadmins.
    pub reason: Option<String>,
    /// The instance that halted it; for superadmins.
    pub instance_id: Option<InstanceId>,
    /// Since when.
    pub changed_at: DateTime<Utc>,
}

/// A service, as people see it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ServiceView {
    /// Its name.
    pub name: String,
    /// What the catalog says.
    pub definition: Service,
    /// Where its upgrades stand.
    pub rollout: Rollout,
}

/// The catalog as it is now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Catalog {
    /// Rises with every change; 0 before the first.
    pub version: i32,
    /// What can be ordered, by name.
    pub services: Vec<ServiceView>,
}

/// A version of the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CatalogVersion {
    /// Its number.
    pub version: i32,
    /// The file as it was sent.
    pub catalog: String,
    /// Who applied it.
    pub applied_by: Option<UserId>,
    /// When.
    pub applied_at: DateTime<Utc>,
}

/// A catalog to look at or to apply.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCatalog {
    /// The file: YAML or JSON.
    pub catalog: String,
    /// The version that it was made from; applying over another one is refused.
    #[serde(default)]
    pub based_on: Option<i32>,
}

/// What applying a catalog does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CatalogChange {
    /// The version that it is, or was made over if it was only looked at.
    pub version: i32,
    /// Services that differ, by name.
    pub services: Vec<ServiceChange>,
}

/// What becomes of one service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ServiceChange {
    /// Its name.
    pub name: String,
    /// `added`, `changed` or `removed`: then no new ones can be ordered, and those that are there stay.
    pub change: String,
    /// What differs, by its place in the file.
    pub fields: Vec<String>,
    /// How many live instances will be upgraded.
    pub upgrades: i64,
}
