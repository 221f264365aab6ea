//! Which steps a run has, in order: one table for each kind of workspace. Executor, API and command line all read it.

use super::StepPhase;
use crate::targets::workspaces::WorkspaceKind;

/// The names of steps, for whoever does them.
pub mod names {
    /// Get the code at its commit.
    pub const CLONE: &str = "Git Clone";
    /// Read `plumbline.yaml`.
    pub const CONFIGURATION: &str = "Load Configuration";
    /// Find the tool in its version.
    pub const VERSION: &str = "Set Version";
    /// The repository's own commands before anything is planned.
    pub const BEFORE_PLAN: &str = "Before Plan";
    /// Look for known mistakes in the code.
    pub const SCAN: &str = "Checkov Scan";
    /// `terraform init`.
    pub const INIT: &str = "Terraform Init";
    /// `terraform plan`.
    pub const PLAN: &str = "Terraform Plan";
    /// Digest, JSON and text of the plan, taken after its code is gone.
    pub const DERIVE: &str = "Derive Plan";
    /// The repository's own commands once the plan is there.
    pub const AFTER_PLAN: &str = "After Plan";
    /// Evaluate the policies.
    pub const POLICY: &str = "Policy Check";
    /// What the plan costs.
    pub const COST: &str = "Cost Estimation";
    /// People decide.
    pub const APPROVAL: &str = "Awaiting Approval";
    /// Put the approved files in place.
    pub const PREPARE: &str = "Prepare Apply";
    /// The repository's own commands before anything changes.
    pub const BEFORE_APPLY: &str = "Before Apply";
    /// `terraform apply`.
    pub const APPLY: &str = "Terraform Apply";
    /// The repository's own commands after the change.
    pub const AFTER_APPLY: &str = "After Apply";
    /// `terraform output`.
    pub const OUTPUT: &str = "Terraform Output";
    /// `helm dependency build`.
    pub const HELM_DEPENDENCIES: &str = "Helm Dependency Build";
    /// `helm lint`.
    pub const HELM_LINT: &str = "Helm Lint";
    /// Package, render, and compare with what is live.
    pub const HELM_DIFF: &str = "Helm Diff";
    /// `helm upgrade --install`, or `helm uninstall`.
    pub const HELM_UPGRADE: &str = "Helm Upgrade";
    /// `helm status`.
    pub const HELM_STATUS: &str = "Helm Status";
}

use StepPhase::{Apply, Approval, Plan};
use names::*;

const TERRAFORM: &[(StepPhase, &str)] = &[
    (Plan, CLONE),
    (Plan, CONFIGURATION),
    (Plan, VERSION),
    // Before the scan: what is generated here is planned, too.
    (Plan, BEFORE_PLAN),
    (Plan, SCAN),
    (Plan, INIT),
    (Plan, PLAN),
    (Plan, DERIVE),
    (Plan, AFTER_PLAN),
    (Plan, POLICY),
    (Plan, COST),
    (Approval, APPROVAL),
    (Apply, PREPARE),
    (Apply, BEFORE_APPLY),
    (Apply, APPLY),
    (Apply, AFTER_APPLY),
    (Apply, OUTPUT),
];

const HELM: &[(StepPhase, &str)] = &[
    (Plan, CLONE),
    (Plan, CONFIGURATION),
    (Plan, VERSION),
    (Plan, BEFORE_PLAN),
    (Plan, HELM_DEPENDENCIES),
    (Plan, HELM_LINT),
    (Plan, HELM_DIFF),
    (Plan, AFTER_PLAN),
    (Plan, POLICY),
    (Approval, APPROVAL),
    (Apply, PREPARE),
    (Apply, BEFORE_APPLY),
    (Apply, HELM_UPGRADE),
    (Apply, AFTER_APPLY),
    (Apply, HELM_STATUS),
];

/// The steps that make a run `planning`.
pub(super) const PLAN_STEPS: [&str; 2] = [PLAN, HELM_DIFF];

fn table(kind: WorkspaceKind) -> &'static [(StepPhase, &'static str)] {
    match kind {
        WorkspaceKind::Terraform => TERRAFORM,
        WorkspaceKind::Helm => HELM,
    }
}

/// The steps of a run: position, phase, name. A step's position is its place in the table, from 1; a plan-only run has the
/// plan's steps.
pub fn steps_of(kind: WorkspaceKind, mutates: bool) -> Vec<(i16, StepPhase, &'static str)> {
    table(kind)
        .iter()
        .zip(1i16..)
        .filter(|((phase, _), _)| mutates || *phase == Plan)
        .map(|((phase, name), position)| (position, *phase, *name))
        .collect()
}

/// Whether a step at this position makes a run of some kind `planning`.
pub(super) fn may_be_plan_step(position: i16) -> bool {
    [TERRAFORM, HELM].iter().any(|steps| {
        let at = usize::try_from(position - 1).ok().and_then(|index| steps.get(index));
        at.is_some_and(|(_, name)| PLAN_STEPS.contains(name))
    })
}
