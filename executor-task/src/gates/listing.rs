//! A gate's report in the log. Accepted and advisory findings recur in every plan, so they are only counted.

use std::collections::HashSet;

use plumbline_formats::gates::{Finding, GateReport, Severity};
use plumbline_formats::scans::is_advisory;

use crate::logs::Log;

/// Logs the verdict, and the entries that the `earlier` report of the same gate did not have.
pub(super) fn show(report: &GateReport, earlier: Option<&GateReport>, log: &Log) {
    let shown: HashSet<Vec<String>> = earlier.into_iter().flat_map(entries).collect();
    for line in entries(report).into_iter().filter(|entry| !shown.contains(entry)).flatten() {
        log.line(&line);
    }
    log.line(&format!("The {} gate: {}", report.result.gate, report.result.describe()));
}

/// The lines of each listed finding, and of the counts.
fn entries(report: &GateReport) -> Vec<Vec<String>> {
    let open = report.findings.iter().filter(|finding| finding.waived.is_none());
    let (advisory, listed): (Vec<&Finding>, Vec<&Finding>) =
        open.partition(|finding| finding.severity == Severity::Warn && is_advisory(&finding.rule));
    let mut entries = Vec::from_iter(listed.into_iter().map(describe));
    if report.findings_left_out > 0 {
        entries.push(vec![format!("… and {} more", report.findings_left_out)]);
    }
    let waived = report.result.counts.waived as usize;
    for (count, kind) in [(advisory.len(), "advisory"), (waived, "accepted or waived")] {
        if count > 0 {
            let noun = if count == 1 { "finding" } else { "findings" };
            entries.push(vec![format!("{count} {kind} {noun}; see the findings of the run")]);
        }
    }
    entries
}

fn describe(finding: &Finding) -> Vec<String> {
    let word = match finding.severity {
        Severity::Block => "BLOCKING",
        Severity::Warn => "warning",
        Severity::Info => "info",
    };
    let about = [&finding.place, &finding.resource].into_iter().flatten();
    let about: String = about.map(|part| format!(" {part}")).collect();
    let mut lines = vec![format!("{word} {}{about}: {}", finding.rule, finding.message)];
    lines.extend(finding.guideline.as_ref().map(|guideline| format!("       see {guideline}")));
    lines
}
