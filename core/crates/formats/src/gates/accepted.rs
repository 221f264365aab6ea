//! Which scan findings a baseline can contain, and which ones it matches.

use std::collections::{BTreeSet, HashMap};

use serde::{Deserialize, Serialize};

use super::{Finding, GateKind, GateReport, Severity, Waived, waive};
use crate::ids::{PullRequestId, RunId};
use crate::protocol::{AcceptedFindings, GateSettings};
use crate::scans::OBJECT_NOT_SCANNED;
use crate::text::is_line;

/// These rules report code that was not scanned. Accepting one would permanently hide every finding in that code.
const UNSCANNED_RULES: [&str; 4] =
    ["module-not-scanned", OBJECT_NOT_SCANNED, "unreadable-file", "scanner-error"];

/// One rule on one resource, as a baseline identifies a finding.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BaselineFinding {
    /// Rule name.
    pub rule: String,
    /// Resource address, or the file if the finding has no resource.
    pub resource: String,
}

/// Result of accepting a run's blocking scan findings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BaselineChange {
    /// Run that reported the findings.
    pub run_id: RunId,
    /// Branch that the run scanned.
    pub branch: String,
    /// Pull request that the run belongs to, if any.
    pub pull_request_id: Option<PullRequestId>,
    /// Findings that were added to the baseline, or would be in a dry run.
    pub accepted: Vec<BaselineFinding>,
    /// Number of blocking findings that cannot be accepted, such as code that was not scanned.
    pub not_acceptable: u32,
    /// Number of blocking findings that the run did not store. Plan again and accept again to add them.
    pub not_listed: u32,
}

/// The rule and the resource (or file) that identify a finding in a baseline. `None` if it cannot be accepted.
pub fn baseline_key(finding: &Finding) -> Option<(&str, &str)> {
    let rule = finding.rule.as_str();
    let resource = finding.resource.as_deref().or_else(|| finding.place.as_deref().map(without_line))?;
    // A longer text is stored truncated, and would never match.
    let is_complete = |text| is_line(text, super::rules::TEXT_CHARS_MAX);
    (!UNSCANNED_RULES.contains(&rule) && is_complete(rule) && is_complete(resource))
        .then_some((rule, resource))
}

fn without_line(place: &str) -> &str {
    match place.rsplit_once(':') {
        Some((file, line)) if line.parse::<u32>().is_ok() => file,
        _ => place,
    }
}

/// The blocking findings of a scan, divided by whether a baseline can contain them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Acceptable {
    /// Those that it can contain.
    pub findings: BTreeSet<BaselineFinding>,
    /// See [`BaselineChange::not_acceptable`].
    pub not_acceptable: u32,
    /// See [`BaselineChange::not_listed`].
    pub not_listed: u32,
}

impl Acceptable {
    /// Waived findings are left out, so that a temporary waiver does not become permanent.
    pub fn of(scan: &GateReport) -> Self {
        let mut found = Self { not_listed: scan.result.counts.block, ..Self::default() };
        for finding in scan.findings.iter().filter(|finding| is_blocking(finding)) {
            found.not_listed = found.not_listed.saturating_sub(1);
            match baseline_key(finding) {
                Some((rule, resource)) => {
                    found.findings.insert(BaselineFinding { rule: rule.into(), resource: resource.into() });
                }
                None => found.not_acceptable += 1,
            }
        }
        found
    }
}

/// Whether a finding fails an enforced gate.
pub fn is_blocking(finding: &Finding) -> bool {
    finding.severity == Severity::Block && finding.waived.is_none()
}

/// Marks the findings that the workspace's baseline or a waiver covers.
pub fn exempt(gate: GateKind, mut findings: Vec<Finding>, settings: &GateSettings) -> Vec<Finding> {
    if gate == GateKind::Scan {
        mark_accepted(&mut findings, &settings.baseline);
    }
    waive(gate, findings, &settings.waivers)
}

