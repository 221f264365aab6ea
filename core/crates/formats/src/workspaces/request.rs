//! The request that creates a workspace, and the enums of its settings.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::WorkspaceKind;
use crate::ids::ClusterId;
use crate::text::words;

words! {
    /// Tool that runs plans and applies.
    Tool {
        /// HashiCorp Terraform.
        Terraform => "terraform",
        /// OpenTofu.
        Tofu => "tofu",
    }
}

words! {
    /// Who can write the workspace's state.
    StateWrites {
        /// Only approved runs.
        RunsOnly => "runs_only",
        /// Runs, and users with permission to write state.
        RunsAndPeople => "runs_and_people",
    }
}

words! {
    /// Storage backend for a workspace's Terraform state.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum StateBackend {
        /// The first state store configured on the workspace's AWS, Azure or GCP account, in that order; else the platform's.
        #[default]
        Automatic => "automatic",
        /// The platform's object store, even if the workspace's cloud accounts have state stores.
        Platform => "platform",
        /// The S3 bucket of the workspace's AWS account.
        S3 => "s3",
        /// The blob container of the workspace's Azure subscription.
        Azureblob => "azureblob",
        /// The Cloud Storage bucket of the workspace's GCP project.
        Gcs => "gcs",
    } with parse
}

/// Request to create a workspace.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NewWorkspaceRecord)]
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
