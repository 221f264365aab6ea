//! Workspaces as plain data.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use super::option_table::OptionValues;
use super::variants::Variant;
use super::{StateWrites, TagFilter, Tool, WorkspaceKind};
use crate::formats::atlantis::ProjectLink;
use crate::formats::ids::{BusinessUnitId, ClusterId, RunId, UserId, WorkspaceId};
use crate::formats::text::words;
use crate::formats::workspaces::backends::Backend;
use crate::targets::state_stores::StateBackend;

words! {
    /// Whether the working directory still exists in the repository.
    PathStatus {
        /// The directory exists.
        Ok => "ok",
        /// The directory was missing at the last check. The workspace is kept.
        Orphaned => "orphaned",
        /// Not checked yet.
        Unknown => "unknown",
    }
}

words! {
    /// Whether the infrastructure matched the state and the code at the last successful drift check or full apply.
    DriftStatus {
        /// No drift was found.
        Clean => "clean",
        /// Drift was found.
        Drifted => "drifted",
        /// Not checked yet.
        Unknown => "unknown",
    }
}

/// Details of a block, which stops runs from changing the workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Blocked {
    /// Time at which the workspace was blocked.
    pub at: DateTime<Utc>,
    /// Human-readable reason for the block.
    pub reason: String,
    /// Run that caused the block.
    pub run_id: Option<RunId>,
}

/// A manual workspace lock. Runs that could change the workspace do not start while it is held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Locked {
    /// Time at which the lock was acquired.
    pub at: DateTime<Utc>,
    /// User who holds the lock.
    pub by: UserId,
    /// Name of the user or API key at the time the lock was acquired.
    pub who: String,
    /// Reason given by the lock holder.
    pub reason: String,
}

impl std::fmt::Display for Locked {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "workspace is locked by {}: {}", self.who, self.reason)
    }
}

/// A workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
// The API's `Workspace` is this record plus facts from other domains.
#[schema(as = WorkspaceRecord)]
pub struct Workspace {
    /// Workspace ID.
    pub id: WorkspaceId,
    /// Business unit that owns the workspace.
    pub business_unit_id: BusinessUnitId,
    /// Display name. It does not have to be unique.
    pub name: String,
    /// Type of code in the directory.
    pub kind: WorkspaceKind,
    /// Environment, such as `dev` or `prod`.
    pub environment: String,
    /// 12-digit AWS account ID, or `global`.
    pub aws_account_id: String,
    /// Region, such as `eu-west-1`, or `global`.
    pub region: String,
    /// Git repository URL. Empty if the workspace runs only uploaded code.
    pub repo_url: String,
    /// Default branch or tag for runs.
    pub repo_ref: String,
    /// Working directory in the repository. `.` is the repository root.
    pub tf_working_dir: String,
    /// Files passed as `-var-file`, in order, relative to the working directory.
    #[serde(default)]
    pub var_files: Vec<String>,
    /// The value of `terraform.workspace`; `null` means `default`.
    pub terraform_workspace: Option<String>,
    /// Tool that runs plans and applies.
    pub tool: Tool,
    /// Tool version or version constraint. If absent, runs use the newest supported version available.
    pub tool_version: Option<String>,
    /// Key-value tags. Keys are lowercase.
    pub tags: BTreeMap<String, String>,
    /// Who can write the workspace's state.
    pub state_writes: StateWrites,
    /// Type of storage for new state versions.
    pub state_backend: StateBackend,
    /// Whether a Git push starts runs.
    pub webhook_enabled: bool,
    /// Registered AWS account whose credentials runs use instead of those of `aws_account_id`.
    pub state_aws_account_id: Option<String>,
    /// Azure subscription ID of the registered subscription whose credentials runs use.
    pub azure_subscription_id: Option<String>,
    /// GCP project ID of the registered project whose credentials runs use.
    pub gcp_project_id: Option<String>,
    /// Registered Kubernetes cluster that runs connect to.
    pub cluster_id: Option<ClusterId>,
    /// Whether the working directory still exists in the repository.
    pub path_status: PathStatus,
    /// Whether the infrastructure matched the state and the code at the last successful drift check or full apply.
    pub drift_status: DriftStatus,
    /// Time at which `drift_status` was determined.
    pub drift_checked_at: Option<DateTime<Utc>>,
    /// Whether `drift_status` may be outdated because a later drift check failed or a partial apply has run since.
    pub is_drift_stale: bool,
    /// The only run currently allowed to change the workspace.
    pub active_run_id: Option<RunId>,
    /// Set while the workspace is blocked, which stops runs from changing it.
    pub blocked: Option<Blocked>,
    /// Set while a user has locked the workspace.
    pub locked: Option<Locked>,
    /// Version, incremented on each update. Used for `ETag` and `If-Match`.
    pub version: i32,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of the last update.
    pub updated_at: DateTime<Utc>,
    // The API's `Workspace` shows some of the following fields beside this record.
    /// The values of the option table.
    #[serde(skip)]
    pub options: OptionValues,
    /// Until an admin sets the upload mode, it depends on whether the workspace has a repository.
    #[serde(skip)]
    pub is_upload_mode_set: bool,
    /// Where its state is stored, and what prepares its directory.
    #[serde(skip)]
    pub backend: Backend,
    /// What selects its state among those of its directory.
    #[serde(skip)]
    pub variant: Option<Variant>,
    /// Whether the environment is a guess that no admin has confirmed.
    #[serde(skip)]
    pub environment_guessed: bool,
    /// Whether only a pull request has the workspace.
    #[serde(skip)]
    pub is_proposed: bool,
    /// Whether the checkout directory of its runs has the repository's name.
    #[serde(skip)]
    pub has_named_checkout: bool,
    /// A state that matched no stack at the import, and may be this stack's.
    #[serde(skip)]
    pub unmatched_state: Option<String>,
    /// The Atlantis project from which it was imported.
    #[serde(skip)]
    pub atlantis_project: Option<ProjectLink>,
}

impl Workspace {
    /// Whether the run that has waited longest may begin.
    pub(crate) fn takes_next_run(&self) -> bool {
        self.active_run_id.is_none() && self.blocked.is_none() && self.locked.is_none()
    }
}

/// Sort order of a list of workspaces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WorkspaceOrder {
    /// By name, ignoring case.
    Name,
    /// Newest first.
    #[default]
    Newest,
}

/// Which workspaces a list shows, and in which order.
#[derive(Clone, Debug, Default)]
pub struct WorkspaceSearch {
    /// Exactly this environment.
    pub environment: Option<String>,
    /// Exactly this region.
    pub region: Option<String>,
    /// Exactly this account.
    pub aws_account_id: Option<String>,
    /// The name contains this, whatever the case.
    pub name_contains: Option<String>,
    /// Has this tag.
    pub tag: Option<TagFilter>,
    /// Exactly this drift status.
    pub drift: Option<DriftStatus>,
    /// Exactly this kind.
    pub kind: Option<WorkspaceKind>,
    /// Only blocked workspaces, or only unblocked ones.
    pub blocked: Option<bool>,
    /// The working directory is this directory or is below it.
    pub folder: Option<String>,
    /// One of these workspaces.
    pub ids: Option<Vec<WorkspaceId>>,
    /// Sort order.
    pub order: WorkspaceOrder,
}
