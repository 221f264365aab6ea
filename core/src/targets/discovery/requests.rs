//! The request bodies of discovery and import.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Candidate, DeclaredBackend, MovedWorkspace};
use crate::formats::ids::{ClusterId, WorkspaceId};
use crate::formats::workspaces::backends::{StateMode, Wrapper};
use crate::platform::secrets::SecretText;
use crate::targets::workspaces::assignments::PathAssignment;
use crate::targets::workspaces::variants::Variant;
use crate::targets::workspaces::{Tool, WorkspaceKind};

/// Request to scan a repository for workspaces.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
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
    /// Previews the import of these entries. Default: all candidates.
    #[serde(default)]
    pub entries: Option<Vec<ImportEntry>>,
    /// Ignores `atlantis.yaml`, such as when it is malformed.
    #[serde(default)]
    pub ignore_atlantis: bool,
    /// Settings by path for the new workspaces. They override entries and proposals, and later ones win.
    #[serde(default)]
    pub assignments: Vec<PathAssignment>,
    /// Uses the accounts and regions that discovery proposes from the provider configuration.
    #[serde(default)]
    pub accept_proposed: bool,
    /// The values of each environment variable that selects a state, instead of those that the repository suggests. Each value
    /// gets its own workspaces. `TF_WORKSPACE` lists Terraform workspaces.
    #[serde(default)]
    pub each: BTreeMap<String, BTreeSet<String>>,
    /// A finished state check of the same commit. Candidates get the states that it found, and an import without entries skips
    /// those whose state is absent.
    #[serde(default)]
    pub state_check_id: Option<uuid::Uuid>,
}

/// Request to import workspaces from a repository.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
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
    /// Ignores `atlantis.yaml`, such as when it is malformed.
    #[serde(default)]
    pub ignore_atlantis: bool,
    /// Leaves each root module's state in its own backend, if that can be kept and its entry sets no `state_mode`.
    #[serde(default)]
    pub keep_backend: bool,
    /// With `state_check_id`, also imports the candidates whose state is absent.
    #[serde(default)]
    pub include_new: bool,
    /// Settings by path for the new workspaces. They override entries and proposals, and later ones win.
    #[serde(default)]
    pub assignments: Vec<PathAssignment>,
    /// Uses the accounts and regions that discovery proposes from the provider configuration.
    #[serde(default)]
    pub accept_proposed: bool,
    /// The values of each environment variable that selects a state, instead of those that the repository suggests. Each value
    /// gets its own workspaces. `TF_WORKSPACE` lists Terraform workspaces.
    #[serde(default)]
    pub each: BTreeMap<String, BTreeSet<String>>,
    /// A finished state check of the same commit. Candidates get the states that it found, and an import without entries skips
    /// those whose state is absent.
    #[serde(default)]
    pub state_check_id: Option<uuid::Uuid>,
}

/// One directory to import. Absent fields get the values that discovery suggests. Every candidate is a valid entry.
#[derive(Clone, Debug, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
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
    /// Stores the environment as a guess, if it is still the suggested one.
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
    /// Selects one of the directory's projects in `atlantis.yaml`, as discovery shows it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub atlantis_project: Option<String>,
    /// Selects one of the directory's states.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<Variant>,
    /// Exact version of the tool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tool_version: Option<String>,
    /// Globs of additional files whose changes start runs, relative to the repository root.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trigger_paths: Option<Vec<String>>,
    /// Ignored: a directory with a `terragrunt.hcl` is imported as a Terragrunt unit.
    #[serde(default, skip_serializing)]
    pub wrapper: Option<Wrapper>,
    /// Who stores the state of a Terraform workspace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state_mode: Option<StateMode>,
    /// Names of upstream workspaces, in this import or in the business unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub depends_on: Option<Vec<String>>,
    /// Whether the CLI and the console leave the workspace out when they opt the imported workspaces in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub autoplan_disabled: Option<bool>,
    /// A state that no stack matches, and that may be this one's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 1000)]
    pub unmatched_state: Option<String>,
    /// Further programs of its runs, as exact versions by name. Default: those that its code starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub programs: Option<std::collections::BTreeMap<String, String>>,
    /// GCP project to link, if it is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gcp_project_id: Option<String>,
    /// Azure subscription to link, if it is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub azure_subscription_id: Option<String>,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub needs: Vec<super::Need>,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub state_check: Option<super::CheckedState>,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub backend_config: Vec<String>,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub workspace_id: Option<WorkspaceId>,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub proposed: Option<super::ProposedSettings>,
    /// Creates the workspace even if an existing workspace may have moved to its directory.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ignore_move: bool,
    /// Ignored.
    #[serde(default, skip_serializing)]
    pub moved_from: Option<MovedWorkspace>,
}

impl From<&Candidate> for ImportEntry {
    /// Without the candidate's `settings`.
    fn from(candidate: &Candidate) -> Self {
        Self {
            path: candidate.path.clone(),
            name: Some(candidate.name.clone()),
            aws_account_id: Some(candidate.aws_account_id.clone()),
            region: Some(candidate.region.clone()),
            environment: Some(candidate.environment.clone()),
            kind: Some(candidate.kind),
            var_files: Some(candidate.var_files.clone()),
            terraform_workspace: candidate.terraform_workspace.clone(),
            tool: Some(candidate.tool),
            cluster_id: candidate.cluster_id,
            environment_guessed: candidate.environment_guessed,
            already_imported: candidate.already_imported,
            ..Self::default()
        }
    }
}
