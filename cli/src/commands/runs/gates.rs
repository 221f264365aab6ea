//! What gates and people say of a run's plan.

use plumbline_core::delivery::approval_rules::RuleState;
use serde::Deserialize;

use crate::api::{Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Deserialize)]
struct GateReport {
    gate: String,
    verdict: String,
    reason: Option<String>,
    findings: Vec<Finding>,
    #[serde(default)]
    findings_left_out: u64,
}

#[derive(Deserialize)]
struct Finding {
    rule: String,
    severity: String,
    message: String,
    resource: Option<String>,
    place: Option<String>,
    waived: Option<Waived>,
}

#[derive(Deserialize)]
struct Waived {
    reason: String,
}

/// `plumb run findings`
pub(super) async fn findings(app: &App, run: &str) -> anyhow::Result<Outcome> {
    let found = app.client.call(routes::LIST_FINDINGS, [run]).send().await?;
    app.show(&found, |screen, page: Page<GateReport>| {
        let mut table = Table::new(&["GATE", "SEVERITY", "RULE", "LOCATION", "MESSAGE"]).shrinking("MESSAGE");
        let mut left_out = 0;
        for report in page.items {
            if let Some(reason) = report.reason {
                table.row([report.gate.clone(), report.verdict, String::new(), String::new(), reason]);
            }
            left_out += report.findings_left_out;
            for finding in report.findings {
                let (weighs, message) = match finding.waived {
                    Some(waived) => ("waived".into(), format!("{} ({})", finding.message, waived.reason)),
                    None => (finding.severity, finding.message),
                };
                let place = finding.resource.or(finding.place).unwrap_or_default();
                table.row([report.gate.clone(), weighs, finding.rule, place, message]);
            }
        }
        table.print(screen, "No findings.", None)?;
        if left_out > 0 {
            screen.note(&format!("{left_out} more findings are not shown."));
        }
        Ok(())
    })
}

#[derive(Deserialize)]
struct Approvals {
    approvals: Vec<serde::de::IgnoredAny>,
    rules: Vec<RuleState>,
}

/// `plumb run approvals`
pub(super) async fn approvals(app: &App, run: &str) -> anyhow::Result<Outcome> {
    let found = app.client.call(routes::GET_APPROVALS, [run]).send().await?;
    app.show(&found, |screen, found: Approvals| {
        if found.rules.is_empty() {
            return screen.print(&format!("Approvals: {} (one operator required).", found.approvals.len()));
        }
        let mut table = Table::new(&["RULE", "APPROVED", "MISSING"]);
        for rule in found.rules {
            let wants = rule.missing.unwrap_or_else(|| "-".into());
            table.row([rule.name, format!("{} of {}", rule.counted, rule.needed), wants]);
        }
        table.print(screen, "", None)
    })
}
