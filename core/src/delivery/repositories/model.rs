//! Repositories, their webhook deliveries and the Git settings of workspaces, as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::forges::ForgeKind;
use crate::formats::ids::{
    BusinessUnitId, DeliveryId, GitCredentialId, PullRequestId, RepositoryId, RunId, WorkspaceId,
};
use crate::formats::text::words;

words! {
    /// When a change from Git is applied.
    ApplyMode {
        /// After it reaches the workspace's branch.
        AfterMerge => "after_merge",
        /// Also from an open pull request, with the `plumb apply` comment.
        BeforeMerge => "before_merge",
        /// Never: pushes and pull requests only start plans.
        PlanOnly => "plan_only",
    }
}

words! {
    /// The result of a webhook delivery.
    DeliveryVerdict {
        /// The event needs no sync.
        Ignored => "ignored",
        /// A sync is queued.
        Queued => "queued",
        /// The sync started at least one run.
        Started => "started",
        /// The sync started no run.
        NoRun => "no_run",
        /// The sync failed. It is retried.
        Failed => "failed",
    }
}

/// A Git repository that workspaces of a business unit use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = RepositoryRecord)]
pub struct Repository {
    /// Repository ID.
    pub id: RepositoryId,
    /// Business unit that owns the repository's workspaces.
    pub business_unit_id: BusinessUnitId,
    /// Host and path, the same for the SSH and HTTPS URL.
    pub key: String,
    /// The URL that is polled.
    pub url: String,
    /// The product whose API is used for pull requests.
    pub forge: ForgeKind,
    /// Git credential for the forge's API. If absent, the HTTPS credential that covers the repository is used.
    pub api_credential_id: Option<GitCredentialId>,
    /// Whether an operator can start plans for a pull request from a fork.
    pub allow_forks: bool,
    /// Logins of bots whose pull requests are planned automatically.
    pub trusted_bots: Vec<String>,
    /// Whether comments include redacted attribute diffs. Has no effect while the repository is public. The first sync of a
    /// newly connected private repository turns it on.
    pub show_diffs: bool,
    /// Start time of the last successful sync.
    pub synced_at: Option<DateTime<Utc>>,
    /// Why the last sync failed or was incomplete.
    pub last_error: Option<String>,
    /// Version, incremented on each update. Used for `ETag` and `If-Match`.
    pub version: i32,
    /// Creation time.
    pub created_at: DateTime<Utc>,
}

/// Request to connect a repository.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConnectRepository {
    /// Git repository URL.
    pub url: String,
    /// The product that hosts the repository. Required unless the host is a well-known public one, or the repository is
    /// already connected.
    #[serde(default)]
    pub forge: Option<ForgeKind>,
    /// Git credential for the forge's API. Executors receive clone credentials, so a separate one is safer.
    #[serde(default)]
    pub api_credential_id: Option<GitCredentialId>,
    /// Do not register a webhook; rely on polling.
    #[serde(default)]
    pub poll_only: bool,
    /// Opt in only these workspaces. If absent, all workspaces of the repository are opted in.
    #[serde(default)]
    pub workspace_ids: Option<Vec<WorkspaceId>>,
}

/// A webhook delivery with a valid signature. Its body is not stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Delivery {
    /// Delivery ID.
    pub id: DeliveryId,
    /// The repository, if the business unit uses it.
    pub repository_id: Option<RepositoryId>,
    /// The product that sent it.
    pub forge: ForgeKind,
    /// The forge's ID of the delivery.
    pub delivery_key: String,
    /// The forge's name of the event.
    pub event: String,
    /// The branch that was pushed to.
    pub branch: Option<String>,
    /// The commit that was pushed.
    pub commit_sha: Option<String>,
    /// The pull request that the event is about.
    pub pull_request_number: Option<i64>,
    /// The result.
    pub verdict: DeliveryVerdict,
    /// Why the delivery did or did not start a run.
    pub reason: String,
    /// When it was received.
    pub created_at: DateTime<Utc>,
}

/// How Git starts the runs of a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct WorkspaceGit {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// The workspace's repository. Absent for up to a minute after the workspace is created.
    pub repository_id: Option<RepositoryId>,
    /// Whether pushes and pull requests start runs.
    pub webhook_enabled: bool,
    /// When a change is applied.
    pub apply_mode: ApplyMode,
    /// Globs of additional files, relative to the repository root, whose changes start runs.
    pub trigger_paths: Vec<String>,
    /// Workspaces that must apply their latest change first.
    pub depends_on: Vec<WorkspaceId>,
    /// The run for the latest change on the workspace's branch.
    pub push_run_id: Option<RunId>,
    /// The open pull request that was applied here. Other applies wait until it is merged, closed or unlocked.
    pub held_by_pull_request_id: Option<PullRequestId>,
    /// Risks of the current settings.
    pub warnings: Vec<String>,
}

/// Request to update the Git settings of a workspace. Omitted fields are unchanged. Operators can change only
/// `webhook_enabled`.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct WorkspaceGitChange {
    /// Whether pushes and pull requests start runs.
    pub webhook_enabled: Option<bool>,
    /// When a change is applied.
    pub apply_mode: Option<ApplyMode>,
    /// Replaces the globs of additional files whose changes start runs.
    pub trigger_paths: Option<Vec<String>>,
    /// Replaces the workspaces that must apply first; at most 50. Cycles are refused.
    pub depends_on: Option<Vec<WorkspaceId>>,
}
