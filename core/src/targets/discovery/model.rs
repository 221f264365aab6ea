//! Candidates, and the workspaces that an import makes of them.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::NeedInput;
use super::var_files::Deployment;
use crate::formats::actions::Action;
use crate::formats::atlantis::{ProjectLink, Values};
use crate::formats::ids::{ClusterId, WorkspaceId};
use crate::formats::workspaces::backends::{Backend, StateMode, Wrapper};
use crate::targets::workspaces::plan_starts::PlanStart;
use crate::targets::workspaces::variants::Variant;
use crate::targets::workspaces::{Tool, WorkspaceKind};

/// A directory that could become a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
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
    #[serde(default)]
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
    #[serde(flatten)]
    pub settings: ProjectSettings,
    #[serde(flatten)]
    pub readiness: Readiness,
    /// The workspace whose directory may have moved here. The import skips the candidate unless its entry sets `ignore_move`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moved_from: Option<MovedWorkspace>,
    /// The name that discovery shows, by which dependents refer to it even if its entry renames it.
    #[serde(skip)]
    pub(super) listed_name: String,
    #[serde(skip)]
    pub(super) deployment: Deployment,
}

impl Candidate {
    /// The same for two candidates with one backend. `None` if other files complete the block.
    pub(super) fn state_location(&self) -> Option<&str> {
        let declared = self
            .backend
            .as_ref()
            .filter(|backend| backend.location != backend.kind && self.settings.backend_config.is_empty());
        declared
            .map(|backend| backend.location.as_str())
            .or_else(|| self.settings.state_check.as_ref()?.location.as_deref())
    }

    pub(super) fn backend(&self) -> Backend {
        Backend {
            state_mode: self.settings.state_mode.unwrap_or(StateMode::Managed),
            backend_config: self.settings.backend_config.clone(),
            wrapper: self.settings.wrapper,
            ..Backend::default()
        }
    }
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

/// A workspace created by an import.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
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
    #[serde(flatten)]
    pub settings: ProjectSettings,
    #[serde(flatten)]
    pub readiness: Readiness,
    /// Terraform workspace, unless it is `default`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub terraform_workspace: Option<String>,
}

/// A directory or file that was skipped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SkippedEntry {
    /// Path in the repository.
    pub path: String,
    /// Reason it was skipped.
    pub reason: String,
}

/// Settings from an Atlantis project or an import entry.
#[derive(Clone, Debug, Default, Serialize, utoipa::ToSchema)]
pub struct ProjectSettings {
    /// The project's name in `atlantis.yaml`, or `DIR:WORKSPACE` if it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub atlantis_project: Option<String>,
    /// Exact version of the tool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tool_version: Option<String>,
    /// Globs of additional files whose changes start runs, relative to the repository root.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trigger_paths: Vec<String>,
    /// GCP project to link, if it is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gcp_project_id: Option<String>,
    /// Azure subscription to link, if it is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub azure_subscription_id: Option<String>,
    /// `terragrunt` for a Terragrunt unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wrapper: Option<Wrapper>,
    /// Who stores the state: `external` for a Terragrunt unit, and `managed` if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state_mode: Option<StateMode>,
    /// For an external state, the `-backend-config` file that matches the var file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backend_config: Vec<String>,
    /// With `state_check_id`: whether its backend has its state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state_check: Option<CheckedState>,
    /// A state that no stack matches, and that may be this one's. Until an admin has chosen, the stack is not applied
    /// from an empty state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmatched_state: Option<String>,
    /// The further programs that its code starts, as exact versions by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub programs: BTreeMap<String, String>,
    /// What selects its state among those of its directory.
    #[serde(default, skip_serializing_if = "Variant::is_empty")]
    pub variant: Variant,
    /// Names of the upstream workspaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub depends_on: Vec<String>,
    /// Whether the CLI and the console leave the workspace out when they opt the imported workspaces in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub autoplan_disabled: bool,
    #[serde(skip)]
    pub(super) pull_request_plans: Option<PlanStart>,
    #[serde(skip)]
    pub(super) link: Option<ProjectLink>,
    #[serde(skip)]
    pub(super) values: Values,
}

/// An existing workspace whose directory is missing on its branch.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MovedWorkspace {
    /// Name of the workspace.
    pub name: String,
    /// The missing directory or var file.
    pub path: String,
    /// The command that points the workspace to the new directory and keeps its state.
    pub command: String,
}

impl fmt::Display for MovedWorkspace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, path, command } = self;
        write!(
            f,
            "workspace {name} may have moved here from {path}, and a new workspace would create its resources again; to \
             keep its state, run `{command}`; if it is unrelated, import an entry with \"ignore_move\": true"
        )
    }
}

/// What a stack still needs, and what its code proposes.
#[derive(Clone, Debug, Default, Serialize, utoipa::ToSchema)]
pub struct Readiness {
    /// What the stack needs before it can run, and what discovery could not determine.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<Need>,
    /// Settings from the provider configuration that the workspace lacks. The import uses them only with `accept_proposed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposed: Option<ProposedSettings>,
    /// The existing Terraform workspace whose needs these are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workspace_id: Option<WorkspaceId>,
}

/// Something that a stack needs.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Need {
    /// `variable`, `account`, `program`, `build`, `state` or `dependency`. Later releases can add kinds.
    pub kind: String,
    /// What is needed, or what could not be determined.
    pub summary: String,
    /// The command that supplies it once the workspace exists. Words in capitals are placeholders.
    pub command: Option<String>,
    /// The same as data.
    #[serde(default, deserialize_with = "Action::if_known", skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
    /// Whether discovery could not determine if anything is needed.
    pub is_undetermined: bool,
    /// What to ask the user for. Absent if only the command supplies the need.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub input: Option<NeedInput>,
}

/// Settings from a stack's provider configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ProposedSettings {
    /// From `allowed_account_ids`, `assume_role`, or the registered account with the provider's `profile`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aws_account_id: Option<String>,
    /// From `region`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// From the Google provider's `project`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gcp_project_id: Option<String>,
    /// From the Azure provider's `subscription_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub azure_subscription_id: Option<String>,
}

/// Whether a candidate has a state in its backend.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StatePresence {
    Confirmed,
    Absent,
    Unchecked,
}

/// The result of a state check for one candidate.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CheckedState {
    pub status: StatePresence,
    /// The object that holds, or would hold, the state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Why it is unchecked, or what a confirmation assumes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether the state is `absent` because it has no resources, as after a destroy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_destroyed: bool,
}
