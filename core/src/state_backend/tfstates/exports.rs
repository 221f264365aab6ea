//! The current state of a workspace, and what Terraform needs to continue with it elsewhere.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{StateVersionId, WorkspaceId};

/// A Terraform workspace and its current state.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CurrentState {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub name: String,
    /// The workspace's environment.
    pub environment: String,
    /// Repository URL. Empty if the code is uploaded.
    pub repo_url: String,
    /// Branch, tag or commit.
    pub repo_ref: String,
    /// Working directory.
    pub directory: String,
    /// `terraform`, `tofu` or `terragrunt`.
    pub program: String,
    /// Var files, relative to the working directory.
    pub var_files: Vec<String>,
    /// Terraform workspace name, unless it is `default`.
    pub terraform_workspace: Option<String>,
    /// Set if the state is in the code's own backend: its location, if a run has reported it.
    pub kept_backend: Option<String>,
    /// The current version. Null if Plumbline stores no state for the workspace, or only a copy.
    pub version: Option<CurrentVersion>,
    /// Why that version may lack resources.
    pub doubts: Vec<String>,
}

/// Identifies the content of a state version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CurrentVersion {
    /// State version ID.
    pub id: StateVersionId,
    /// Serial.
    pub serial: i64,
    /// Checksum of the file.
    pub sha256: Sha256Digest,
}

/// What the database knows against a state.
#[cfg(feature = "store")]
pub(super) struct Doubts {
    pub(super) blocked_reason: Option<String>,
    pub(super) has_quarantined: bool,
    pub(super) is_being_written: bool,
}

#[cfg(feature = "store")]
impl Doubts {
    pub(super) fn describe(self) -> Vec<String> {
        let blocked = self.blocked_reason.map(|reason| format!("the workspace is blocked: {reason}"));
        let quarantined =
            self.has_quarantined.then(|| "a quarantined state may be newer; promote or discard it".into());
        let written = self.is_being_written.then(|| "an apply is in progress, or the state is locked".into());
        [blocked, quarantined, written].into_iter().flatten().collect()
    }
}
