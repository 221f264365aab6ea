//! The body of `POST /workspaces`: the released [`NewWorkspace`], which cannot get fields, and the other settings.

use std::collections::BTreeMap;

use plumbline_core::formats::ids::ClusterId;
use plumbline_core::formats::uploads::UploadMode;
use plumbline_core::formats::workspaces::{StateBackend, request};
use plumbline_core::targets::workspaces::backends::{BackendChange, StateMode, Wrapper};
use plumbline_core::targets::workspaces::execution_modes::ExecutionMode;
use plumbline_core::targets::workspaces::options::Options;
use plumbline_core::targets::workspaces::{NewWorkspace, StateWrites, Tool, WorkspaceKind};
use serde::Deserialize;

/// Request to create a workspace.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NewWorkspace)]
pub(super) struct CreateWorkspace {
    /// Name of at most 255 characters: letters, digits and `_ . / -`.
    name: String,
    /// Environment, such as `dev` or `prod`.
    environment: String,
    /// Git repository URL (`https`, `http`, `ssh` or `user@host:path`). Must not contain a password. Empty for a workspace
    /// that runs only uploaded code.
    repo_url: String,
    /// Type of code in the directory. Default: `terraform`.
    #[serde(default = "request::terraform_kind")]
    kind: WorkspaceKind,
    /// 12-digit AWS account ID, or `global`.
    #[serde(default = "request::global")]
    aws_account_id: String,
    /// Region, such as `eu-west-1`, or `global`.
    #[serde(default = "request::global")]
    region: String,
    /// A branch, or a tag as `refs/tags/NAME`.
    #[serde(default = "request::main_ref")]
    repo_ref: String,
    /// Working directory in the repository. `.` is the repository root.
    #[serde(default = "request::root_dir")]
    tf_working_dir: String,
    /// Files passed as `-var-file`, in order; at most 20. Paths are relative to the working directory and must stay
    /// inside the repository.
    #[serde(default)]
    var_files: Vec<String>,
    /// The value of `terraform.workspace`; `default` if absent.
    #[serde(default)]
    terraform_workspace: Option<String>,
    /// Tool that runs plans and applies.
    #[serde(default = "request::terraform_tool")]
    tool: Tool,
    /// Tool version, such as `1.10.5`. Terraform and OpenTofu also take a constraint, such as `~> 1.10.0`.
    #[serde(default)]
    tool_version: Option<String>,
    /// Key-value tags. Keys are converted to lowercase.
    #[serde(default)]
    tags: BTreeMap<String, String>,
    /// Who can write the workspace's state.
    #[serde(default = "request::runs_only")]
    state_writes: StateWrites,
    /// Type of storage for new state versions.
    #[serde(default)]
    state_backend: StateBackend,
    /// Whether a Git push starts runs.
    #[serde(default)]
    webhook_enabled: bool,
    /// Registered AWS account whose credentials runs use instead of those of `aws_account_id`.
    #[serde(default)]
    state_aws_account_id: Option<String>,
    /// Azure subscription ID of the registered subscription whose credentials runs use.
    #[serde(default)]
    azure_subscription_id: Option<String>,
    /// GCP project ID of the registered project whose credentials runs use.
    #[serde(default)]
    gcp_project_id: Option<String>,
    /// Registered Kubernetes cluster that runs connect to.
    #[serde(default)]
    cluster_id: Option<ClusterId>,
    /// Who stores the state. Default: `managed`.
    state_mode: Option<StateMode>,
    /// Values of `-backend-config`: `NAME=VALUE`, or a file relative to the working directory. Secrets are rejected.
    backend_config: Option<Vec<String>>,
    /// The program that prepares the working directory.
    wrapper: Option<Wrapper>,
    /// A shell command that runs in the working directory before each plan, with the workspace's environment variables.
    build_command: Option<String>,
    /// The exact Terragrunt version, which overrides `.terragrunt-version`.
    terragrunt_version: Option<String>,
    /// IDs of registered AWS accounts by profile name.
    aws_profiles: Option<BTreeMap<String, Option<String>>>,
    /// Audiences for which runs get an identity token, by environment variable name. A variable whose
    /// name ends in `_FILE` gets the path of a renewed token.
    identity_tokens: Option<BTreeMap<String, String>>,
    /// Plain text of at most 1,000 characters.
    description: Option<String>,
    /// Whether runs first plan without a refresh, and show those changes until the full plan is ready. Default: `false`.
    early_diff: Option<bool>,
    /// Where Terraform runs for a configuration with a `cloud` block. Default: `remote`.
    execution_mode: Option<ExecutionMode>,
    /// Name of the executor profile.
    executor_profile: Option<String>,
    /// Name of the agent pool that executes its runs.
    pool: Option<String>,
    /// What the workspace does with uploaded code. Default: `off`, or `apply` without a repository.
    uploads: Option<UploadMode>,
}

impl CreateWorkspace {
    pub(super) fn split(self) -> (NewWorkspace, Options) {
        let new = NewWorkspace {
            name: self.name,
            environment: self.environment,
            repo_url: self.repo_url,
            kind: self.kind,
            aws_account_id: self.aws_account_id,
            region: self.region,
            repo_ref: self.repo_ref,
            tf_working_dir: self.tf_working_dir,
            var_files: self.var_files,
            terraform_workspace: self.terraform_workspace,
            tool: self.tool,
            tool_version: self.tool_version,
            tags: self.tags,
            state_writes: self.state_writes,
            state_backend: self.state_backend,
            webhook_enabled: self.webhook_enabled,
            state_aws_account_id: self.state_aws_account_id,
            azure_subscription_id: self.azure_subscription_id,
            gcp_project_id: self.gcp_project_id,
            cluster_id: self.cluster_id,
        };
        let backend = BackendChange {
            state_mode: self.state_mode,
            backend_config: self.backend_config,
            build_command: self.build_command,
            terragrunt_version: self.terragrunt_version,
            wrapper: self.wrapper.map(Some),
        };
        let options = Options {
            backend: backend.unless_empty(),
            aws_profiles: self.aws_profiles,
            identity_tokens: self.identity_tokens,
            description: self.description,
            early_diff: self.early_diff,
            execution_mode: self.execution_mode,
            executor_profile: self.executor_profile,
            pool: self.pool,
            uploads: self.uploads,
        };
        (new, options)
    }
}
