//! The result of a drift check, as the executor reports it: addresses and attribute paths, never values.

use std::collections::HashSet;

use serde::{Deserialize, Serialize};

use crate::plans::{PlanAction, PlanSummary};
use crate::text::words;

/// Findings in one report.
const FINDINGS_MAX: usize = 1_000;
/// Size of all findings as JSON. It leaves room for the rest of the request to `callback`.
const FINDINGS_BYTES_MAX: usize = 256 << 10;
/// Longest address, resource type or provider. An address must fit in a Postgres index entry.
const NAME_BYTES_MAX: usize = 1_024;
/// Attribute paths of one finding.
pub(super) const ATTRIBUTES_MAX: usize = 20;
/// Longest attribute path.
pub(super) const PATH_BYTES_MAX: usize = 200;

words! {
    /// Kind of drift.
    DriftType {
        /// Changed outside Terraform, and the next apply would act on the change.
        Modified => "modified",
        /// Deleted outside Terraform, and the next apply would create it again.
        Deleted => "deleted",
        /// Any other planned change: the code and the state disagree.
        Mismatch => "mismatch",
        /// Listed but not counted: drift that the plan leaves alone, a change that only follows from other drift, or what
        /// an unchanged Helm chart renders differently.
        Tolerated => "tolerated",
    }
}

impl DriftType {
    /// Whether it makes a workspace drifted.
    pub fn is_counted(self) -> bool {
        self != Self::Tolerated
    }
}

/// One resource that differs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ResourceDrift {
    /// Resource address.
    pub address: String,
    /// Resource type.
    pub resource_type: String,
    /// Provider source address; empty for an output, and for an object of a Helm release.
    pub provider: String,
    /// Kind of drift.
    pub drift_type: DriftType,
    /// What the next apply would do.
    pub planned_action: PlanAction,
    /// The first attribute paths that differ. A path ends at a sensitive value.
    pub attributes: Vec<String>,
}

impl ResourceDrift {
    fn is_valid(&self) -> bool {
        let fits = |text: &str, bytes_max: usize| text.len() <= bytes_max && !text.contains(char::is_control);
        [&self.address, &self.resource_type, &self.provider].iter().all(|name| fits(name, NAME_BYTES_MAX))
            && self.attributes.len() <= ATTRIBUTES_MAX
            && self.attributes.iter().all(|path| fits(path, PATH_BYTES_MAX))
    }
}

/// What one plan found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlanDrift {
    /// Number of modified resources, listed or not.
    pub modified: u32,
    /// Number of deleted resources, listed or not.
    pub deleted: u32,
    /// Number of mismatched resources, listed or not.
    pub mismatch: u32,
    /// At most one finding per address, counted kinds first.
    pub findings: Vec<ResourceDrift>,
    /// Whether `findings` is incomplete.
    pub is_truncated: bool,
}

impl PlanDrift {
    /// Counts all findings and keeps those that fit.
    pub(super) fn of(mut all: Vec<ResourceDrift>) -> Self {
        let ([modified, deleted, mismatch], total) = (count(&all), all.len());
        all.sort_by_key(|finding| finding.drift_type);
        // Removing a secret can make two addresses equal.
        let mut addresses = HashSet::new();
        all.retain(|finding| finding.is_valid() && addresses.insert(finding.address.clone()));
        all.truncate(fitting(&all));
        Self { modified, deleted, mismatch, is_truncated: all.len() < total, findings: all }
    }

    /// An estimate for executors that report no findings. A summary cannot tell deleted resources from modified ones.
    pub fn from_summary(plan: &PlanSummary) -> Self {
        let kinds = [plan.add, plan.change, plan.destroy, plan.forget, plan.unknown, plan.import, plan.moved];
        let planned = kinds.into_iter().fold(0_u32, u32::saturating_add).saturating_sub(plan.replace);
        let mismatch = planned.saturating_sub(plan.drift);
        Self { modified: plan.drift, mismatch, is_truncated: true, ..Self::default() }
    }

    /// Modified, deleted and mismatched resources, in this order.
    pub fn counts(&self) -> [u32; 3] {
        [self.modified, self.deleted, self.mismatch]
    }

    /// Whether any finding counts.
    pub fn has_drift(&self) -> bool {
        self.counts() != [0; 3]
    }

    /// Checks a report that an executor sent. The error is the reason for refusing it.
    pub fn check(&self) -> Result<(), &'static str> {
        let findings = &self.findings;
        if fitting(findings) < findings.len() || !findings.iter().all(ResourceDrift::is_valid) {
            return Err("the findings exceed a size limit or contain control characters");
        }
        if findings.iter().map(|finding| &finding.address).collect::<HashSet<_>>().len() < findings.len() {
            return Err("an address is listed twice");
        }
        let agrees = |(listed, all): (u32, u32)| {
            i32::try_from(all).is_ok() && (listed == all || (self.is_truncated && listed < all))
        };
        if !count(findings).into_iter().zip(self.counts()).all(agrees) {
            return Err("the counts do not match the findings");
        }
        Ok(())
    }
}

fn count(findings: &[ResourceDrift]) -> [u32; 3] {
    [DriftType::Modified, DriftType::Deleted, DriftType::Mismatch].map(|kind| {
        u32::try_from(findings.iter().filter(|finding| finding.drift_type == kind).count())
            .unwrap_or(u32::MAX)
    })
}

/// How many of the first findings fit in a report.
fn fitting(findings: &[ResourceDrift]) -> usize {
    let mut bytes = 0;
    let fits = |finding: &&ResourceDrift| {
        bytes += serde_json::json!(finding).to_string().len();
        bytes <= FINDINGS_BYTES_MAX
    };
    findings.iter().take(FINDINGS_MAX).take_while(fits).count()
}
