//! The results of the discovery and import tasks.

use serde::Serialize;

use super::{Candidate, CheckGroup, ImportedWorkspace, Oddity, SkippedEntry};
use crate::formats::ids::WorkspaceId;
use crate::targets::workspaces::selections::Selection;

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
    pub candidates: Vec<Candidate>,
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
    pub created: Vec<ImportedWorkspace>,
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

/// An Atlantis configuration file.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct AtlantisFile {
    /// Path in the repository.
    pub path: String,
    /// What is not translated outside the projects. Each candidate lists the rest in its `warnings`.
    pub warnings: Vec<String>,
}
