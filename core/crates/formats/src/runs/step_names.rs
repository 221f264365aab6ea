//! The names of run steps.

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
