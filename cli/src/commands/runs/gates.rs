//! The findings of a run's gates.

use plumbline_core::delivery::gates::Finding;
use serde::Deserialize;

use super::failed_gate;
use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

#[derive(Deserialize)]
pub(super) struct RunFindings {
    pub(super) items: Vec<GateReport>,
    #[serde(default)]
    pub(super) is_scan_accepted: bool,
}

#[derive(Deserialize)]
pub(super) struct GateReport {
    pub(super) gate: String,
    #[serde(default)]
    pub(super) mode: String,
    pub(super) verdict: String,
    pub(super) reason: Option<String>,
    #[serde(default)]
    pub(super) counts: Counts,
    pub(super) findings: Vec<Finding>,
    #[serde(default)]
    findings_left_out: u64,
}

#[derive(Default, Deserialize)]
pub(super) struct Counts {
    pub(super) block: usize,
}

impl GateReport {
    /// Whether this result fails an enforced gate.
    pub(super) fn has_failed(&self) -> bool {
        matches!(self.verdict.as_str(), "violated" | "broken")
    }
}

/// `plumb run findings`
pub(super) async fn findings(app: &App, run: &str) -> anyhow::Result<Outcome> {
    let found = app.client.call(routes::LIST_FINDINGS, [run]).send().await?;
    if app.screen.json {
        app.screen.document(&found)?;
        return Ok(Outcome::Done);
    }
    let found = found.read::<RunFindings>()?;
    print_table(&app.screen, &found.items)?;
    if found.items.iter().all(|report| report.findings.is_empty()) {
        super::expiry::note(app, run).await;
    }
    if found.items.iter().any(GateReport::has_failed) {
        let run = app.client.call(routes::GET_RUN, [run]).send().await?;
        if let Some(explanation) = failed_gate::explain(&run, &found) {
            app.screen.note(&format!("\n{}", app.named(&explanation).await));
        }
    }
    Ok(Outcome::Done)
}

fn print_table(screen: &Screen, reports: &[GateReport]) -> anyhow::Result<()> {
    let mut table = Table::new(&["GATE", "SEVERITY", "RULE", "LOCATION", "MESSAGE"]).shrinking("MESSAGE");
    for report in reports {
        let is_unlisted = report.findings.is_empty() && report.findings_left_out > 0;
        let count = is_unlisted.then(|| format!("Findings: {}", report.findings_left_out));
        if let Some(reason) = report.reason.clone().or(count) {
            table.row([report.gate.clone(), report.verdict.clone(), String::new(), String::new(), reason]);
        }
        for finding in report.findings.iter().cloned() {
            let (severity, message) = match finding.waived {
                Some(waived) => ("waived".into(), format!("{} ({})", finding.message, waived.reason)),
                None => (finding.severity.to_string(), finding.message),
            };
            let location = match (finding.resource, finding.place) {
                (Some(resource), Some(place)) => format!("{resource} ({place})"),
                (resource, place) => resource.or(place).unwrap_or_default(),
            };
            table.row([report.gate.clone(), severity, finding.rule, location, message]);
        }
    }
    let (off, checked): (Vec<_>, Vec<_>) = reports.iter().partition(|report| report.verdict == "off");
    table.print(
        screen,
        if checked.is_empty() { "No gate has reported a result for this run." } else { "No findings." },
        None,
    )?;
    for report in checked.iter().filter(|report| matches!(report.verdict.as_str(), "passed" | "warned")) {
        screen.note(&format!("The {} gate passed.", report.gate));
    }
    if !off.is_empty() {
        let names: Vec<&str> = off.iter().map(|report| report.gate.as_str()).collect();
        screen.tell(&format!("Gates that were off: {}.", names.join(", ")));
    }
    let left_out: u64 = reports
        .iter()
        .filter(|report| !report.findings.is_empty())
        .map(|report| report.findings_left_out)
        .sum();
    if left_out > 0 {
        screen.tell(&format!("{left_out} more findings are not shown."));
    }
    Ok(())
}
