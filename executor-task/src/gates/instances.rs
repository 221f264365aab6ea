//! The gates of a catalog instance. It has no run, so its findings are reported as lines of text.

use std::collections::BTreeSet;

use plumbline_formats::gates::{
    self, Acceptable, BaselineFinding, Finding, GateKind, GateMode, GateReport, Severity, Verdict,
};
use plumbline_formats::protocol::{InstanceFindings, StepStatus};
use plumbline_formats::releases::ReleaseName;
use plumbline_formats::shapes::with_placeholders;
use reqwest::Method;

use super::{Found, Gates, assess};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Report, Session, report};

/// Findings that a refusal quotes for each gate.
const QUOTED_MAX: usize = 3;

impl<'a> Gates<'a> {
    pub(crate) fn of_instance(session: &'a Session, log: &'a Log, release: &'a ReleaseName) -> Self {
        Self { instance: Some((log, release)), ..Self::new(session) }
    }

    pub(super) async fn ask_for_instance<F: Into<Found>>(
        &mut self,
        gate: GateKind,
        log: &Log,
        release: &ReleaseName,
        look: impl AsyncFnOnce(&Log, &mut Report) -> Result<F, StepError>,
    ) -> Result<(), StepError> {
        let settings = &self.session.bundle.gates;
        let mode = settings.modes.of(gate);
        if mode == GateMode::Off {
            return Ok(());
        }
        let Found { mut findings, mut errors } =
            Found::of(look(log, &mut report(StepStatus::Running)).await)?;
        // One waiver then covers every instance, and a preview can group them.
        let texts = findings.iter_mut().flat_map(|one| one.resource.iter_mut().chain([&mut one.message]));
        for text in texts.chain(&mut errors) {
            let redacted = self.session.secrets.redact_text(text);
            *text =
                with_placeholders(redacted.as_ref().unwrap_or(text), &release.name, Some(&release.namespace));
        }
        let findings = assess(self.session, gate, findings);
        self.reports.push(gates::conclude_partly(gate, mode, findings, &errors));
        Ok(())
    }

    /// The findings that fail the scan, as far as a baseline can contain them.
    pub(crate) fn unaccepted(&self) -> BTreeSet<BaselineFinding> {
        let failed =
            self.reports.iter().filter(|one| one.result.gate == GateKind::Scan && one.result.is_closed());
        failed.flat_map(|scan| Acceptable::of(scan).findings).collect()
    }

    /// Reports the findings. Returns why the operation is refused, if a gate failed.
    pub(crate) async fn finish_instance(self) -> Result<Option<String>, StepError> {
        let lines: Vec<String> = self.reports.iter().flat_map(lines).collect();
        if !lines.is_empty() {
            self.session.callback.tell(Method::POST, "findings", &InstanceFindings { lines }).await?;
        }
        let failed: Vec<String> =
            self.reports.iter().filter(|one| one.result.is_closed()).map(refusal).collect();
        let remedy = "Nothing was changed. A catalog admin can accept or waive the findings";
        Ok((!failed.is_empty()).then(|| format!("{}. {remedy}", failed.join("; "))))
    }
}

/// Without waived and informational findings, which need no attention.
fn lines(report: &GateReport) -> Vec<String> {
    // Two gates, each with a line for its failure and a line for the remainder.
    const LISTED_MAX: usize = InstanceFindings::LINES_MAX / 2 - 2;
    let result = &report.result;
    let line = |blocks: bool, text: String| {
        let word = if blocks && result.is_closed() { "Blocking" } else { "Warning" };
        format!("{word} ({}): {text}", result.gate)
    };
    let broken = (result.verdict == Verdict::Broken).then(|| line(true, result.describe()));
    let open = report.findings.iter().filter(|one| one.waived.is_none() && one.severity != Severity::Info);
    let listed = open.take(LISTED_MAX).map(|one| line(gates::is_blocking(one), describe(one)));
    let more = (result.counts.block as usize + result.counts.warn as usize).saturating_sub(LISTED_MAX);
    let more = (more > 0).then(|| line(false, format!("{more} more findings are not listed")));
    broken.into_iter().chain(listed).chain(more).collect()
}

fn refusal(report: &GateReport) -> String {
    let blocking = report.findings.iter().filter(|one| gates::is_blocking(one));
    let quoted: Vec<String> = blocking.take(QUOTED_MAX).map(describe).collect();
    let quoted = if quoted.is_empty() { String::new() } else { format!(" ({})", quoted.join("; ")) };
    format!("the {} gate failed: {}{quoted}", report.result.gate, report.result.describe())
}

fn describe(finding: &Finding) -> String {
    let resource = finding.resource.as_ref().map(|resource| format!(" on {resource}")).unwrap_or_default();
    format!("{}{resource}: {}", finding.rule, finding.message)
}
