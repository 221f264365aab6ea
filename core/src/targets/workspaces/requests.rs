//! The requests that create and update a workspace.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer};
use serde_json::json;

use super::execution_modes::ExecutionMode;
use super::option_table::{with_backend, with_options};
use super::plan_starts::PlanStart;
use super::{StateWrites, Tool, Workspace, WorkspaceKind};
use crate::formats::catalog::Module;
use crate::formats::ids::ClusterId;
use crate::formats::uploads::UploadMode;
use crate::formats::workspaces::backends::{StateMode, Wrapper};
use crate::targets::state_stores::StateBackend;

with_options! {
    /// Request to create a workspace.
    #[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct NewWorkspace {
        /// Name of at most 255 characters: letters, digits and `_ . / -`.
        pub name: String,
        /// Environment, such as `dev` or `prod`.
        pub environment: String,
        /// Git repository URL (`https`, `http`, `ssh` or `user@host:path`). Must not contain a password. Empty for a workspace
        /// that runs only uploaded code.
        pub repo_url: String,
        /// Type of code in the directory. Default: `terraform`.
        #[serde(default = "terraform_kind")]
        pub kind: WorkspaceKind,
        /// 12-digit AWS account ID, or `global`.
        #[serde(default = "global")]
        pub aws_account_id: String,
        /// Region, such as `eu-west-1`, or `global`.
        #[serde(default = "global")]
        pub region: String,
        /// A branch, or a tag as `refs/tags/NAME`.
        #[serde(default = "main_ref")]
        pub repo_ref: String,
        /// Working directory in the repository. `.` is the repository root.
        #[serde(default = "root_dir")]
        pub tf_working_dir: String,
        /// Files passed as `-var-file`, in order; at most 20. Paths are relative to the working directory and must stay
        /// inside the repository.
        #[serde(default)]
        pub var_files: Vec<String>,
        /// The value of `terraform.workspace`; `default` if absent.
        #[serde(default)]
        pub terraform_workspace: Option<String>,
        /// Tool that runs plans and applies.
        #[serde(default = "terraform_tool")]
        pub tool: Tool,
        /// Tool version, such as `1.10.5`. Terraform and OpenTofu also take a constraint, such as `~> 1.10.0`.
        #[serde(default)]
        pub tool_version: Option<String>,
        /// Key-value tags. Keys are converted to lowercase.
        #[serde(default)]
        pub tags: BTreeMap<String, String>,
        /// Who can write the workspace's state.
        #[serde(default = "runs_only")]
        pub state_writes: StateWrites,
        /// Type of storage for new state versions.
        #[serde(default)]
        pub state_backend: StateBackend,
        /// Whether a Git push starts runs.
        #[serde(default)]
        pub webhook_enabled: bool,
        /// Registered AWS account whose credentials runs use instead of those of `aws_account_id`.
        #[serde(default)]
        pub state_aws_account_id: Option<String>,
        /// Azure subscription ID of the registered subscription whose credentials runs use.
        #[serde(default)]
        pub azure_subscription_id: Option<String>,
        /// GCP project ID of the registered project whose credentials runs use.
        #[serde(default)]
        pub gcp_project_id: Option<String>,
        /// Registered Kubernetes cluster that runs connect to.
        #[serde(default)]
        pub cluster_id: Option<ClusterId>,
    }
}

impl Default for NewWorkspace {
    /// The defaults of the API, and empty text in the required fields.
    fn default() -> Self {
        let required = json!({ "name": "", "environment": "", "repo_url": "" });
        serde_json::from_value(required).expect("every other field has a default")
    }
}

impl NewWorkspace {
    /// The workspace of a catalog instance; nothing is checked yet.
    pub(crate) fn of_module(module: &Module, name: &str) -> Self {
        Self {
            name: name.to_owned(),
            environment: module.environment.clone(),
            repo_url: module.repo.clone(),
            aws_account_id: module.aws_account_id.clone(),
            region: module.region.clone(),
            repo_ref: format!("refs/tags/{}", module.version),
            tf_working_dir: module.path.clone(),
            azure_subscription_id: module.azure_subscription_id.clone(),
            gcp_project_id: module.gcp_project_id.clone(),
            ..Self::default()
        }
    }
}

