//! What people are shown, read from the API's documents. Lenient: only ids and what decides must be there.

mod administration;
mod git;
mod policies;
mod states;
mod variables;

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use plumbline_core::formats::actions::Action;
use plumbline_core::formats::states::locations::BackendLocation;
use plumbline_core::platform::audit::AcknowledgedRestore;
use plumbline_core::state_backend::tfstates::ExternalStateView;
use serde::Deserialize;
use serde_json::Value;

pub use administration::Invite;
pub(crate) use administration::{
    ApiKey, AuthConfig, BusinessUnit, CiTrustRule, ConfigChange, GitCredential, GitCredentialTest,
    GitCredentialUsage, InstallationStatus, IssuerKey, JwtSecret, Me, MintedApiKey, RestoreProgress,
    RotatedIssuerKey, Session, Tunable, User,
};
pub(crate) use git::{
    ChangelogEntry, ConnectedRepository, Delivery, ForgeIdentity, ForgeLinkCode, PullRequest, Repository,
    SyncResult, WorkspaceGit,
};
pub(crate) use plumbline_core::delivery::runs::{CarryOver, Waiting};
pub(crate) use plumbline_core::formats::plans::AttributeChange;
pub(crate) use policies::{Policy, PolicyTest, PolicyVerification};
pub use states::StateOutput;
pub(crate) use states::{
    LockWaiter, QuarantinedState, Resource, StateConsumers, StateDiff, StateLock, StateOutputs, StateVersion,
};
pub(crate) use variables::{Attachment, Effective, EffectiveVariable, Variable, VariableSet};

/// A Terraform directory in one place.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Workspace {
    pub id: String,
    pub name: String,
    #[serde(default)]
    pub kind: String,
    #[serde(default)]
    pub environment: String,
    #[serde(default)]
    pub aws_account_id: String,
    #[serde(default)]
    pub region: String,
    #[serde(default)]
    pub repo_url: String,
    #[serde(default)]
    pub repo_ref: String,
    #[serde(default)]
    pub tf_working_dir: String,
    #[serde(default)]
    pub var_files: Vec<String>,
    pub cluster_id: Option<String>,
    pub terraform_workspace: Option<String>,
    pub tool: Option<String>,
    pub tool_version: Option<String>,
    #[serde(default)]
    pub tags: BTreeMap<String, String>,
    pub state_writes: Option<String>,
    pub state_backend: Option<String>,
    #[serde(default)]
    pub environment_guessed: bool,
    #[serde(default)]
    pub variant: Value,
    #[serde(default)]
    pub backend_config: Vec<String>,
    pub description: Option<String>,
    pub executor_profile: Option<String>,
    pub pool: Option<String>,
    pub uploads: Option<String>,
    #[serde(default)]
    pub aws_profiles: BTreeMap<String, String>,
    pub wrapper: Option<String>,
    pub terragrunt_version: Option<String>,
    pub build_command: Option<String>,
    pub state_mode: Option<String>,
    pub external_state: Option<ExternalStateView>,
    pub status: Option<WorkspaceStatus>,
    pub blocked: Option<Blocked>,
    pub locked: Option<Locked>,
    pub updated_at: Option<DateTime<Utc>>,
}

impl Workspace {
    /// Whether its state stays in its own backend.
    pub(crate) fn is_external(&self) -> bool {
        self.state_mode.as_deref() == Some("external")
    }

    /// `None` until a run of the tracked branch has reported it.
    pub(crate) fn reported_backend(&self) -> Option<&BackendLocation> {
        self.external_state.as_ref()?.backend.as_ref()
    }

    /// The status, then the other conditions that apply.
    pub(crate) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        self.status.iter().flat_map(|status| std::iter::once(&status.first).chain(&status.others))
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct WorkspaceStatus {
    #[serde(flatten)]
    first: Condition,
    others: Vec<Condition>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Condition {
    pub code: String,
    pub reason: String,
    pub run_id: Option<String>,
    #[serde(default, deserialize_with = "Action::if_known")]
    pub action: Option<Action>,
}

/// Why a workspace takes no changes.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Blocked {
    pub at: Option<DateTime<Utc>>,
    #[serde(default)]
    pub reason: String,
    pub run_id: Option<String>,
}

/// Who keeps changes away.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Locked {
    pub at: Option<DateTime<Utc>>,
    #[serde(default)]
    pub who: String,
    #[serde(default)]
    pub reason: String,
}

