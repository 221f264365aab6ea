//! Requests and results of discovery and import.

use serde::{Deserialize, Serialize};

use crate::formats::ids::{ClusterId, WorkspaceId};
use crate::platform::secrets::SecretText;
use crate::targets::workspaces::{Tool, WorkspaceKind};

/// Request to scan a repository for workspaces.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = DiscoverRequestRecord)]
pub struct DiscoverRequest {
    /// Repository URL (`https`, `http` or `ssh`). Must not contain a password.
    pub repo_url: String,
    /// Branch or tag; the repository's default branch if absent.
    #[serde(default, rename = "ref")]
    pub reference: Option<String>,
    /// Username for `token`. Default: `x-access-token`. Only for `https` URLs.
    #[serde(default)]
    pub username: Option<String>,
    /// Token or password for this request only. It is stored encrypted with the task and never returned.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub token: Option<SecretText>,
}

/// Request to import workspaces from a repository.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ImportRequestRecord)]
pub struct ImportRequest {
    /// Repository URL (`https`, `http` or `ssh`). Must not contain a password.
    pub repo_url: String,
    /// Branch or tag; the repository's default branch if absent.
    #[serde(default, rename = "ref")]
    pub reference: Option<String>,
    /// Username for `token`. Default: `x-access-token`. Only for `https` URLs.
    #[serde(default)]
    pub username: Option<String>,
    /// Token or password for this request only. It is stored encrypted with the task and never returned.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub token: Option<SecretText>,
    /// Directories to import. Default: all candidates that discovery finds.
    #[serde(default)]
    pub entries: Option<Vec<ImportEntry>>,
    /// Registered Kubernetes cluster for the Helm workspaces whose entries specify none.
    #[serde(default)]
    pub cluster_id: Option<ClusterId>,
}

/// One directory to import. Absent fields get the values that discovery suggests. Every candidate is a valid entry.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of a workspace")]
#[schema(as = ImportEntryRecord)]
pub struct ImportEntry {
    /// The directory in the repository.
    pub path: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aws_account_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<WorkspaceKind>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub var_files: Option<Vec<String>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terraform_workspace: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tool: Option<Tool>,
    /// Registered Kubernetes cluster that runs connect to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<ClusterId>,
    /// Reports the environment as a guess in the result, if it is still the suggested one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub environment_guessed: bool,
    /// Skips the entry.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_imported: bool,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub backend: Option<DeclaredBackend>,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub warnings: Vec<String>,
}

/// A directory that could become a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Candidate {
    /// The directory; `.` is the root of the repository.
    pub path: String,
    /// Workspace name, derived from the path and unique in the business unit. The existing name if already imported.
    pub name: String,
    /// 12-digit AWS account ID, or `global`.
    pub aws_account_id: String,
    /// Region, such as `eu-west-1`, or `global`.
    pub region: String,
    /// Environment, derived from the path and the var files.
    pub environment: String,
    /// Whether the environment is a guess because the path is ambiguous. Check it: approval rules depend on it.
    #[serde(default)]
    pub environment_guessed: bool,
    /// Type of code in the directory.
    pub kind: WorkspaceKind,
    /// `tofu` if the directory has `.tofu` files, an `encryption` block or an `.opentofu-version`.
    #[serde(default = "terraform_tool")]
    pub tool: Tool,
    /// Kubernetes cluster. Discovery suggests none; set it when importing the candidate as an entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<ClusterId>,
    /// Files to pass as `-var-file`, in order, relative to the directory.
    #[serde(default)]
    pub var_files: Vec<String>,
    /// Terraform workspace, guessed from the var file's name if the code uses `terraform.workspace`.
    pub terraform_workspace: Option<String>,
    /// The `backend` or `cloud` block, if there is one.
    pub backend: Option<DeclaredBackend>,
    /// Warnings to review before the first run.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// Whether the business unit has a workspace for this directory and these var files.
    pub already_imported: bool,
}

fn terraform_tool() -> Tool {
    Tool::Terraform
}

/// The backend that a directory declares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DeclaredBackend {
    /// Backend type, such as `s3`, or `cloud` for a `cloud` block.
    pub kind: String,
    /// The backend type and the settings that identify the state, without credentials.
    pub location: String,
    /// Whether the state is stored outside Plumbline and must be adopted.
    pub is_foreign: bool,
}

/// A path that looks like a mistake or cannot be imported as a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Oddity {
    /// Path in the repository.
    pub path: String,
    /// Description of the problem.
    pub reason: String,
}

/// Result of a discovery task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Discovered {
    /// Normalized repository URL.
    pub repo_url: String,
    /// Branch or tag that was scanned.
    #[serde(rename = "ref")]
    pub reference: String,
    /// Commit that was scanned.
    pub commit_sha: String,
    /// Directories that can be imported, sorted by path.
    pub candidates: Vec<Candidate>,
    /// Paths that could not be interpreted, sorted by path.
    pub errors: Vec<Oddity>,
    /// Modules, examples, unused var files and unreadable files, by path.
    #[serde(default)]
    pub skipped: Vec<SkippedEntry>,
}

/// Result of an import task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ImportResult {
    /// Workspaces that were created.
    pub created: Vec<ImportedWorkspace>,
    /// Entries that were skipped, with the reasons.
    pub skipped: Vec<SkippedEntry>,
}

/// A workspace created by an import.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[expect(missing_docs, reason = "the fields are those of a workspace")]
pub struct ImportedWorkspace {
    pub id: WorkspaceId,
    pub path: String,
    pub name: String,
    #[serde(default)]
    pub environment: String,
    /// Whether discovery guessed the environment.
    #[serde(default)]
    pub environment_guessed: bool,
    #[serde(default)]
    pub var_files: Vec<String>,
    /// The `backend` or `cloud` block, if there is one.
    pub backend: Option<DeclaredBackend>,
    /// Warnings to review before the first run.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// A directory or file that was skipped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SkippedEntry {
    /// Path in the repository.
    pub path: String,
    /// Reason it was skipped.
    pub reason: String,
}
