//! Overviews as plain data.

use chrono::{DateTime, Utc};
use serde::Serialize;

use crate::delivery::drift::DriftVerdict;
use crate::delivery::runs::{EndReason, Run, RunStatus};
use crate::formats::actions::Action;
use crate::formats::ids::RunId;
use crate::formats::notices::{Notice, as_texts};
use crate::formats::protocol::RunCommand;
use crate::formats::text::words;
use crate::formats::workspaces::backends::Backend;
use crate::state_backend::tfstates::ExternalStateView;
use crate::targets::workspaces::Workspace;
use crate::targets::workspaces::selections::Shift;

/// A workspace with its latest run and the size of its state.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct WorkspaceView {
    /// The workspace.
    #[serde(flatten)]
    pub workspace: Workspace,
    /// The most recently created run, whatever its command. Null before the first run.
    pub last_run: Option<LastRun>,
    /// Number of resources in the current state. Null if there is no state or it has not been counted.
    pub resource_count: Option<i64>,
}

/// A workspace with its latest run, the size of its state and its health.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Workspace)]
pub struct AssessedWorkspace {
    /// The workspace.
    #[serde(flatten)]
    pub view: WorkspaceView,
    /// Its health.
    #[serde(flatten)]
    pub assessment: Assessment,
    #[serde(flatten)]
    #[schema(inline)]
    #[expect(missing_docs, reason = "a description would wrap the inlined schema in a `oneOf`")]
    pub options: crate::targets::workspaces::option_table::OptionValues,
    /// Name of the agent pool of new runs. Null for the installation's own executors.
    pub pool: Option<String>,
    /// Where its state is stored.
    #[serde(flatten)]
    pub backend: Backend,
    /// The backend that its runs must find. Null unless `state_mode` is `external`.
    pub external_state: Option<ExternalStateView>,
    /// What selects its state among those of its directory. Only an import sets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub variant: Option<crate::targets::workspaces::variants::Variant>,
    /// Whether the environment is a guess that no admin has confirmed. An update that specifies `environment` confirms it.
    pub environment_guessed: bool,
    /// Whether that guess can be confirmed now. It cannot while a pull request only proposes the workspace.
    pub environment_confirmable: bool,
    /// What the caller may do on this workspace, by role or by a grant.
    pub permissions: Vec<crate::platform::grants::Operation>,
    /// Only in the response to a write: the grants and rules that the workspace gained or lost, if any.
    #[serde(skip_serializing_if = "Shift::is_empty")]
    pub selectors: Shift,
    /// Only in the response to a write: risks of the new settings, if any.
    #[serde(serialize_with = "as_texts", skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Notice>,
}

/// The verdicts of a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = WorkspaceAssessment)]
pub struct Assessment {
    /// Its status, with one reason and one action.
    pub status: super::WorkspaceStatus,
    /// Whether the workspace needs attention.
    pub health: Health,
    /// What is known about its drift now. Unlike `drift_status`, it considers the age of the result and changes to its
    /// inputs.
    pub drift_verdict: DriftVerdict,
}

words! {
    /// Whether a workspace needs attention.
    HealthStatus {
        /// No problem is known, and a recent drift check or full apply found the infrastructure matching the code.
        Ok => "ok",
        /// At least one problem is known.
        Attention => "attention",
        /// No problem is known, but there is no current result.
        NotChecked => "not_checked",
    }
}

/// Whether a workspace needs attention, and why.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = WorkspaceHealth)]
pub struct Health {
    /// The status.
    pub status: HealthStatus,
    /// The summary of the first reason, or else of the drift verdict.
    pub summary: String,
    /// The problems, most urgent first. Empty unless the status is `attention`.
    pub reasons: Vec<HealthReason>,
}

/// A problem of a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct HealthReason {
    /// `blocked`, `quarantined_state`, `apply_failed`, `post_apply_failed`, `unadopted_state`, `unaccepted_backend`,
    /// `directory_missing`, `drifted`, `outside_write`, `outside_change`, `run_failed`, `gate_failed` or `check_failed`.
    /// Later releases can add codes.
    pub code: &'static str,
    /// The problem as text.
    pub summary: String,
    /// The run that shows the problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run_id: Option<RunId>,
    /// What resolves it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
}

/// The health of a set of workspaces.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct FleetHealth {
    /// `attention` if any workspace needs attention; `ok` only if every workspace is `ok`.
    pub status: HealthStatus,
    /// The status as text.
    pub summary: String,
    /// Workspaces with the status `ok`.
    pub ok: usize,
    /// Workspaces with the status `attention`.
    pub attention: usize,
    /// Workspaces with the status `not_checked`.
    pub not_checked: usize,
}

/// The most recent run of a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct LastRun {
    /// Run ID.
    pub id: RunId,
    /// Current status.
    pub status: RunStatus,
    /// Why the run ended.
    pub status_reason: Option<EndReason>,
    /// The command that the run executes.
    pub command: RunCommand,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Whether the plan has changes. Null until the plan exists.
    pub has_changes: Option<bool>,
}

/// How much of a business unit is set up.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct OverviewCounts {
    /// Number of workspaces.
    pub workspaces: i64,
    /// Number of runs, counted up to 100.
    pub runs: i64,
    /// Number of connected repositories. 0 for a workspace-scoped API key.
    pub repositories: i64,
    /// Number of AWS accounts, Azure subscriptions and GCP projects. 0 for a workspace-scoped API key.
    pub cloud_accounts: i64,
    /// Number of members. 0 for a workspace-scoped API key.
    pub members: i64,
    /// Whether any run has been applied.
    pub applied: bool,
}

/// A catalog service whose rollout stopped after a failed upgrade.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct HaltedRollout {
    /// Service name.
    pub service: String,
    /// Why the rollout halted. Visible only to superadmins.
    pub reason: Option<String>,
}

/// The size of a set and its newest items.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct Sample<T> {
    /// Number of items in the whole set.
    pub total: i64,
    /// Up to 10 items, newest first.
    pub items: Vec<T>,
}

/// What needs attention in a business unit.
#[derive(Clone, Debug)]
pub struct UnitOverview {
    /// How much is set up.
    pub counts: OverviewCounts,
    /// Runs that await approval.
    pub awaiting_approval: Sample<Run>,
    /// Failed runs that are the latest in their workspace.
    pub failed: Sample<Run>,
    /// Runs that are queued, planning or applying.
    pub active: Sample<Run>,
    /// Blocked workspaces.
    pub blocked: Sample<WorkspaceView>,
    /// Drifted workspaces.
    pub drifted: Sample<WorkspaceView>,
    /// Halted rollouts, by service name.
    pub halted_rollouts: Vec<HaltedRollout>,
}