/// A pass of a command over a workspace.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Run {
    pub id: String,
    pub workspace_id: String,
    pub workspace_kind: Option<String>,
    pub command: String,
    pub status: String,
    pub status_reason: Option<String>,
    pub error: Option<String>,
    pub branch: Option<String>,
    pub message: Option<String>,
    pub commit_sha: Option<String>,
    pub pull_request_id: Option<String>,
    pub base_sha: Option<String>,
    pub carry_over: Option<CarryOver>,
    pub tool: Option<String>,
    pub tool_version: Option<String>,
    #[serde(default)]
    pub credentials: Vec<RunCredential>,
    pub waiting: Option<Waiting>,
    pub plan_summary: Option<PlanSummary>,
    pub has_changes: Option<bool>,
    #[serde(default)]
    pub apply_differences: Vec<String>,
    pub approval_digest: Option<String>,
    pub approval_comment: Option<String>,
    pub plan_expires_at: Option<DateTime<Utc>>,
    #[serde(default)]
    pub cancel_requested: bool,
    pub created_at: Option<DateTime<Utc>>,
    pub started_at: Option<DateTime<Utc>>,
    pub completed_at: Option<DateTime<Utc>>,
}

impl Run {
    /// Whether it stays as it is until a person does something.
    pub(crate) fn is_settled(&self) -> bool {
        match self.status.as_str() {
            "applied" | "failed" | "cancelled" | "awaiting_approval" => true,
            "planned" => {
                matches!(self.command.as_str(), "plan" | "drift")
                    || self.completed_at.is_some()
                    || self.is_saved_plan()
            }
            _ => false,
        }
    }

    /// Whether it is approved, and its apply waits for a time window, the end of a freeze or an executor.
    pub(crate) fn waits_to_apply(&self) -> bool {
        self.status == "applying" && self.waiting.is_some()
    }

    /// The status for display.
    pub(crate) fn status_label(&self) -> &str {
        if self.waits_to_apply() { "waiting to apply" } else { &self.status }
    }

    /// Whether it is the plan of a `terraform plan -out` that can still be approved.
    pub(crate) fn is_saved_plan(&self) -> bool {
        self.status == "planned" && self.completed_at.is_none() && self.plan_expires_at.is_some()
    }

    /// Whether it is a drift check that found nothing, or only tolerated differences.
    pub(crate) fn is_clean_drift_check(&self) -> bool {
        self.command == "drift" && self.has_changes == Some(false)
    }

    /// The label of a change that was made outside of the workspace's runs.
    pub(crate) fn outside_change(&self) -> &'static str {
        if self.is_helm() { "changed outside of Helm" } else { "changed outside of Terraform" }
    }

    /// Whether it belongs to a Helm workspace.
    pub(crate) fn is_helm(&self) -> bool {
        self.workspace_kind.as_deref() == Some("helm")
    }

    /// Whether it is the finished plan of a pull request, which can be approved before the merge.
    pub(crate) fn is_pull_request_plan(&self) -> bool {
        self.command == "plan" && self.status == "planned" && self.pull_request_id.is_some()
    }
}

/// Which cloud credentials a phase of a run got, or why not.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RunCredential {
    #[serde(default)]
    pub phase: String,
    #[serde(default)]
    pub cloud: String,
    #[serde(default)]
    pub account: String,
    pub role_arn: Option<String>,
    pub missing: Option<String>,
}

/// What a promotion led to.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Promotion {
    pub promoted_from: String,
    pub promoted_to: String,
    pub workspace_id: String,
    pub created: bool,
    pub run_id: String,
    pub commit_sha: Option<String>,
    #[serde(default)]
    pub shared_with_source: Vec<String>,
    #[serde(default)]
    pub variables_not_copied: Vec<String>,
    #[serde(default)]
    pub variable_sets_not_attached: Vec<String>,
}

/// What a plan would do, in numbers.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct PlanSummary {
    pub add: i64,
    pub change: i64,
    pub destroy: i64,
    pub replace: i64,
    pub import: i64,
    #[serde(rename = "move")]
    pub moved: i64,
    pub forget: i64,
    pub read: i64,
    pub outputs: i64,
    pub drift: i64,
    pub deferred: i64,
    pub errored: bool,
}

