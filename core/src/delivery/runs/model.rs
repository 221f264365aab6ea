//! Runs as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{PlanSummary, RunOptions, RunStatus};
use crate::delivery::gates::GateResult;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{
    BusinessUnitId, PullRequestId, RunId, SourceUploadId, StateVersionId, UserId, WorkspaceId,
};
use crate::formats::plans::RiskClass;
use crate::formats::protocol::{ArtifactKind, RunCommand, StepStatus};
use crate::formats::runs::RunSelection;
use crate::formats::text::words;
use crate::targets::cloud_accounts::UsedCredential;
use crate::targets::variables::RunVariable;

/// What a person asks for.
#[derive(Clone, Debug)]
pub struct NewRun {
    /// Where.
    pub workspace_id: WorkspaceId,
    /// What.
    pub command: RunCommand,
    /// Another branch than the workspace's; does not change the workspace.
    pub branch: Option<String>,
    /// Why, for the history.
    pub message: Option<String>,
    /// Variables of this run only.
    pub variables: Vec<RunVariable>,
    /// Apply without a person if the plan is provably empty.
    pub auto_approve_if_no_changes: bool,
    /// With the former: do not even start an executor for the empty apply.
    pub auto_approve_skip_apply: bool,
    /// Handed to policies: the run is meant to destroy.
    pub allow_destroy: bool,
    /// Why an admin opens policies, budget and approval rules for this run.
    pub break_glass: Option<String>,
    /// What terraform is asked for beside the command.
    pub options: RunOptions,
    /// The resources to exclude, or the action to invoke.
    pub selection: RunSelection,
    /// Uploaded code to use instead of a branch and a commit.
    pub upload: Option<SourceUploadId>,
    /// Whether the run is one of many, or no user requested it, so that its plan is less urgent.
    pub is_bulk: bool,
}

impl NewRun {
    /// A run of the tracked branch, without options.
    pub fn new(workspace_id: WorkspaceId, command: RunCommand) -> Self {
        Self {
            workspace_id,
            command,
            branch: None,
            message: None,
            variables: Vec::new(),
            auto_approve_if_no_changes: false,
            auto_approve_skip_apply: false,
            allow_destroy: false,
            break_glass: None,
            options: RunOptions::default(),
            selection: RunSelection::default(),
            upload: None,
            is_bulk: false,
        }
    }
}

words! {
    /// Why a run ended. Null for a run that completed normally.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum EndReason {
        /// A user cancelled the run.
        Cancelled => "cancelled",
        /// A user rejected the plan.
        Rejected => "rejected",
        /// The plan expired before it was approved, or its approval before the apply began.
        Expired => "expired",
        /// The state changed after the plan was created.
        StalePlan => "stale_plan",
        /// A user locked the workspace before the apply started.
        WorkspaceLocked => "workspace_locked",
        /// The executor repeatedly failed to start or stopped responding.
        Lost => "lost",
        /// The configuration, the tool or a provider reported an error.
        Error => "error",
        /// The run exceeded its time limit.
        TimedOut => "timed_out",
        /// The plan had no changes, and the apply was skipped as requested.
        NoChanges => "no_changes",
        /// The business unit was archived before the apply started.
        UnitArchived => "unit_archived",
        /// The scan, policy or budget gate failed.
        GateClosed => "gate_closed",
        /// A newer commit, or closing the pull request, made the run obsolete.
        Superseded => "superseded",
    } with parse
}

/// Why a run is queued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Waiting {
    /// Number of runs ahead of this run: in its workspace, including the active run, or else in its business unit's
    /// executor queue, including instance operations and counted up to 1,000. More urgent work can raise the number.
    pub position: i64,
    /// Description of what the run is waiting for.
    pub reason: String,
    /// The run that `reason` refers to: the workspace's active run, or the one that blocked the workspace.
    #[serde(default)]
    pub blocking_run_id: Option<RunId>,
}

