//! Policies as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::delivery::gates::Severity;
use crate::formats::ids::{BusinessUnitId, PolicyId, RunId, UserId};

/// What became of the look at a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckStatus {
    /// It was not looked at yet.
    Waiting,
    /// Runs may evaluate it.
    Passed,
    /// It can never be evaluated.
    Refused,
}

impl CheckStatus {
    /// The word in the database and on the wire.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Passed => "passed",
            Self::Refused => "refused",
        }
    }

    /// `None` for an unknown word.
    pub fn parse(word: &str) -> Option<Self> {
        [Self::Waiting, Self::Passed, Self::Refused].into_iter().find(|status| status.as_str() == word)
    }
}

/// What a look at a version found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicyCheck {
    /// Whether runs may evaluate it.
    pub status: CheckStatus,
    /// Why it was refused.
    pub reason: Option<String>,
    /// What is probably not meant so.
    pub warnings: Vec<String>,
}

/// One saved version, without its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicyVersion {
    /// From 1; the newest is the `ETag` of the policy.
    pub version: i32,
    /// What it is for.
    pub description: Option<String>,
    /// How much its findings weigh.
    pub severity: Severity,
    /// Whether runs evaluate the policy.
    pub enabled: bool,
    /// What was found when it was looked at.
    pub check: PolicyCheck,
    /// The older version whose text it has, if it was restored.
    pub restored_from: Option<i32>,
    /// Who saved it.
    pub changed_by: Option<UserId>,
    /// When.
    pub changed_at: DateTime<Utc>,
}

/// The text of a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicySource {
    /// The policy, in Rego.
    pub rego: String,
    /// Its unit tests.
    pub tests_rego: Option<String>,
}

/// A version with its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicyVersionSource {
    /// The version.
    #[serde(flatten)]
    pub version: PolicyVersion,
    /// Its text.
    #[serde(flatten)]
    pub source: PolicySource,
}

/// A policy: its newest version, and which one runs evaluate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct Policy {
    /// Its id.
    pub id: PolicyId,
    /// Whose it is.
    pub business_unit_id: BusinessUnitId,
    /// Its name, once in the unit.
    pub name: String,
    /// The version whose text runs evaluate: the newest that passed its check. Absent if none has yet.
    pub version_in_use: Option<i32>,
    /// When it was made.
    pub created_at: DateTime<Utc>,
    /// What was saved last.
    #[serde(flatten)]
    pub newest: PolicyVersion,
}

/// A policy with the text of its newest version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct PolicyWithSource {
    /// The policy.
    #[serde(flatten)]
    pub policy: Policy,
    /// The text.
    #[serde(flatten)]
    pub source: PolicySource,
}

/// A policy to store.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPolicy {
    /// 1 to 120 characters, once in the unit.
    pub name: String,
    /// At most 500 characters.
    #[serde(default)]
    pub description: Option<String>,
    /// How much its findings weigh; `block` if absent.
    #[serde(default)]
    pub severity: Severity,
    /// Whether runs evaluate it; yes if absent.
    #[serde(default = "yes")]
    pub enabled: bool,
    /// The policy, in Rego: rules named `deny`, `violation` or `warn`, as conftest has them. At most 64 KiB.
    pub rego: String,
    /// Its unit tests: rules whose names begin with `test_`.
    #[serde(default)]
    pub tests_rego: Option<String>,
}

fn yes() -> bool {
    true
}

/// What to change of a policy; what is absent stays.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(missing_docs, reason = "the fields are those of a new policy")]
pub struct PolicyChange {
    #[serde(default)]
    pub name: Option<String>,
    /// Empty removes it.
    #[serde(default)]
    pub description: Option<String>,
    #[serde(default)]
    pub severity: Option<Severity>,
    #[serde(default)]
    pub enabled: Option<bool>,
    #[serde(default)]
    pub rego: Option<String>,
    /// Empty removes them.
    #[serde(default)]
    pub tests_rego: Option<String>,
}

/// Evaluate policies over a plan, without consequences.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestPolicies {
    /// Over the plan of this run.
    #[serde(default)]
    pub run_id: Option<RunId>,
    /// Over this plan: what `terraform show -json` prints. What it marks as sensitive is hidden from the policies.
    #[serde(default)]
    pub plan_json: Option<Value>,
    /// Policies to evaluate, each in its newest version. Absent, and without `rego`: those that runs evaluate now.
    #[serde(default)]
    pub policy_ids: Option<Vec<PolicyId>>,
    /// A policy that is not saved.
    #[serde(default)]
    pub rego: Option<String>,
    /// How much its findings weigh.
    #[serde(default)]
    pub rego_severity: Severity,
    /// Those that come with Plumbline, too.
    #[serde(default)]
    pub bundled: bool,
    /// What policies see as `input.plumbline.allow_destroy`.
    #[serde(default)]
    pub allow_destroy: bool,
}

/// Run unit tests of a policy that need not be saved.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyPolicy {
    /// The policy.
    pub rego: String,
    /// Its unit tests.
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
