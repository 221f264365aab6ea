//! Gates as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::ids::{GateWaiverId, UserId, WorkspaceId};
use crate::text::words;

words! {
    /// Type of gate: a check that a run must pass before it can be applied.
    GateKind {
        /// Known mistakes in the code.
        Scan => "scan",
        /// Policies over the plan.
        Policy => "policy",
        /// What the plan adds to the monthly cost.
        Budget => "budget",
    }
}

impl GateKind {
    /// In the order in which they are asked.
    pub const ALL: [Self; 3] = [Self::Scan, Self::Policy, Self::Budget];
}

words! {
    /// Enforcement mode of a gate.
    GateMode {
        /// It is not asked.
        Off => "off",
        /// What it finds is shown.
        Warn => "warn",
        /// What it finds ends the run, and so does everything that keeps it from looking.
        Enforce => "enforce",
    }
}

words! {
    /// Severity of a finding.
    Severity {
        /// It closes the gate.
        Block => "block",
        /// People should see it.
        Warn => "warn",
        /// For the record.
        Info => "info",
    }
}

words! {
    /// Outcome of a gate for a run.
    Verdict {
        /// Nobody asked it.
        Off => "off",
        /// It found nothing that weighs.
        Passed => "passed",
        /// It found something that people should see.
        Warned => "warned",
        /// It found something that closes it.
        Violated => "violated",
        /// It could not look: never the same as having found nothing.
        Broken => "broken",
    }
}

impl Default for Severity {
    /// Whoever does not say, means it.
    fn default() -> Self {
        Self::Block
    }
}

/// Gate modes in effect for an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GateModes {
    /// Mode of the security scan gate.
    pub scan: GateMode,
    /// Mode of the policy gate.
    pub policy: GateMode,
    /// Mode of the budget gate.
    pub budget: GateMode,
}

impl GateModes {
    /// No gate is asked.
    pub const OFF: Self = Self { scan: GateMode::Off, policy: GateMode::Off, budget: GateMode::Off };

    /// The mode of one gate.
    pub fn of(&self, gate: GateKind) -> GateMode {
        match gate {
            GateKind::Scan => self.scan,
            GateKind::Policy => self.policy,
            GateKind::Budget => self.budget,
        }
    }
}

/// Waiver that applies to a finding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Waived {
    /// Justification given for the waiver.
    pub reason: String,
    /// Waiver ID; absent if a comment in the code, the baseline or the deletion of the resource waives the finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiver_id: Option<GateWaiverId>,
}

/// Issue reported by a gate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Finding {
    /// Violated rule: a check ID, or a policy and its rule.
    pub rule: String,
    /// Severity of the finding.
    pub severity: Severity,
    /// Description of the issue.
    pub message: String,
    /// Address of the affected resource, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// File in the repository, with the line number if known, such as `main.tf:12`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// Link to the rule's documentation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guideline: Option<String>,
    /// Present if the finding is waived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waived: Option<Waived>,
}

/// Number of findings by severity. Waived findings are counted separately.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FindingCounts {
    /// Number of blocking findings.
    pub block: u32,
    /// Number of warnings.
    pub warn: u32,
    /// Number of informational findings.
    pub info: u32,
    /// Number of waived findings.
    pub waived: u32,
}

/// Result of a gate, without its findings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GateResult {
    /// Gate type.
    pub gate: GateKind,
    /// Mode in which the gate ran.
    pub mode: GateMode,
    /// Outcome of the gate.
    pub verdict: Verdict,
    /// Number of findings by severity.
    pub counts: FindingCounts,
    /// Reason that the check did not complete, or an additional note; at most 300 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

impl GateResult {
    /// Whether the gate was to keep out what does not pass, and that did not.
    pub fn is_closed(&self) -> bool {
        self.mode == GateMode::Enforce && !matches!(self.verdict, Verdict::Passed | Verdict::Warned)
    }

    /// Whether this stored result passes a Helm chart that was not scanned. No other passed scan has a reason.
    pub fn is_unscanned_pass(&self) -> bool {
        self.gate == GateKind::Scan && self.verdict == Verdict::Passed && self.reason.is_some()
    }

    /// Turns an [unscanned pass](Self::is_unscanned_pass) into a check that did not complete.
    #[must_use]
    pub fn corrected(self) -> Self {
        if !self.is_unscanned_pass() {
            return self;
        }
        let reason = Some("the executor is too old to scan Helm charts; upgrade it".to_owned());
        Self { verdict: Verdict::Broken, reason, ..self }
    }

    /// The verdict in a few words.
    pub fn describe(&self) -> String {
        let counted = |count: u32, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        match self.verdict {
            Verdict::Off => "it was not checked".to_owned(),
            Verdict::Passed => "passed".to_owned(),
            Verdict::Warned => counted(self.counts.warn, "warning"),
            Verdict::Violated => counted(self.counts.block, "blocking finding"),
            Verdict::Broken => {
                format!(
                    "the check did not complete: {}",
                    self.reason.as_deref().unwrap_or("no reason was given")
                )
            }
        }
    }
}

/// Result of a gate with its findings. The `gate_results` artifact is a list of these.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GateReport {
    /// Gate result.
    #[serde(flatten)]
    pub result: GateResult,
    /// Findings, highest severity first.
    pub findings: Vec<Finding>,
    /// Number of findings omitted from the list.
    pub findings_left_out: u32,
}

/// Temporary exemption from a gate rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Waiver {
    /// Waiver ID.
    pub id: GateWaiverId,
    /// Workspace that the waiver applies to; `null` for all workspaces in the business unit.
    pub workspace_id: Option<WorkspaceId>,
    /// Gate that the waiver applies to: `scan` or `policy`. The budget gate cannot be waived.
    pub gate: GateKind,
    /// Rule name as shown in findings; `*` is a wildcard.
    pub rule: String,
    /// Limits the waiver to matching resource addresses; `*` is a wildcard.
    pub resource: Option<String>,
    /// Justification for the waiver.
    pub reason: String,
    /// Expiry time.
    pub expires_at: DateTime<Utc>,
    /// User who created the waiver.
    pub created_by: Option<UserId>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
}
