//! Everything about a run that its approval depends on, as plain data. Nothing has a `Default`, so that no fact is assumed.

use serde::Deserialize;

use super::outside_changes::OutsideChange;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::formats::costs::Decimal;
use crate::formats::digest::Sha256Digest;
use crate::formats::effects::{ApplyCommand, Effects};
use crate::formats::gates::{GateResult, Refused};
use crate::formats::ids::RunId;
use crate::formats::plans::{PlanSummary, RiskClass};
use crate::formats::protocol::RunCommand;
use crate::formats::releases::SideEffects;
use crate::formats::runs::{RunOptions, RunSelection};
use crate::targets::workspaces::Locked;

#[derive(Clone, Debug)]
pub(crate) struct Facts {
    /// The plan's approval digest.
    pub(crate) digest: Sha256Digest,
    pub(crate) request: Request,
    pub(crate) plan: Plan,
    pub(crate) history: History,
    /// `None` if the run is over, and the circumstances of its plan were not recorded.
    pub(crate) readiness: Option<Readiness>,
    /// Names of the approval rules that apply to the plan.
    pub(crate) approval_rules: Vec<String>,
    /// Only for a plan that would be applied now.
    pub(crate) closed_window: Option<ClosedWindow>,
    pub(crate) is_environment_guessed: bool,
    /// Only for a destroy, in a workspace whose stack a pull request has removed.
    pub(crate) removal: Option<Removal>,
    /// What has changed since the plan. It tells apart the occurrences of a doubt or of an outdated revision.
    pub(crate) changes: Vec<Change>,
}

/// What users have chosen for the resources of a removed stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Removal {
    Undecided,
    Keep,
    Destroy,
}

/// A difference between what a plan used and what a new plan would use, as a clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Variables, shared outputs, or where the run executes.
    Input(String),
    /// The branch or pull request.
    Code(String),
}

/// How the run was started.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) command: RunCommand,
    pub(crate) revision: Revision,
    pub(crate) options: RunOptions,
    pub(crate) selection: RunSelection,
    pub(crate) has_one_off_variables: bool,
    /// A user started it ahead of an upstream workspace.
    pub(crate) was_released: bool,
    /// Policies were told that the run may destroy.
    pub(crate) allows_destroy: bool,
    pub(crate) is_break_glass: bool,
    /// The user or API key that started the run can no longer start applies in the workspace.
    pub(crate) has_starter_lost_access: bool,
    /// An empty plan that approves itself ends without an apply.
    pub(crate) skips_empty_apply: bool,
}

/// What the executor reported.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    /// `None` if the plan could not be read.
    pub(crate) summary: Option<PlanSummary>,
    pub(crate) risk: Option<RiskClass>,
    /// `false` only if the plan is known to be empty.
    pub(crate) has_changes: bool,
    /// Those of `effects`, or else the hooks that the plan's steps reported.
    pub(crate) commands: Vec<ApplyCommand>,
    /// `None` if they were not recorded.
    pub(crate) effects: Option<Effects>,
    pub(crate) tooling: Tooling,
    pub(crate) estimate: Option<Estimate>,
    pub(crate) gates: Vec<GateResult>,
    /// Codes of the notices that put the plan in doubt.
    pub(crate) doubts: Vec<String>,
    /// Codes of the other notices, except advisories and those that an admin has accepted.
    pub(crate) caveats: Vec<String>,
}

/// What users decided before.
#[derive(Clone, Debug)]
pub(crate) struct History {
    /// The run that made the workspace's deployment deviate.
    pub(crate) deviation: Option<(RunId, Deviation)>,
    /// Upstream workspaces that deviate since a user last approved an apply here.
    pub(crate) upstreams: Vec<(String, RunId, Deviation)>,
    /// A rejected run whose changes overlap with this plan's.
    pub(crate) rejection: Option<RunId>,
    /// A change made elsewhere that no user has decided about.
    pub(crate) outside_change: Option<OutsideChange>,
}

/// What prevents the apply now.
#[derive(Clone, Debug)]
pub(crate) struct Readiness {
    /// Why the workspace no longer applies uploaded code.
    pub(crate) upload_refusal: Option<String>,
    pub(crate) locked: Option<Locked>,
    pub(crate) blocked: Option<String>,
    pub(crate) is_expired: bool,
    /// The planned and the current state, if they differ.
    pub(crate) stale: Option<(String, String)>,
    /// Why a saved plan cannot take its workspace.
    pub(crate) saved_plan_obstacle: Option<String>,
    /// For a destroy, a deployed dependent whose own destroy has not ended.
    pub(crate) destroyed_first: Option<String>,
    /// For a destroy, the workspace's catalog instance if it is protected from deletion.
    pub(crate) protected_instance: Option<String>,
    /// The gate that would refuse the plan as it is set now, with whether break-glass overrides it.
    pub(crate) closed_gate: Option<(Refused, bool)>,
    /// The first to expire of the AWS logins that the apply would make its changes with.
    pub(crate) login: Option<Login>,
}

/// A user's uploaded AWS login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Login {
    pub(crate) account_id: String,
    /// Negative after its expiry.
    pub(crate) minutes_left: i64,
}

impl Readiness {
    pub(crate) const READY: Self = Self {
        upload_refusal: None,
        locked: None,
        blocked: None,
        is_expired: false,
        stale: None,
        saved_plan_obstacle: None,
        destroyed_first: None,
        protected_instance: None,
        closed_gate: None,
        login: None,
    };
}

/// The code of a run, in relation to the workspace's tracked branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revision {
    /// The head of the tracked branch, as far as Plumbline has seen.
    Head,
    /// A commit of the tracked branch that a later one has replaced.
    Outdated,
    /// A commit of the tracked branch that may not have been its head.
    Unknown,
    OtherBranch,
    PullRequest,
    /// A promotion of a plan or from another environment.
    Promotion,
    /// The commit of an earlier run.
    Repeated,
    Uploaded,
}

/// How a deployment differs from the tracked branch with its stored variables. See `deployment_deviation` in SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Deviation {
    OtherBranch,
    PullRequest,
    Upload,
    Variables,
    EarlierCommit,
    /// Only for the plan of a promoted or repeated commit.
    LaterCommit,
    Destroyed,
    DestroyedOnSchedule,
    /// The workspace has had another repository, directory, var file, tool or account since.
    OtherSettings,
    /// Only of an upstream workspace: a step after its last apply failed.
    FailedHook,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tooling {
    /// Terraform or OpenTofu.
    Terraform,
    /// `None` if its side effects were not recorded.
    Helm(Option<SideEffects>),
}

/// The totals that the cost step reports.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(crate) struct Estimate {
    /// Change of the monthly cost.
    pub(crate) delta: Decimal,
    pub(crate) currency: String,
    /// Changed resources that `delta` covers only in part or not at all. `None` if it was not recorded.
    pub(crate) unpriced_changes: Option<u64>,
}
