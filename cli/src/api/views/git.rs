//! Repositories, pull requests, linked forge accounts and the changelog.

use chrono::{DateTime, Utc};
use serde::Deserialize;

/// A Git repository that workspaces use.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Repository {
    pub id: String,
    pub key: String,
    #[serde(default)]
    pub url: String,
    pub forge: String,
    pub api_credential_id: Option<String>,
    #[serde(default)]
    pub allow_forks: bool,
    #[serde(default)]
    pub trusted_bots: Vec<String>,
    #[serde(default)]
    pub show_diffs: bool,
    pub count_reviews: Option<bool>,
    pub auto_merge: Option<bool>,
    pub atlantis_commands: Option<bool>,
    pub required_checks_only: Option<bool>,
    #[serde(default)]
    pub non_approving_bots: Vec<String>,
    pub default_apply_mode: Option<String>,
    pub webhook_warning: Option<String>,
    pub synced_at: Option<DateTime<Utc>>,
    pub last_error: Option<String>,
    #[serde(default)]
    pub version: i64,
}

/// The response to connecting a repository.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct ConnectedRepository {
    pub repository: Repository,
    pub webhook_url: Option<String>,
    pub workspace_ids: Vec<String>,
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// The result of a repository's sync task.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct SyncResult {
    pub runs_started: usize,
    pub error: Option<String>,
    pub webhook_error: Option<String>,
}

/// A webhook delivery.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Delivery {
    pub event: String,
    pub branch: Option<String>,
    pub pull_request_number: Option<i64>,
    pub verdict: String,
    #[serde(default)]
    pub reason: String,
    pub created_at: Option<DateTime<Utc>>,
}

/// How Git starts the runs of a workspace.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct WorkspaceGit {
    pub repository_id: Option<String>,
    pub webhook_enabled: bool,
    pub apply_mode: String,
    #[serde(default)]
    pub trigger_paths: Vec<String>,
    #[serde(default)]
    pub depends_on: Vec<String>,
    pub push_run_id: Option<String>,
    pub held_by_pull_request_id: Option<String>,
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// A pull request or merge request.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct PullRequest {
    pub id: String,
    pub number: i64,
    pub status: String,
    pub title: String,
    pub url: String,
    pub author: String,
    pub is_draft: bool,
    pub is_fork: bool,
    pub head_branch: String,
    pub head_sha: String,
    pub base_branch: String,
    pub merge_commit_sha: Option<String>,
    pub notice: Option<String>,
    pub report_error: Option<String>,
    pub workspaces: Vec<PullRequestWorkspace>,
}

/// A workspace that a pull request affects.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct PullRequestWorkspace {
    pub workspace_id: String,
    pub name: String,
    pub environment: String,
    pub plan_run_id: Option<String>,
    pub apply_run_id: Option<String>,
    pub is_removed: bool,
    pub is_outdated: bool,
    pub is_provisional: bool,
    pub is_held: bool,
}

/// A link between a user and an account on a forge.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct ForgeIdentity {
    pub id: String,
    pub user_id: String,
    pub host: String,
    pub login: String,
    pub is_confirmed: bool,
}

/// A new link and the one-time code that confirms it.
#[derive(Clone, Deserialize)]
pub(crate) struct ForgeLinkCode {
    pub identity: ForgeIdentity,
    pub code: String,
}

/// A merged pull request or a manual entry in the changelog.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct ChangelogEntry {
    pub id: String,
    #[serde(default)]
    pub source: String,
    pub title: String,
    pub author: Option<String>,
    pub date: Option<DateTime<Utc>>,
}
