//! Which checks are advisory, and how strictly one attempt treats its scan.
//!
//! Checkov has no severities offline, so `advisory.txt` names the advisory checks. Any other check is serious, so a new
//! check blocks until it is classified.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use crate::gates::{Finding, Severity};

/// The prefix and number of each check ID.
static ADVISORY: LazyLock<BTreeSet<(&str, &str)>> = LazyLock::new(|| {
    let lines = include_str!("advisory.txt").lines().filter(|line| !line.starts_with('#'));
    lines
        .filter_map(|line| line.split_once(' '))
        .flat_map(|(prefix, numbers)| numbers.split(' ').map(move |number| (prefix, number)))
        .collect()
});

/// What the server allows an attempt. The default is the strictest, so an executor may ignore these options.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ScanOptions {
    /// Whether the findings of advisory checks are only warnings.
    pub blocks_only_serious: bool,
    /// Whether to plan although the scan has failed. The run still fails.
    pub plans_when_blocked: bool,
}

impl ScanOptions {
    /// Gives the findings of a scan their severity.
    pub fn classify(self, findings: &mut [Finding]) {
        for finding in findings {
            if self.blocks_only_serious && finding.severity == Severity::Block && is_advisory(&finding.rule) {
                finding.severity = Severity::Warn;
            }
        }
    }
}

/// Whether a scan rule is advisory. An unknown check is serious, and so is a finding about unscanned code.
pub fn is_advisory(rule: &str) -> bool {
    rule.rsplit_once('_').is_some_and(|id| ADVISORY.contains(&id))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scans::checkov::finding;

    fn severity(rule: &str, blocks_only_serious: bool) -> Severity {
        let mut findings = [finding(rule, Severity::Block, "failed")];
        ScanOptions { blocks_only_serious, plans_when_blocked: false }.classify(&mut findings);
        findings[0].severity
    }

    #[test]
    fn a_private_bucket_a_log_group_and_an_encrypted_parameter_block_only_by_default() {
        let rules = "CKV_AWS_18 CKV_AWS_21 CKV_AWS_144 CKV_AWS_145 CKV2_AWS_6 CKV2_AWS_61 CKV2_AWS_62 \
                     CKV_AWS_66 CKV_AWS_158 CKV_AWS_338 CKV_AWS_337";
        for rule in rules.split(' ') {
            assert_eq!(
                (severity(rule, false), severity(rule, true)),
                (Severity::Block, Severity::Warn),
                "{rule}"
            );
        }
    }

    #[test]
    fn serious_checks_unknown_checks_and_unscanned_code_always_block() {
        let exposure = "CKV_AWS_20 CKV_AWS_24 CKV_AWS_53 CKV_AZURE_10 CKV_GCP_28";
        let access = "CKV_AWS_1 CKV_AWS_41 CKV_AWS_258 CKV_K8S_16 CKV_K8S_49";
        let encryption = "CKV_AWS_3 CKV_AWS_16 CKV2_AWS_34 CKV_AZURE_3 CKV_GCP_6";
        let unknown = "CKV_AWS_1800 CKV_AWS_ CKV_OCI_18 unreadable-file module-not-scanned scanner-error";
        for rule in [exposure, access, encryption, unknown].join(" ").split(' ') {
            assert_eq!(severity(rule, true), Severity::Block, "{rule}");
        }
    }

    #[test]
    fn the_advisory_list_has_only_check_ids() {
        for (prefix, number) in ADVISORY.iter() {
            assert!(prefix.starts_with("CKV") && number.parse::<u16>().is_ok(), "{prefix} {number}");
        }
    }
}
