//! Gates as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{GateWaiverId, UserId, WorkspaceId};
use crate::formats::text::words;

words! {
    /// One gate.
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
    /// How a gate takes what it finds.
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
    /// How much a finding weighs.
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
    /// What a gate says of a run.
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

/// The modes of all gates, as one attempt was given them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GateModes {
    /// Of the scan.
    pub scan: GateMode,
    /// Of the policies.
    pub policy: GateMode,
    /// Of the budget.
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

/// Why a finding does not count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Waived {
    /// In the words of whoever waived it.
    pub reason: String,
    /// The waiver; `None` if the code itself says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiver_id: Option<GateWaiverId>,
}

/// Something that a gate found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Finding {
    /// What was broken: the id of a check, or a policy and its rule.
    pub rule: String,
    /// How much it weighs.
    pub severity: Severity,
    /// In a sentence.
    pub message: String,
    /// The address of the resource, where it is about one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The file in the repository, with the line if it is known: `main.tf:12`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// Where to read more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guideline: Option<String>,
    /// Set if it does not count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waived: Option<Waived>,
}

/// How many findings there are of each weight. Waived ones stand apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FindingCounts {
    /// Those that close the gate.
    pub block: u32,
    /// Those that people should see.
    pub warn: u32,
    /// Those for the record.
    pub info: u32,
    /// Those that do not count.
    pub waived: u32,
}

/// What one gate says, without its findings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GateResult {
    /// Which gate.
    pub gate: GateKind,
    /// How it was asked.
    pub mode: GateMode,
    /// What it says.
    pub verdict: Verdict,
    /// What it found.
    pub counts: FindingCounts,
    /// Why it could not look, or what it wants people to know; at most 300 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

impl GateResult {
    /// Whether the gate was to keep out what does not pass, and that did not.
    pub fn is_closed(&self) -> bool {
        self.mode == GateMode::Enforce && !matches!(self.verdict, Verdict::Passed | Verdict::Warned)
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

/// One gate's result with its findings: an element of the artifact `gate_results`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GateReport {
    /// The result.
    #[serde(flatten)]
    pub result: GateResult,
    /// What was found, the heaviest first.
    pub findings: Vec<Finding>,
    /// How many more there are.
    pub findings_left_out: u32,
}

/// Findings that do not count for a while, because a person said so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Waiver {
    /// Its id.
    pub id: GateWaiverId,
    /// Where it holds; `None`: in every workspace of the business unit.
    pub workspace_id: Option<WorkspaceId>,
    /// Of which gate: `scan` or `policy`. A budget is changed, not waived.
    pub gate: GateKind,
    /// The rule, as findings name it; `*` stands for any characters.
    pub rule: String,
    /// Only for resources with such an address; `*` stands for any characters.
    pub resource: Option<String>,
    /// Why.
    pub reason: String,
    /// Until when it holds.
    pub expires_at: DateTime<Utc>,
    /// Who said so.
    pub created_by: Option<UserId>,
    /// When.
    pub created_at: DateTime<Utc>,
}
