//! The result of a gate that has findings and also failed in part.

use super::rules::{REASON_CHARS_MAX, conclude};
use super::{Finding, GateKind, GateMode, GateReport, Verdict};
use crate::text::truncate;

/// Like [`conclude`], but keeps the findings when there are errors. Any error makes the gate broken, because the
/// findings may be incomplete. The reason is the first error and the number of further errors.
pub fn conclude_partly(
    gate: GateKind,
    mode: GateMode,
    findings: Vec<Finding>,
    errors: &[String],
) -> GateReport {
    let mut report = conclude(gate, mode, Ok(findings));
    let Some((first, others)) = errors.split_first() else { return report };
    let more = if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
    let first = truncate(first, REASON_CHARS_MAX - more.len());
    report.result.reason = Some(first + &more);
    if mode != GateMode::Off {
        report.result.verdict = Verdict::Broken;
    }
    report
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gates::Severity;

    #[test]
    fn an_error_breaks_the_gate_and_keeps_its_findings() {
        let findings = vec![Finding {
            rule: "tags/main.warn".into(),
            severity: Severity::Warn,
            message: "no owner".into(),
            resource: None,
            place: None,
            guideline: None,
            waived: None,
        }];
        let with = |errors: &[String]| {
            conclude_partly(GateKind::Policy, GateMode::Enforce, findings.clone(), errors)
        };
        assert_eq!(with(&[]), conclude(GateKind::Policy, GateMode::Enforce, Ok(findings.clone())));

        let report = with(&["é".repeat(1_000), "timed out".into()]);
        assert!(report.result.is_closed());
        assert_eq!((report.result.verdict, report.result.counts.warn), (Verdict::Broken, 1));
        assert_eq!(report.findings, findings);
        let reason = report.result.reason.unwrap();
        assert!(reason.ends_with("é (and 1 more)") && reason.chars().count() == REASON_CHARS_MAX, "{reason}");
    }
}
