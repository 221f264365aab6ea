//! What an executor needs to ask the gates, and what it says of them.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Source;
use crate::digest::Sha256Digest;
use crate::gates::{Finding, GateKind, GateModes, GateResult, Severity};
use crate::ids::GateWaiverId;

/// How the gates of one plan are to be asked.
#[derive(Clone, Serialize, Deserialize)]
pub struct GateSettings {
    /// Which are asked, and how they take what they find.
    pub modes: GateModes,
    /// Earlier scans that may be reused. `None` if the control plane does not cache scan results.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scan_results: Option<Vec<ScanResult>>,
    /// What does not count now.
    #[serde(default)]
    pub waivers: Vec<Waiver>,
    /// The workspace's accepted scan findings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub baseline: Vec<AcceptedFindings>,
    /// What policies are evaluated, unless they are off.
    #[serde(default)]
    pub policies: PolicySet,
    /// How costs are found.
    #[serde(default)]
    pub costs: CostSettings,
}

impl GateSettings {
    /// No gate is asked.
    pub fn off() -> Self {
        Self {
            modes: GateModes::OFF,
            scan_results: None,
            waivers: Vec::new(),
            baseline: Vec::new(),
            policies: PolicySet::default(),
            costs: CostSettings::default(),
        }
    }
}

/// Scan findings that were accepted for the same reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedFindings {
    /// The admin's justification.
    pub reason: String,
    /// Pairs of a rule and a resource address or file, without wildcards.
    pub findings: Vec<(String, String)>,
}

/// A finding that does not count, because a person said so. It has not expired when it is handed out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waiver {
    /// Its id.
    pub id: GateWaiverId,
    /// Of which gate.
    pub gate: GateKind,
    /// The rule, as findings name it; `*` stands for any characters.
    pub rule: String,
    /// Only for resources with such an address; `*` stands for any characters.
    pub resource: Option<String>,
    /// Why, in the words of whoever waived it.
    pub reason: String,
}

/// The policies of one run.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct PolicySet {
    /// How much those that come with Plumbline weigh; `None` leaves them out.
    pub bundled: Option<Severity>,
    /// The business unit's own.
    pub own: Vec<PolicyText>,
    /// A repository with more.
    pub repository: Option<PolicyRepository>,
    /// What policies see as `input.plumbline`.
    pub facts: Value,
}

/// One policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicyText {
    /// Its name.
    pub name: String,
    /// Which version of it.
    pub version: i32,
    /// How much its findings weigh.
    pub severity: Severity,
    /// The policy.
    pub rego: String,
}

/// Where more policies come from.
#[derive(Clone, Serialize, Deserialize)]
pub struct PolicyRepository {
    /// Where it is; its `working_dir` is the directory with the policies.
    pub source: Source,
    /// How much its findings weigh.
    pub severity: Severity,
}

/// How costs are found, and what they may be.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct CostSettings {
    /// The key that Infracost is asked with; `None`: the price catalogue says what things cost.
    pub infracost_key: Option<String>,
    /// The currency that is wanted.
    pub currency: String,
    /// What a plan may add to the monthly cost, in whole units of the currency; `None` is any amount.
    pub monthly_increase_max: Option<i64>,
}

/// `PUT scan-result`: the result of a complete scan, for later runs with the same input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ScanResult {
    /// Digest of the scanner's files, arguments, environment and installation.
    pub input_sha256: Sha256Digest,
    /// The findings before waivers. They contain no secrets.
    pub findings: Vec<Finding>,
}

impl ScanResult {
    /// Largest list of findings that is cached, as JSON.
    pub const BYTES_MAX: usize = 512 << 10;
}

/// `POST plan/blocked`: a gate is closed, and the run is over. The artifact `gate_results` must be committed before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlanBlocked {
    /// What was asked until then.
    pub gates: Vec<GateResult>,
    /// Digest of all results with their findings.
    pub gates_sha256: Sha256Digest,
}