/// The fields that a run itself stores.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = RunRecord)]
pub struct Run {
    /// Run ID.
    pub id: RunId,
    /// ID of the business unit that owns the run.
    pub business_unit_id: BusinessUnitId,
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// The command that the run executes.
    pub command: RunCommand,
    /// Current status.
    pub status: RunStatus,
    /// Why the run ended.
    pub status_reason: Option<EndReason>,
    /// Error message, if the run did not succeed.
    pub error: Option<String>,
    /// The branch that was cloned, or `~upload` if the run uses uploaded code.
    pub branch: String,
    /// Message given when the run was started.
    pub message: Option<String>,
    /// The commit used by both plan and apply. Set after the first clone. Null for uploaded code.
    pub commit_sha: Option<String>,
    /// `terraform` or `tofu`.
    pub tool: Option<String>,
    /// Exact tool version. Set once the plan phase has installed the tool.
    pub tool_version: Option<String>,
    /// The cloud credentials that each phase received, and the reason for any it did not receive.
    pub credentials: Vec<UsedCredential>,
    /// ID of the user who started the run. Null if Plumbline started it.
    pub triggered_by: Option<UserId>,
    /// What started the run: `user`, `promotion`, `repetition`, `schedule`, `instance`, `push`, `pull_request`,
    /// `dependency`, `drift_scan`, `drift_repair` or `rehearsal`.
    pub trigger_source: String,
    /// The open pull request whose head the run plans or applies.
    #[serde(default)]
    pub pull_request_id: Option<PullRequestId>,
    /// The commit of `branch` that `commit_sha` is merged into. Set only for a pull request.
    #[serde(default)]
    pub base_sha: Option<String>,
    /// Identifies what the plan would do. Set for runs that Git started.
    #[serde(default)]
    pub effect_digest: Option<Sha256Digest>,
    /// The result of comparing the plan with the one that was approved in a pull request.
    #[serde(default)]
    pub carry_over: Option<CarryOver>,
    /// Set while the run waits for its workspace or for an executor, also with the status `applying`. The response that
    /// creates a run reports only a wait for the workspace.
    pub waiting: Option<Waiting>,
    /// Number of planned changes by action.
    pub plan_summary: Option<PlanSummary>,
    /// Highest risk class among the planned changes. Null until the plan exists, or if it could not be parsed.
    pub risk: Option<RiskClass>,
    /// Result of each gate. Findings are listed by a separate endpoint.
    pub gates: Vec<GateResult>,
    /// Set if an admin overrode the policy gate, the budget gate and approval rules for this run.
    pub break_glass: Option<BreakGlass>,
    /// Additional Terraform options for the command.
    pub options: RunOptions,
    /// The excluded resources or the invoked action. Only `GET /runs/{id}` shows it.
    #[serde(skip)]
    pub selection: RunSelection,
    /// Whether the run's deletions are confirmed as intended. Only `GET /runs/{id}` shows it.
    #[serde(skip)]
    pub allow_destroy: bool,
    /// Whether the plan has changes. `false` only if the plan is known to be empty.
    pub has_changes: Option<bool>,
    /// Digest that identifies the plan. Send it with the approval to ensure that you approve the plan you reviewed.
    pub approval_digest: Option<Sha256Digest>,
    /// ID of the approver. Null with `approved_at` set means that the run was approved automatically.
    pub approved_by: Option<UserId>,
    /// When the run was approved.
    pub approved_at: Option<DateTime<Utc>>,
    /// The approver's comment.
    pub approval_comment: Option<String>,
    /// When the plan expires and can no longer be approved.
    pub plan_expires_at: Option<DateTime<Utc>>,
    /// ID of the state version that the plan is based on.
    pub base_state_version_id: Option<StateVersionId>,
    /// Serial of the state version that the plan is based on.
    pub base_serial: Option<i64>,
    /// Whether cancellation was requested.
    pub cancel_requested: bool,
    /// Whether a plan with no changes is approved automatically.
    pub auto_approve_if_no_changes: bool,
    /// Whether the apply phase is skipped after an automatic approval.
    pub auto_approve_skip_apply: bool,
    /// When the run was created.
    pub created_at: DateTime<Utc>,
    /// When an executor first started working on the run.
    pub started_at: Option<DateTime<Utc>>,
    /// When the plan finished.
    pub planned_at: Option<DateTime<Utc>>,
    /// When the run ended. A plan-only run ends in status `planned`.
    pub completed_at: Option<DateTime<Utc>>,
}

/// The result of comparing a plan with the one that was approved in a pull request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CarryOver {
    /// The pull request's plan.
    pub from_run_id: RunId,
    /// Whether its approvals were enough to approve this run.
    pub is_approved: bool,
    /// What differs between the plans, such as `state`, `files` or resource addresses. Empty if they are equivalent.
    pub differences: Vec<String>,
    /// Why approvals of an equivalent plan were not enough.
    pub reason: Option<String>,
}

