//! Policies as the API shows them: with the input that they read, which is derived from their source.

use plumbline_core::delivery::gates::{GateMode, Severity};
use plumbline_core::delivery::policies::enforcement::PolicyEnforcement;
use plumbline_core::delivery::policies::{
    Policy, PolicySource, PolicyVersion, PolicyVersionSource, PolicyWithSource,
};
use plumbline_core::formats::text_files::normalize;
use serde::Serialize;

/// The input that a policy reads, and the kind of run that it applies to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub(super) struct PolicyApplicability {
    /// Input format: `plan`, `manifest`, `manifests`, `hcp-terraform`, `scalr`, `spacelift` or `gatekeeper`.
    input: String,
    /// Kind of run that evaluates the policy: `terraform`, `helm` or `all`.
    applies_to: String,
    /// Whether the policy's `METADATA` annotation overrides the detection.
    is_overridden: bool,
}

impl PolicyApplicability {
    fn of(source: &PolicySource) -> Self {
        let detected = plumbline_policy::detect(&normalize(&source.rego));
        Self {
            input: detected.input.to_owned(),
            applies_to: detected.applies_to.to_owned(),
            is_overridden: detected.is_overridden,
        }
    }
}

/// A policy with its latest version and the version that runs evaluate.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Policy)]
pub(super) struct PolicyView {
    /// The policy's stored fields.
    #[serde(flatten)]
    policy: Policy,
    /// The input and the kind of run of the latest version.
    applicability: PolicyApplicability,
    /// Whether runs evaluate the policy.
    enforcement: PolicyEnforcement,
}

/// A policy with the source code of its latest version.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = PolicyWithSource)]
pub(super) struct PolicyWithSourceView {
    /// The policy.
    #[serde(flatten)]
    pub(super) view: PolicyView,
    /// The source code.
    #[serde(flatten)]
    source: PolicySource,
}

impl PolicyWithSourceView {
    pub(super) fn new(PolicyWithSource { policy, source }: PolicyWithSource, mode: GateMode) -> Self {
        let enforcement = PolicyEnforcement::of(&policy, mode);
        Self {
            view: PolicyView { policy, applicability: PolicyApplicability::of(&source), enforcement },
            source,
        }
    }
}

/// The policy gate of a business unit.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub(super) struct PolicyGate {
    /// Whether runs evaluate valid, enabled policies.
    enforcement: PolicyEnforcement,
    /// The bundled policies that runs evaluate while the gate is on. Empty if they are turned off.
    bundled: Vec<BundledPolicy>,
}

/// A policy that comes with Plumbline.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub(super) struct BundledPolicy {
    /// Name of the policy in findings.
    name: String,
    /// What the policy requires.
    description: String,
    /// Severity of the policy's findings.
    severity: Severity,
}

impl PolicyGate {
    pub(super) fn new(mode: GateMode, bundled_severity: Option<Severity>) -> Self {
        let describe = |policy: plumbline_policy::Policy| {
            // Each policy starts with a comment of one line.
            let description = policy.files.first()?.text.lines().next()?.trim_start_matches("# ").to_owned();
            Some(BundledPolicy { name: policy.name, description, severity: bundled_severity? })
        };
        let all = plumbline_policy::bundled(plumbline_policy::Severity::Block);
        Self {
            enforcement: PolicyEnforcement::of_gate(mode),
            bundled: all.into_iter().filter_map(describe).collect(),
        }
    }
}

/// A policy version with its source code.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = PolicyVersionSource)]
pub(super) struct PolicyVersionView {
    /// The version.
    #[serde(flatten)]
    version: PolicyVersion,
    /// The source code.
    #[serde(flatten)]
    source: PolicySource,
    /// The input and the kind of run of this version.
    applicability: PolicyApplicability,
}

impl From<PolicyVersionSource> for PolicyVersionView {
    fn from(PolicyVersionSource { version, source }: PolicyVersionSource) -> Self {
        Self { version, applicability: PolicyApplicability::of(&source), source }
    }
}
