//! A run as the API shows it: with the names of what it refers to, and what the caller can do with it.

use serde::Serialize;

use super::Run;
use crate::formats::ids::PullRequestId;
use crate::targets::workspaces::WorkspaceKind;

/// A Terraform or Helm run in a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Run)]
pub struct RunView {
    /// The run's own fields.
    #[serde(flatten)]
    pub run: Run,
    /// Name of the workspace.
    pub workspace_name: String,
    /// Environment of the workspace.
    pub workspace_environment: String,
    /// Kind of the workspace.
    pub workspace_kind: WorkspaceKind,
    /// Display name, or else email address, of the user who started the run. Null if there is no such user.
    pub triggered_by_name: Option<String>,
    /// Display name, or else email address, of the approver. Null if there is no such user.
    pub approved_by_name: Option<String>,
    /// First line of the commit message, at most 200 characters. Set after the first clone.
    pub commit_subject: Option<String>,
    /// Estimated change in cost. Null if there is no estimate.
    pub cost_change: Option<CostChange>,
    /// The pull request whose head the run plans or applies.
    pub pull_request: Option<RunPullRequest>,
    /// Differences between a Helm plan and the cluster after its apply, one sentence each. Empty for other runs.
    pub apply_differences: Vec<String>,
    /// Whether the plan is outdated because the state or its pull request has changed. Only in `GET /runs/{id}`, and only
    /// for a plan that could otherwise be applied or that failed for this reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_stale: Option<bool>,
    /// What the caller can do with the run now. Only in `GET /runs/{id}`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actions: Option<RunActions>,
    /// The code of `waiting`. Only `GET /runs/{id}` sets and shows it.
    #[serde(skip)]
    pub waiting_code: Option<String>,
}

/// Estimated change in monthly cost.
#[derive(Clone, Debug, PartialEq, Serialize, utoipa::ToSchema)]
pub struct CostChange {
    /// Change per month; negative for a saving.
    pub monthly: f64,
    /// Currency, such as `USD`.
    pub currency: String,
    /// Number of changed resources without a price, which `monthly` leaves out.
    pub unpriced: u64,
}

/// The pull request of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct RunPullRequest {
    /// Pull request ID.
    pub id: PullRequestId,
    /// Number on the forge.
    pub number: i64,
    /// Title.
    pub title: String,
    /// Web address on the forge.
    pub url: Option<String>,
}

/// What the caller can do with a run now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct RunActions {
    /// Approve the plan.
    pub approve: RunAction,
    /// Reject the plan.
    pub reject: RunAction,
    /// Approve the plan with an emergency override of policies, budget and approval rules.
    pub break_glass: RunAction,
    /// Cancel the run.
    pub cancel: RunAction,
    /// Repeat the run.
    pub repeat: RunAction,
    /// Promote a plan-only run to a run that can be applied.
    pub promote: RunAction,
    /// Start the run without waiting for upstream workspaces.
    pub release: RunAction,
    /// Comment on the run.
    pub comment: RunAction,
}

/// Whether the caller can perform an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct RunAction {
    /// Whether the action is available now.
    pub allowed: bool,
    /// Why it is not, as a sentence for display.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}
