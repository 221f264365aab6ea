//! Policies as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::delivery::gates::Severity;
use crate::formats::ids::{BusinessUnitId, PolicyId, RunId, UserId};
use crate::formats::text::words;

words! {
    /// Validation status of a policy version.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum CheckStatus {
        /// The version has not been validated yet. Runs evaluate it only if no version of the policy has passed.
        Waiting => "waiting",
        /// The version is valid, and runs can evaluate it.
        Passed => "passed",
        /// The version failed validation, and runs never evaluate it.
        Refused => "refused",
    } with parse
}

/// Validation result of a policy version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicyCheck {
    /// Validation status.
    pub status: CheckStatus,
    /// Why validation failed or, while the status is `waiting`, why it could not run and is being retried.
    pub reason: Option<String>,
    /// Likely mistakes that do not fail validation.
    pub warnings: Vec<String>,
}

/// A saved policy version, without its source code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicyVersion {
    /// Version number, starting at 1. The latest is the policy's `ETag`.
    pub version: i32,
    /// Description of the policy.
    pub description: Option<String>,
    /// Severity of the policy's findings.
    pub severity: Severity,
    /// Whether runs evaluate the policy.
    pub enabled: bool,
    /// Validation result.
    pub check: PolicyCheck,
    /// The earlier version that this version was restored from, if any.
    pub restored_from: Option<i32>,
    /// ID of the user who saved the version.
    pub changed_by: Option<UserId>,
    /// When the version was saved.
    pub changed_at: DateTime<Utc>,
}

/// Source code of a policy version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicySource {
    /// Rego source of the policy.
    pub rego: String,
    /// Rego source of the policy's unit tests.
    pub tests_rego: Option<String>,
}

/// A policy version with its source code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[schema(as = PolicyVersionSourceRecord)]
pub struct PolicyVersionSource {
    /// The version.
    #[serde(flatten)]
    pub version: PolicyVersion,
    /// The source code.
    #[serde(flatten)]
    pub source: PolicySource,
}

/// The stored fields of a policy and its latest version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[schema(as = PolicyRecord)]
pub struct Policy {
    /// Policy ID.
    pub id: PolicyId,
    /// ID of the business unit that owns the policy.
    pub business_unit_id: BusinessUnitId,
    /// Policy name, unique in the business unit.
    pub name: String,
    /// The version that runs evaluate: the latest that passed validation. Null if none has passed yet, in
    /// which case runs evaluate the latest `waiting` version.
    pub version_in_use: Option<i32>,
    /// When the policy was created.
    pub created_at: DateTime<Utc>,
    /// The latest version.
    #[serde(flatten)]
    pub newest: PolicyVersion,
}

/// A policy with the source code of its latest version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[schema(as = PolicyWithSourceRecord)]
pub struct PolicyWithSource {
    /// The policy.
    #[serde(flatten)]
    pub policy: Policy,
    /// The source code.
    #[serde(flatten)]
    pub source: PolicySource,
}

/// Request to create a policy.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPolicy {
    /// Policy name of 1 to 120 characters, unique in the business unit.
    pub name: String,
    /// Description of at most 500 characters.
    #[serde(default)]
    pub description: Option<String>,
    /// Severity of the policy's findings. Defaults to `block`.
    #[serde(default)]
    pub severity: Severity,
    /// Whether runs evaluate the policy. Defaults to `true`.
    #[serde(default = "yes")]
    pub enabled: bool,
    /// Rego source with rules named `deny`, `violation` or `warn`, as in Conftest. At most 64 KiB.
    pub rego: String,
    /// Rego unit tests: rules whose names start with `test_`.
    #[serde(default)]
    pub tests_rego: Option<String>,
}

fn yes() -> bool {
    true
}

/// Request to update a policy. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of a new policy")]
pub struct PolicyChange {
    #[serde(default)]
    pub name: Option<String>,
    /// New description. An empty string removes it.
    #[serde(default)]
    pub description: Option<String>,
    #[serde(default)]
    pub severity: Option<Severity>,
    #[serde(default)]
    pub enabled: Option<bool>,
    #[serde(default)]
    pub rego: Option<String>,
    /// New Rego unit tests. An empty string removes them.
    #[serde(default)]
    pub tests_rego: Option<String>,
}

/// Request to evaluate policies against a plan as a dry run.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestPolicies {
    /// ID of the run whose redacted plan is evaluated. Specify either this or `plan_json`.
    #[serde(default)]
    pub run_id: Option<RunId>,
    /// Plan to evaluate, as printed by `terraform show -json`, or an object with a list of Kubernetes `manifests`.
    /// Policies read its real values; sensitive values are masked in the result. It is stored encrypted until the task ends.
    #[serde(default)]
    pub plan_json: Option<Value>,
    /// IDs of the policies to evaluate, each at its latest version. If this, `rego` and `bundled` are omitted, the policies
    /// that runs currently evaluate are used.
    #[serde(default)]
    pub policy_ids: Option<Vec<PolicyId>>,
    /// Rego source of an unsaved policy to evaluate.
    #[serde(default)]
    pub rego: Option<String>,
    /// Severity of the unsaved policy's findings.
    #[serde(default)]
    pub rego_severity: Severity,
    /// Whether to evaluate the policies bundled with Plumbline.
    #[serde(default)]
    pub bundled: bool,
    /// Sets `input.plumbline.allow_destroy`. It is also true if the run allows destroying.
    #[serde(default)]
    pub allow_destroy: bool,
}

/// Request to run a policy's unit tests. The policy does not have to be saved.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyPolicy {
    /// Rego source of the policy.
    pub rego: String,
    /// Rego source of the unit tests.
    pub tests_rego: String,
}

/// One of the policies of a test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidate {
    /// What findings call it.
    pub name: String,
    /// How much its findings weigh.
    pub severity: Severity,
    /// The policy.
    pub rego: String,
}