with_options! {
    /// Request to update a workspace. Omitted fields are unchanged. The kind cannot be changed.
    #[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
    #[serde(deny_unknown_fields, default)]
    #[expect(missing_docs, reason = "the fields are those of NewWorkspace")]
    pub struct WorkspaceChange {
        pub name: Option<String>,
        /// Specifying it, even unchanged, confirms a guessed environment.
        pub environment: Option<String>,
        pub repo_url: Option<String>,
        pub aws_account_id: Option<String>,
        pub region: Option<String>,
        pub repo_ref: Option<String>,
        pub tf_working_dir: Option<String>,
        /// Replaces all var files.
        pub var_files: Option<Vec<String>>,
        /// The value of `terraform.workspace`. `null` resets it to `default`.
        #[serde(deserialize_with = "present")]
        #[schema(value_type = Option<String>)]
        pub terraform_workspace: Option<Option<String>>,
        pub tool: Option<Tool>,
        /// Tool version or version constraint. `null` selects the newest version available.
        #[serde(deserialize_with = "present")]
        #[schema(value_type = Option<String>)]
        pub tool_version: Option<Option<String>>,
        /// Replaces all tags.
        pub tags: Option<BTreeMap<String, String>>,
        pub state_writes: Option<StateWrites>,
        pub state_backend: Option<StateBackend>,
        pub webhook_enabled: Option<bool>,
        /// Registered AWS account whose credentials runs use. `null` reverts to `aws_account_id`.
        #[serde(deserialize_with = "present")]
        #[schema(value_type = Option<String>)]
        pub state_aws_account_id: Option<Option<String>>,
        /// Registered Azure subscription to link. `null` removes the link.
        #[serde(deserialize_with = "present")]
        #[schema(value_type = Option<String>)]
        pub azure_subscription_id: Option<Option<String>>,
        /// Registered GCP project to link. `null` removes the link.
        #[serde(deserialize_with = "present")]
        #[schema(value_type = Option<String>)]
        pub gcp_project_id: Option<Option<String>>,
        /// Registered Kubernetes cluster to link. `null` removes the link.
        #[serde(deserialize_with = "present")]
        #[schema(value_type = Option<uuid::Uuid>)]
        pub cluster_id: Option<Option<ClusterId>>,
        /// Adds these tags or replaces their values. Other tags are unchanged.
        pub set_tags: BTreeMap<String, String>,
        /// Keys of the tags to remove. Other tags are unchanged.
        pub remove_tags: Vec<String>,
        /// Lets the workspace leave approval rules, and lets grants, automation rules and self-approving schedules follow it
        /// into an environment that they do not name.
        pub confirm_access: bool,
    }
}

impl WorkspaceChange {
    /// What the workspace would be after the edit, without its options and backend; still to be validated.
    pub fn over(self, now: Workspace) -> NewWorkspace {
        let mut tags = self.tags.unwrap_or(now.tags);
        let named = || self.remove_tags.iter().chain(self.set_tags.keys());
        tags.retain(|key, _| !named().any(|named| named.eq_ignore_ascii_case(key)));
        tags.extend(self.set_tags);
        NewWorkspace {
            name: self.name.unwrap_or(now.name),
            environment: self.environment.unwrap_or(now.environment),
            repo_url: self.repo_url.unwrap_or(now.repo_url),
            kind: now.kind,
            aws_account_id: self.aws_account_id.unwrap_or(now.aws_account_id),
            region: self.region.unwrap_or(now.region),
            repo_ref: self.repo_ref.unwrap_or(now.repo_ref),
            tf_working_dir: self.tf_working_dir.unwrap_or(now.tf_working_dir),
            var_files: self.var_files.unwrap_or(now.var_files),
            terraform_workspace: self.terraform_workspace.unwrap_or(now.terraform_workspace),
            tool: self.tool.unwrap_or(now.tool),
            tool_version: self.tool_version.unwrap_or(now.tool_version),
            tags,
            state_writes: self.state_writes.unwrap_or(now.state_writes),
            state_backend: self.state_backend.unwrap_or(now.state_backend),
            webhook_enabled: self.webhook_enabled.unwrap_or(now.webhook_enabled),
            state_aws_account_id: self.state_aws_account_id.unwrap_or(now.state_aws_account_id),
            azure_subscription_id: self.azure_subscription_id.unwrap_or(now.azure_subscription_id),
            gcp_project_id: self.gcp_project_id.unwrap_or(now.gcp_project_id),
            cluster_id: self.cluster_id.unwrap_or(now.cluster_id),
            ..NewWorkspace::default()
        }
    }
}

/// Tells `null` (clear it) from an absent field (keep it).
pub(crate) fn present<'de, D, T>(deserializer: D) -> Result<Option<Option<T>>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    Option::deserialize(deserializer).map(Some)
}

fn terraform_kind() -> WorkspaceKind {
    WorkspaceKind::Terraform
}

fn terraform_tool() -> Tool {
    Tool::Terraform
}

fn runs_only() -> StateWrites {
    StateWrites::RunsOnly
}

fn global() -> String {
    "global".into()
}

fn main_ref() -> String {
    "main".into()
}

fn root_dir() -> String {
    ".".into()
}
