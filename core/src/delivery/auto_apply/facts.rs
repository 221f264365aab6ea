//! Everything about a run that an automatic approval depends on, as plain data.

use serde::Deserialize;

use crate::formats::costs::Decimal;
use crate::formats::gates::GateResult;
use crate::formats::plans::{PlanSummary, RiskClass};
use crate::formats::protocol::RunCommand;
use crate::formats::releases::SideEffects;
use crate::formats::runs::RunOptions;
use crate::platform::selectors::Subject;

/// A run at the moment when its plan was stored. It has no `Default`, so that no fact is assumed.
#[derive(Clone, Debug)]
pub struct Facts {
    /// The workspace.
    pub subject: Subject,
    /// The run's command.
    pub command: RunCommand,
    /// The code that was planned.
    pub revision: Revision,
    /// Terraform options.
    pub options: RunOptions,
    /// Whether the run has variables of its own.
    pub has_one_off_variables: bool,
    /// Whether policies were told that the run may destroy.
    pub allows_destroy: bool,
    /// Whether an admin overrode gates and approval rules.
    pub is_break_glass: bool,
    /// Whether the user or API key that started the run can no longer start applies in the workspace.
    pub has_starter_lost_access: bool,
    /// `None` if the plan could not be read.
    pub summary: Option<PlanSummary>,
    /// `None` if the plan is not classified.
    pub risk: Option<RiskClass>,
    /// Terraform or Helm.
    pub tooling: Tooling,
    /// `None` without a cost estimate.
    pub estimate: Option<Estimate>,
    /// The result of each gate.
    pub gates: Vec<GateResult>,
    /// Codes of the plan's notices that put it in doubt.
    pub doubts: Vec<String>,
    /// Codes of the plan's other notices, except advisories.
    pub caveats: Vec<String>,
    /// Names of the approval rules that apply to the plan.
    pub approval_rules: Vec<String>,
    /// Whether a user could have approved the plan.
    pub readiness: Readiness,
}

/// The code of a run, in relation to the workspace's tracked branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Revision {
    /// The head of the tracked branch, as far as Plumbline has seen.
    Head,
    /// A commit of the tracked branch that a later one has replaced.
    Outdated,
    /// A commit of the tracked branch that may not have been its head.
    Unknown,
    /// Another branch.
    OtherBranch,
    /// The head of a pull request.
    PullRequest,
    /// A promotion of a plan or from another environment.
    Promotion,
    /// The commit of an earlier run.
    Repeated,
    /// Uploaded code.
    Uploaded,
}

/// The tool of a workspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tooling {
    /// Terraform or OpenTofu.
    Terraform,
    /// Helm. Older executors do not report side effects.
    Helm(Option<SideEffects>),
}

/// The totals that the cost step reports.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Estimate {
    /// Change of the monthly cost.
    pub delta: Decimal,
    /// Currency of `delta`.
    pub currency: String,
    /// Changed resources that `delta` covers only in part or not at all. Older executors do not report it.
    pub unpriced_changes: Option<u64>,
}

/// Whether anything prevents an approval, even by a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Readiness {
    /// Nothing does.
    Ready,
    /// A lock, a block, a stale plan or a gate, as a clause.
    Prevented(String),
    /// The run is over, and the circumstances of its plan were not recorded.
    Unknown,
}
