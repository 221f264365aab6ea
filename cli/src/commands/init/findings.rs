//! Shows the scan findings of all first plans, and offers them as the baseline.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use plumbline_core::delivery::gates::{Acceptable, GateKind, GateReport, Verdict, is_blocking};
use plumbline_core::formats::scans::ScanOptions;
use serde_json::{Value, json};

use super::InitArgs;
use super::questions::Questions;
use crate::api::{Page, routes};
use crate::app::App;
use crate::commands::workspaces::import::text;

const RULES_SHOWN_MAX: usize = 15;
const REASON: &str = "Existed when the stack was imported";

/// Returns whether the same code passes an enforced scan from now on.
pub(super) async fn offer(
    app: &App,
    args: &InitArgs,
    questions: &Questions,
    plans: &[Value],
) -> anyhow::Result<bool> {
    let (mut scans, mut passes) = (Vec::new(), true);
    for run in plans.iter().filter(|run| run["status"] == "planned") {
        let id = text(run, "id");
        let reports: Page<GateReport> = app.client.call(routes::LIST_FINDINGS, [&id]).send().await?.read()?;
        let Some(scan) = reports.items.into_iter().find(|report| report.result.gate == GateKind::Scan) else {
            continue;
        };
        let (found, is_broken) = (Acceptable::of(&scan), scan.result.verdict == Verdict::Broken);
        if is_broken || found.not_acceptable > 0 || found.not_listed > 0 {
            let short = app.named(&id).await;
            app.screen.warn(&format!(
                "A scan is incomplete, which blocks later runs despite a baseline: plumb run findings {short}"
            ));
            passes = false;
        }
        scans.extend((!is_broken && !found.findings.is_empty()).then_some((run, scan)));
    }
    if scans.is_empty() {
        return Ok(passes);
    }
    let subject = describe(scans.iter().map(|(_, scan)| scan));
    let question = "Accept them as the baseline, so that only new findings block runs?";
    if !questions.consent(&subject, question, ("--accept-findings", args.accept_findings))? {
        return Ok(false);
    }
    for (run, _) in scans {
        let body = json!({ "reason": REASON, "run_id": run["id"] });
        app.client.call(routes::ACCEPT_BASELINE, [&text(run, "workspace_id")]).body(body).send().await?;
    }
    app.screen.note("Accepted the findings. To list them: plumb exception baseline show NAME");
    Ok(passes)
}

/// One line for each rule, serious ones first.
fn describe<'a>(scans: impl Iterator<Item = &'a GateReport>) -> String {
    let mut findings =
        Vec::from_iter(scans.flat_map(|scan| &scan.findings).filter(|one| is_blocking(one)).cloned());
    ScanOptions { blocks_only_serious: true, ..ScanOptions::default() }.classify(&mut findings);
    let mut rules = BTreeMap::new();
    for finding in &findings {
        rules.entry((Reverse(is_blocking(finding)), &finding.rule)).or_insert((0, &finding.message)).0 += 1;
    }
    let mut lines = vec![format!("Scan findings that will block runs: {}", findings.len())];
    for ((Reverse(is_serious), rule), (count, message)) in rules.iter().take(RULES_SHOWN_MAX) {
        lines.push(format!(
            "{count:>4}  {:8}  {rule}: {message}",
            if *is_serious { "serious" } else { "advisory" }
        ));
    }
    let more = rules.len().saturating_sub(RULES_SHOWN_MAX);
    lines
        .extend((more > 0).then(|| format!("      and {more} more rules; the plans linked above list them")));
    lines.join("\n")
}
