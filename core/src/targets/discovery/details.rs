//! The results of discovery and import, with the settings that [`Candidate`] and [`ImportedWorkspace`] lack.

use std::fmt;

use serde::Serialize;

use super::var_files::Deployment;
use super::{Candidate, CheckGroup, CheckedState, ImportedWorkspace, Oddity, Readiness, SkippedEntry};
use crate::formats::atlantis::{ProjectLink, Values};
use crate::formats::ids::WorkspaceId;
use crate::formats::workspaces::backends::{Backend, StateMode, Wrapper};
use crate::targets::workspaces::plan_starts::PlanStart;
use crate::targets::workspaces::selections::Selection;
use crate::targets::workspaces::variants::Variant;

/// Workspaces that an [`ImportGain`] names.
const EXAMPLES_MAX: usize = 5;

/// Result of a discovery task.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct DiscoveryOutcome {
    /// Normalized repository URL.
    pub repo_url: String,
    /// Branch or tag that was scanned.
    #[serde(rename = "ref")]
    pub reference: String,
    /// Commit that was scanned.
    pub commit_sha: String,
    /// Directories that can be imported, sorted by path.
    pub candidates: Vec<CandidateDetail>,
    /// Paths that could not be interpreted, sorted by path.
    pub errors: Vec<Oddity>,
    /// Modules, examples, unused var files and unreadable files, by path.
    pub skipped: Vec<SkippedEntry>,
    /// Whether the code declares a backend or a Terragrunt stack that `POST /state-checks` can check.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub can_check_states: bool,
    /// What a check does; without it, there is nothing to check. Its format can change in any release.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub(crate) state_probes: Vec<CheckGroup>,
    /// With `state_check_id`: the possible states in the same buckets that no candidate has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_states: Vec<String>,
    /// The Atlantis configuration that was used, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub atlantis: Option<AtlantisFile>,
}

/// Result of an import task, with the number of failures.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ImportOutcome {
    /// Workspaces that were created.
    pub created: Vec<ImportedWorkspaceDetail>,
    /// Terragrunt units that were imported earlier, and whose dependencies have changed in the code.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub updated: Vec<UpdatedDependencies>,
    /// The grants and rules that cover new workspaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gained: Vec<ImportGain>,
    /// Entries that were skipped, with the reasons.
    pub skipped: Vec<SkippedEntry>,
    /// Number of skipped entries that should have become a workspace: their directory has no code, or a setting is invalid.
    pub failed: usize,
    /// Whether the repository is connected. Pushes and pull requests start no runs in a new workspace until it is opted in.
    pub is_connected: bool,
    /// The Atlantis configuration that was used, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub atlantis: Option<AtlantisFile>,
}

/// The dependencies that an import set for an existing workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct UpdatedDependencies {
    /// ID of the workspace.
    pub id: WorkspaceId,
    /// Name of the workspace.
    pub name: String,
    /// Names of all its upstream workspaces.
    pub depends_on: Vec<String>,
    /// Dependencies that could not be stored, with the reasons.
    pub warnings: Vec<String>,
}

/// A directory that could become a workspace, with all of its settings.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct CandidateDetail {
    #[serde(flatten)]
    pub candidate: Candidate,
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

impl CandidateDetail {
    /// The same for two candidates with one backend. `None` if other files complete the block.
    pub(super) fn state_location(&self) -> Option<&str> {
        let declared =
            self.candidate.backend.as_ref().filter(|backend| {
                backend.location != backend.kind && self.settings.backend_config.is_empty()
            });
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

    pub(super) fn new((candidate, deployment): (Candidate, Deployment)) -> Self {
        let settings = ProjectSettings { variant: deployment.variant.clone(), ..ProjectSettings::default() };
        Self { settings, deployment, ..candidate.into() }
    }
}

impl From<Candidate> for CandidateDetail {
    fn from(candidate: Candidate) -> Self {
        Self {
            candidate,
            settings: ProjectSettings::default(),
            readiness: Readiness::default(),
            moved_from: None,
            listed_name: String::new(),
            deployment: Deployment::default(),
        }
    }
}

/// A grant or rule that covers workspaces of an import.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ImportGain {
    #[serde(flatten)]
    pub selection: Selection,
    /// Number of new workspaces that it covers.
    pub workspace_count: usize,
    /// Names of the first five.
    pub examples: Vec<String>,
}

impl ImportGain {
    /// Counts a workspace for each grant and rule that it gained.
    pub(super) fn add(all: &mut Vec<Self>, workspace: &str, gained: &[Selection]) {
        for selection in gained {
            let at = all.iter().position(|known| known.selection.id == selection.id).unwrap_or_else(|| {
                all.push(Self { selection: selection.clone(), workspace_count: 0, examples: Vec::new() });
                all.len() - 1
            });
            let Self { workspace_count, examples, .. } = &mut all[at];
            *workspace_count += 1;
            examples.extend((examples.len() < EXAMPLES_MAX).then(|| workspace.to_owned()));
        }
    }
}

/// A workspace created by an import, with all of its settings.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ImportedWorkspaceDetail {
    #[serde(flatten)]
    pub workspace: ImportedWorkspace,
    #[serde(flatten)]
    pub settings: ProjectSettings,
    #[serde(flatten)]
    pub readiness: Readiness,
    /// Terraform workspace, unless it is `default`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub terraform_workspace: Option<String>,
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
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub programs: std::collections::BTreeMap<String, String>,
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

/// An Atlantis configuration file.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct AtlantisFile {
    /// Path in the repository.
    pub path: String,
    /// What is not translated outside the projects. Each candidate lists the rest in its `warnings`.
    pub warnings: Vec<String>,
}

/// An existing workspace whose directory is missing on its branch.
#[derive(Clone, Debug, Serialize, serde::Deserialize, utoipa::ToSchema)]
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