/// How dangerous a plan is.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Plan {
    #[serde(default)]
    pub changes: Vec<RiskCount>,
    #[serde(default)]
    pub hidden_by_name: bool,
}

/// How many changes are of one class.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RiskCount {
    pub risk: String,
    pub changes: i64,
}

/// What happens to one resource.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PlanChange {
    pub address: String,
    pub action: String,
    #[serde(default)]
    pub kind: String,
    #[serde(default)]
    pub risk: Vec<String>,
    pub previous_address: Option<String>,
    pub import_id: Option<String>,
    pub deposed: Option<String>,
    pub reason: Option<String>,
    #[serde(default)]
    pub attributes: Vec<AttributeChange>,
    #[serde(default)]
    pub attributes_left_out: i64,
}

/// One step of a run.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Step {
    pub position: i64,
    #[serde(default)]
    pub phase: String,
    pub name: String,
    #[serde(default)]
    pub attempt: i64,
    pub status: String,
    #[serde(default)]
    pub log_bytes: i64,
    #[serde(default)]
    pub log_truncated: bool,
    pub duration_seconds: Option<f64>,
}

/// A piece of a step's log.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct LogChunk {
    pub next_offset: i64,
    #[serde(default)]
    pub text: String,
    #[serde(default)]
    pub complete: bool,
}

/// Something that a run left behind.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Artifact {
    pub kind: String,
    #[serde(default)]
    pub size_bytes: i64,
    #[serde(default)]
    pub sha256: String,
    pub created_at: Option<DateTime<Utc>>,
}

/// What an apply made and the state does not have.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Unrecorded {
    pub items: Vec<UnrecordedResource>,
    #[serde(default)]
    pub truncated: bool,
    pub is_state_readable: bool,
}

/// One of them.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct UnrecordedResource {
    pub address: String,
    pub resource_id: Option<String>,
    pub import_command: Option<String>,
}

/// A row of the queue.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Task {
    pub id: String,
    pub kind: String,
    #[serde(default)]
    pub subject_id: String,
    pub status: String,
    pub lease_phase: Option<String>,
    #[serde(default)]
    pub attempts: i64,
    #[serde(default)]
    pub attempts_max: i64,
    pub run_after: Option<DateTime<Utc>>,
    pub last_error: Option<String>,
    pub result: Option<Value>,
    pub created_at: Option<DateTime<Utc>>,
    pub finished_at: Option<DateTime<Utc>>,
}

/// A record of something done.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct AuditEntry {
    pub sequence: i64,
    pub action: String,
    #[serde(default)]
    pub resource_type: String,
    pub resource_id: Option<String>,
    pub user_id: Option<String>,
    #[serde(default)]
    pub details: Value,
    pub created_at: Option<DateTime<Utc>>,
}

/// Whether the record is whole.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct AuditVerdict {
    pub ok: bool,
    #[serde(default)]
    pub chains: i64,
    #[serde(default)]
    pub entries: i64,
    #[serde(default)]
    pub broken: Vec<BrokenLink>,
    pub checkpoint: Option<CheckpointVerdict>,
    #[serde(default)]
    pub restores: Vec<AcknowledgedRestore>,
}

/// Whether signed checkpoints hold.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct CheckpointVerdict {
    #[serde(default)]
    pub faults: Vec<BrokenCheckpoint>,
}

/// A checkpoint that does not hold.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct BrokenCheckpoint {
    pub sequence: i64,
    #[serde(default)]
    pub reason: String,
}

/// How far sealing everything under another root key is.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Rekey {
    #[serde(default)]
    pub key_id: String,
    pub status: String,
    pub note: Option<String>,
    #[serde(default)]
    pub columns: Vec<RekeyColumn>,
}

/// The same of one column.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RekeyColumn {
    pub table: String,
    pub column: String,
    #[serde(default)]
    pub resealed: i64,
    pub remaining: Option<i64>,
    #[serde(default)]
    pub unreadable: i64,
    #[serde(default)]
    pub unreadable_rows: Vec<String>,
}

/// Where a chain does not hold.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct BrokenLink {
    pub chain_id: String,
    pub sequence: i64,
    #[serde(default)]
    pub reason: String,
}
