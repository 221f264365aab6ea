//! The stacks that a change adds, moves and removes.

use serde::{Deserialize, Serialize};

use crate::formats::atlantis::ProjectLink;
use crate::formats::configurations::StateIdentity;
use crate::formats::ids::{BusinessUnitId, RepositoryId, WorkspaceId};
use crate::formats::workspaces::backends::Backend;
use crate::targets::workspaces::variants::Variant;
use crate::targets::workspaces::{Tool, WorkspaceKind, present};

/// The repository whose workspaces are compared with the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estate {
    pub unit: BusinessUnitId,
    pub repository: RepositoryId,
}

/// The difference between discovery before and after a change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StackChanges {
    /// Sorted by directory.
    pub added: Vec<NewStack>,
    pub moved: Vec<Move>,
    pub removed: Vec<WorkspaceId>,
    /// Existing workspaces whose stack only the later tree has.
    pub restored: Vec<WorkspaceId>,
    /// Units that still depend on a directory that is gone.
    pub dangling: Vec<WorkspaceId>,
    /// A path and the reason for the user, which quotes no code.
    pub problems: Vec<(String, String)>,
    #[serde(default)]
    pub warnings: Vec<ImportWarning>,
}

/// What an import would warn about in an Atlantis project, or in the rest of `atlantis.yaml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportWarning {
    /// The name of the project, or of the file.
    pub subject: String,
    /// The project's directory, or the file.
    pub path: String,
    /// Empty for a new project, and for the file.
    pub workspaces: Vec<WorkspaceId>,
    pub text: String,
}

/// The settings that an import would give a new stack, without any account or cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewStack {
    pub name: String,
    pub directory: String,
    pub kind: WorkspaceKind,
    pub environment: String,
    pub is_environment_guessed: bool,
    pub region: String,
    pub tool: Tool,
    pub tool_version: Option<String>,
    pub var_files: Vec<String>,
    pub terraform_workspace: Option<String>,
    pub variant: Variant,
    /// As in an import with `keep_backend`.
    pub backend: Backend,
    /// As in an import without `keep_backend`.
    pub declares_state: bool,
    /// The value of `imported_location`.
    pub location: Option<String>,
    /// `None` unless the code names one remote state.
    pub state: Option<StateIdentity>,
    pub trigger_paths: Vec<String>,
    #[serde(default)]
    pub atlantis_project: Option<ProjectLink>,
    /// Whether it is the only stack of its directory, and no Atlantis project.
    pub is_plain: bool,
    pub upstream: Vec<WorkspaceId>,
    /// Positions in [`StackChanges::added`]. No dependency forms a cycle.
    pub new_upstream: Vec<usize>,
    /// The existing workspaces that now depend on it.
    pub dependents: Vec<WorkspaceId>,
}

/// A workspace whose code has moved, or whose settings have changed in the code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    pub workspace: WorkspaceId,
    /// Its present directory.
    pub from: String,
    pub to: Relocation,
}

/// The settings that change. Except for the dependencies, the JSON keys are columns of `workspaces`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Relocation {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tf_working_dir: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub var_files: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backend_config: Option<Vec<String>>,
    /// An empty variant is null.
    #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub variant: Option<Option<Variant>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tool: Option<Tool>,
    #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub tool_version: Option<Option<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trigger_paths: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub atlantis_project: Option<ProjectLink>,
    /// Edits of `depends_on`, which users and other pull requests can change before the merge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub added_upstream: Option<Vec<WorkspaceId>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub removed_upstream: Option<Vec<WorkspaceId>>,
}