/// An admin's emergency override of the policy gate, the budget gate and approval rules for a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BreakGlass {
    /// ID of the admin.
    pub by: Option<UserId>,
    /// When the override was made.
    pub at: DateTime<Utc>,
    /// Justification for the override.
    pub reason: String,
}

/// Which runs a list shows. A run must meet all conditions.
#[derive(Clone, Debug, Default)]
pub struct RunFilter {
    /// Of one workspace.
    pub workspace_id: Option<WorkspaceId>,
    /// In one of these statuses; empty for any.
    pub statuses: Vec<RunStatus>,
    /// Of one command.
    pub command: Option<RunCommand>,
    /// With this [`Run::trigger_source`].
    pub trigger: Option<String>,
    /// Started by this user.
    pub triggered_by: Option<UserId>,
    /// For the head of this pull request.
    pub pull_request_id: Option<PullRequestId>,
    /// Each word starts a word of the message, commit subject, branch or commit ID, or each starts a word of the pull
    /// request's title.
    pub text: Option<String>,
    /// The workspace's current environment.
    pub environment: Option<String>,
    /// Created at or after this time.
    pub from: Option<DateTime<Utc>>,
    /// Created before this time.
    pub to: Option<DateTime<Utc>>,
}

words! {
    /// The run phase that a step belongs to.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum StepPhase {
        /// Performed by the plan executor.
        Plan => "plan",
        /// Waits for a user's approval.
        Approval => "approval",
        /// Performed by the apply executor.
        Apply => "apply",
    } with parse
}

/// A step of a run.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Step {
    /// Position in the run, starting at 1.
    pub position: i16,
    /// The phase that the step belongs to.
    pub phase: StepPhase,
    /// Step name.
    pub name: String,
    /// Current attempt number, or 0 before the first attempt.
    pub attempt: i32,
    /// Current status.
    pub status: StepStatus,
    /// Short summary of the step's result, for display.
    pub summary: Option<Value>,
    /// Log size in bytes.
    pub log_bytes: i64,
    /// Whether part of the log was removed because it exceeded the size limit or the retention period.
    pub log_truncated: bool,
    /// When the step started.
    pub started_at: Option<DateTime<Utc>>,
    /// When the step ended.
    pub completed_at: Option<DateTime<Utc>>,
    /// Duration in whole seconds.
    pub duration_seconds: Option<i64>,
}

/// A page of a step's log.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LogPage {
    /// Position of the step in the run.
    pub position: i16,
    /// Byte offset in the log at which `text` starts.
    pub offset: i64,
    /// Byte offset to request for the next page.
    pub next_offset: i64,
    /// Log text. Invalid UTF-8 bytes are replaced.
    pub text: String,
    /// Whether the step has ended and this is the last page.
    pub complete: bool,
}

/// What people call something that a run has produced: the kind of an artifact, or `log-` and the position of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArtifactName {
    /// Something that an executor uploaded.
    Kind(ArtifactKind),
    /// The log of the step at this position.
    Log(i16),
}

impl ArtifactName {
    /// `None` for an unknown word.
    pub fn parse(word: &str) -> Option<Self> {
        let Some(position) = word.strip_prefix("log-") else {
            return ArtifactKind::parse(word).map(Self::Kind);
        };
        let plain = position.bytes().all(|byte| byte.is_ascii_digit()) && !position.starts_with('0');
        if plain { position.parse().ok().map(Self::Log) } else { None }
    }
}

impl std::fmt::Display for ArtifactName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Kind(kind) => f.write_str(kind.as_str()),
            Self::Log(position) => write!(f, "log-{position}"),
        }
    }
}

impl Serialize for ArtifactName {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// An artifact or step log produced by a run.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct ArtifactView {
    /// Artifact kind such as `plan_text`, or `log-5` for the log of the step at position 5.
    #[schema(value_type = String)]
    pub kind: ArtifactName,
    /// Size in bytes.
    pub size_bytes: i64,
    /// SHA-256 checksum. Omitted for a log that is not in the object store yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sha256: Option<Sha256Digest>,
    /// When the artifact was uploaded or, for a log, when its step started.
    pub created_at: DateTime<Utc>,
}