fn mark_accepted(findings: &mut [Finding], baseline: &[AcceptedFindings]) {
    let mut reasons = HashMap::new();
    for group in baseline {
        for (rule, resource) in &group.findings {
            reasons.insert((rule.as_str(), resource.as_str()), group.reason.as_str());
        }
    }
    for finding in findings.iter_mut().filter(|finding| finding.waived.is_none()) {
        let reason = baseline_key(finding).and_then(|(rule, resource)| {
            // The source scan names no resources in JSON files, so such an entry names the file.
            let by_file = || reasons.get(&(rule, without_line(finding.place.as_deref()?)));
            reasons.get(&(rule, resource)).or_else(by_file).map(|why| format!("baseline: {why}"))
        });
        finding.waived = reason.map(|reason| Waived { reason, waiver_id: None });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gates::{FINDINGS_MAX, GateMode, Verdict, conclude};

    fn finding(rule: &str, resource: Option<&str>, place: &str) -> Finding {
        Finding {
            rule: rule.into(),
            severity: Severity::Block,
            message: "not encrypted".into(),
            resource: resource.map(str::to_owned),
            place: Some(place.into()),
            guideline: None,
            waived: None,
        }
    }

    fn scan(findings: &[Finding], settings: &GateSettings) -> GateReport {
        conclude(GateKind::Scan, GateMode::Enforce, Ok(exempt(GateKind::Scan, findings.to_vec(), settings)))
    }

    /// Scans, and adds the result to the baseline.
    fn accept(findings: &[Finding], settings: &mut GateSettings) -> Acceptable {
        let found = Acceptable::of(&scan(findings, settings));
        let findings = found.findings.iter().map(|one| (one.rule.clone(), one.resource.clone())).collect();
        settings.baseline.push(AcceptedFindings { reason: "legacy".into(), findings });
        found
    }

    #[test]
    fn a_baseline_entry_matches_one_scan_rule_on_one_resource_at_any_line() {
        let mut settings = GateSettings::off();
        let starred = finding("CKV_1", Some("a.b[\"*\"]"), "main.tf:1");
        accept(&[starred.clone(), finding("CKV_1", None, "main.tf.json:1")], &mut settings);
        for (later, is_accepted) in [
            (finding("CKV_1", Some("a.b[\"*\"]"), "moved.tf:9"), true),
            (finding("CKV_1", Some("a.b[\"new\"]"), "main.tf:1"), false),
            (finding("CKV_10", Some("a.b[\"*\"]"), "main.tf:1"), false),
            (finding("CKV_1", None, "main.tf.json:9"), true),
            (finding("CKV_1", Some("a.planned"), "main.tf.json"), true),
            (finding("CKV_1", None, "other.tf.json:1"), false),
        ] {
            let waived = scan(std::slice::from_ref(&later), &settings).findings.remove(0).waived;
            let reason = waived.map(|waived| waived.reason);
            assert_eq!(reason.as_deref(), is_accepted.then_some("baseline: legacy"), "{later:?}");
        }
        assert_eq!(exempt(GateKind::Policy, vec![starred], &settings)[0].waived, None);
    }

    #[test]
    fn unscanned_code_truncated_addresses_and_findings_that_do_not_block_are_not_accepted() {
        let waived = Some(Waived { reason: "for a week".into(), waiver_id: None });
        let findings = [
            finding("module-not-scanned", Some("module.a"), "main.tf"),
            finding("unreadable-file", None, "main.tofu"),
            finding("CKV_1", Some(&"a".repeat(600)), "main.tf:1"),
            Finding { severity: Severity::Warn, ..finding("CKV_2", Some("a.b"), "main.tf:1") },
            Finding { waived, ..finding("CKV_3", Some("a.b"), "main.tf:1") },
        ];
        let found = accept(&findings, &mut GateSettings::off());
        assert_eq!(found, Acceptable { not_acceptable: 3, ..Acceptable::default() });
    }

    #[test]
    fn accepting_again_adds_the_findings_that_the_first_run_did_not_store() {
        let numbered = |n| finding("CKV_1", Some(&format!("a.b{n}")), "main.tf:1");
        let findings: Vec<Finding> = (0..FINDINGS_MAX + 7).map(numbered).collect();
        let mut settings = GateSettings::off();
        for expected in [(FINDINGS_MAX, 7), (7, 0)] {
            let found = accept(&findings, &mut settings);
            assert_eq!((found.findings.len(), found.not_listed), expected);
        }
        assert_eq!(scan(&findings, &settings).result.verdict, Verdict::Passed);
    }
}
