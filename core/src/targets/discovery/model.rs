//! Requests and results of discovery and import.

use serde::{Deserialize, Serialize};

use crate::formats::ids::WorkspaceId;
use crate::platform::secrets::SecretText;
use crate::targets::workspaces::{Tool, WorkspaceKind};

/// Which repository to look into.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DiscoverRequest {
    /// `https`, `http` or `ssh`; never with a password in it.
    pub repo_url: String,
    /// Branch or tag; the repository's default branch if absent.
    #[serde(default, rename = "ref")]
    pub reference: Option<String>,
    /// Goes with `token`; `x-access-token` if absent. For `https` alone.
    #[serde(default)]
    pub username: Option<String>,
    /// A token or password for this one request. Sealed with the task; never shown again.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub token: Option<SecretText>,
}

/// What to import from a repository.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportRequest {
    /// `https`, `http` or `ssh`; never with a password in it.
    pub repo_url: String,
    /// Branch or tag; the repository's default branch if absent.
    #[serde(default, rename = "ref")]
    pub reference: Option<String>,
    /// Goes with `token`; `x-access-token` if absent. For `https` alone.
    #[serde(default)]
    pub username: Option<String>,
    /// A token or password for this one request. Sealed with the task; never shown again.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Password)]
    pub token: Option<SecretText>,
    /// Absent: everything that discovery finds.
    #[serde(default)]
    pub entries: Option<Vec<ImportEntry>>,
}

/// One directory to import. Absent fields get the values that discovery suggests. Every candidate is a valid entry.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of a workspace")]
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
    /// Derived from the path and unique in the business unit; the existing name if it is already imported.
    pub name: String,
    /// Twelve digits, or `global`.
    pub aws_account_id: String,
    /// A region, or `global`.
    pub region: String,
    /// Derived from the path and the var files.
    pub environment: String,
    /// The path names no environment, several, or only hints at one. Check it: approval rules depend on the environment.
    #[serde(default)]
    pub environment_guessed: bool,
    /// What lies in it.
    pub kind: WorkspaceKind,
    /// `tofu` if the directory has `.tofu` files.
    #[serde(default = "terraform_tool")]
    pub tool: Tool,
    /// Files to pass as `-var-file`, in order, relative to the directory.
    #[serde(default)]
    pub var_files: Vec<String>,
    /// A guess from the var file's name, if the code uses `terraform.workspace`.
    pub terraform_workspace: Option<String>,
    /// The `backend` or `cloud` block, if there is one.
    pub backend: Option<DeclaredBackend>,
    /// What to check before the first run.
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
    /// Such as `s3`; `cloud` for a `cloud` block.
    pub kind: String,
    /// The kind and the settings that identify the state, without credentials.
    pub location: String,
    /// Whether the state is stored outside Plumbline and must be adopted.
    pub is_foreign: bool,
}

/// Something that looks like a mistake, or cannot be a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Oddity {
    /// Where.
    pub path: String,
    /// What is odd about it.
    pub reason: String,
}

/// What discovery found: the result of its task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Discovered {
    /// The repository, in its one spelling.
    pub repo_url: String,
    /// The branch or tag that was looked at.
    #[serde(rename = "ref")]
    pub reference: String,
    /// The commit that was looked at.
    pub commit_sha: String,
    /// What could be imported, by path.
    pub candidates: Vec<Candidate>,
    /// What was not understood, by path.
    pub errors: Vec<Oddity>,
    /// Modules, examples, Terragrunt units, unused var files and unreadable files, by path.
    #[serde(default)]
    pub skipped: Vec<SkippedEntry>,
}

/// What an import did: the result of its task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ImportResult {
    /// New workspaces.
    pub created: Vec<ImportedWorkspace>,
    /// What was left out, and why.
    pub skipped: Vec<SkippedEntry>,
}

/// A workspace that an import made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[expect(missing_docs, reason = "the fields are those of a workspace")]
pub struct ImportedWorkspace {
    pub id: WorkspaceId,
    pub path: String,
    pub name: String,
    #[serde(default)]
    pub environment: String,
    /// The environment is discovery's guess.
    #[serde(default)]
    pub environment_guessed: bool,
    #[serde(default)]
    pub var_files: Vec<String>,
    /// The `backend` or `cloud` block, if there is one.
    pub backend: Option<DeclaredBackend>,
    /// What to check before the first run.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// A directory or file that was left out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SkippedEntry {
    /// Its path in the repository.
    pub path: String,
    /// Why.
    pub reason: String,
}
