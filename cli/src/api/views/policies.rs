//! Policies as the CLI shows them.

use chrono::{DateTime, Utc};
use serde::Deserialize;

/// A policy or one of its versions: the newest, where nothing else is said.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Policy {
    #[serde(default)]
    pub id: String,
    #[serde(default)]
    pub name: String,
    pub version: i32,
    pub version_in_use: Option<i32>,
    pub description: Option<String>,
    pub severity: String,
    pub enabled: bool,
    pub check: PolicyCheck,
    pub restored_from: Option<i32>,
    pub changed_at: Option<DateTime<Utc>>,
    pub rego: Option<String>,
}

/// What was found when a version was looked at.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PolicyCheck {
    pub status: String,
    pub reason: Option<String>,
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// The result of a test over a plan.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PolicyTest {
    pub ok: bool,
    #[serde(default)]
    pub rules_evaluated: u64,
    #[serde(default)]
    pub findings_total: usize,
    #[serde(default)]
    pub findings: Vec<PolicyFinding>,
    #[serde(default)]
    pub errors: Vec<NotEvaluated>,
    #[serde(default)]
    pub warnings: Vec<PolicyWarning>,
    #[serde(default)]
    pub plan_redacted: bool,
}

/// A likely mistake in a policy.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PolicyWarning {
    pub policy: String,
    pub text: String,
}

/// Something that a policy found.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PolicyFinding {
    pub policy: String,
    pub severity: String,
    pub message: String,
    pub resource: Option<String>,
}

/// A policy that could not be evaluated.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct NotEvaluated {
    pub policy: Option<String>,
    pub reason: String,
}

/// The result of unit tests.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PolicyVerification {
    pub ok: bool,
    pub reason: Option<String>,
    #[serde(default)]
    pub tests: Vec<PolicyTestOutcome>,
}

/// How one unit test ended.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct PolicyTestOutcome {
    pub name: String,
    pub outcome: String,
    pub reason: Option<String>,
}
