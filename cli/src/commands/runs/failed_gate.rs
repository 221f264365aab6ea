//! Explains a failed gate: its blocking findings, and the commands that resolve them.
//!
//! Findings contain text from repositories and policies. It must not add lines, colors or shell syntax to the output.

use plumbline_core::delivery::gates::{Finding, GateKind, baseline_key, is_blocking};
use plumbline_core::formats::actions::Action;
use plumbline_core::formats::scans::is_advisory;
use plumbline_core::formats::text::is_line;
use serde_json::Value;

use super::gates::RunFindings;
use super::notices::Review;
use super::plans::plan;
use crate::api::views::Run;
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::backends::quoted;
use crate::output::{clean, one_line};

const FINDINGS_SHOWN_MAX: usize = 5;
/// Longest rule or address that a waiver accepts.
const PATTERN_CHARS_MAX: usize = 300;

/// The run's plan, if it has one, and the explanation. `None` unless the run failed because of a gate's result. Also `None`
/// if the findings cannot be read, which must not hide the run's own error.
pub(super) async fn fetch(app: &App, document: &Document) -> Option<String> {
    let run = stopped_at_gate(document)?;
    let found = app.client.call(routes::LIST_FINDINGS, [&run.id]).send().await.ok()?;
    let explanation = explain(document, &found.read::<RunFindings>().ok()?)?;
    if run.plan_summary.is_some()
        && let Ok(changes) = plan(app, &run).await
    {
        return Some(format!("{changes}\n\nThis plan cannot be approved or applied.\n{explanation}"));
    }
    Some(explanation)
}

fn stopped_at_gate(document: &Document) -> Option<Run> {
    document.read::<Run>().ok().filter(|run| run.status_reason.as_deref() == Some("gate_closed"))
}

/// `None` unless one of the reports made the run fail.
pub(super) fn explain(document: &Document, found: &RunFindings) -> Option<String> {
    let run = &stopped_at_gate(document)?;
    if super::expiry::of(document).is_some_and(|expired| expired.artifacts) {
        return None;
    }
    // The first enforced gate that fails ends a run. Break-glass overrides every gate but the scan.
    let is_overridden = !document.read::<Value>().ok()?["break_glass"].is_null();
    let mut gates = GateKind::ALL.into_iter().filter(|gate| !is_overridden || *gate == GateKind::Scan);
    let (gate, report) = gates.find_map(|gate| {
        let report = found.items.iter().find(|report| report.gate == gate.as_str())?;
        (report.mode == "enforce" && report.has_failed()).then_some((gate, report))
    })?;
    if gate == GateKind::Scan && found.is_scan_accepted {
        return Some(format!(
            "Run {} failed at the scan gate. Its findings have since been accepted; plan again.",
            run.id
        ));
    }
    let blocking: Vec<&Finding> = report.findings.iter().filter(|finding| is_blocking(finding)).collect();
    let shown = &blocking[..blocking.len().min(FINDINGS_SHOWN_MAX)];
    let total = report.counts.block.max(blocking.len());

    let mut ways = Vec::new();
    let cause = if report.verdict == "broken" {
        ways.push(format!(
            "Find the cause in the log, fix it and start a new run:\n    plumb run logs {}",
            run.id
        ));
        format!(
            "the check did not complete: {}",
            one_line(report.reason.as_deref().unwrap_or("unknown cause"))
        )
    } else {
        ways.extend(allow_destroy(document));
        ways.extend(remedies(gate, &run.workspace_id, shown));
        format!("{total} blocking finding{}", if total == 1 { "" } else { "s" })
    };
    if gate == GateKind::Scan && blocking.iter().any(|finding| baseline_key(finding).is_some()) {
        ways.push(format!(
            "Accept the findings on the workspace's branch, so that only new ones block (admin):\n    \
             plumb exception baseline accept {} --reason TEXT",
            run.workspace_id
        ));
    }
    let advisory = blocking.iter().filter(|finding| is_advisory(&finding.rule)).count();
    if advisory > 0 {
        ways.push(format!(
            "Block only on serious checks in the whole business unit, which resolves {advisory} of {total} (admin):\n    \
             plumb gate set scan enforce block_on=serious"
        ));
    }
    ways.extend(overrides(gate, run));

    let mut parts = vec![format!("Run {} failed: the {gate} gate failed: {cause}", run.id)];
    parts.extend(shown.iter().copied().map(describe));
    if total > shown.len() {
        parts.push(format!("  … and {} more: plumb run findings {}", total - shown.len(), run.id));
    }
    parts.push(format!("To continue, do one of the following.\n  {}", ways.join("\n  ")));
    Some(parts.join("\n\n"))
}

/// The way past the policy against deletions that weakens no gate.
fn allow_destroy(document: &Document) -> Option<String> {
    let notices = document.read::<Review>().ok()?.notices;
    let notice = notices.into_iter().find(|notice| notice.action == Some(Action::AllowDestroy))?;
    notice.remedy.as_deref().map(one_line)
}

fn describe(finding: &Finding) -> String {
    let mut lines = vec![format!("  {}: {}", one_line(&finding.rule), one_line(&finding.message))];
    for (label, value) in [
        ("resource: ", &finding.resource),
        ("file:     ", &finding.place),
        ("guideline:", &finding.guideline),
    ] {
        lines.extend(value.as_deref().map(|value| format!("    {label} {}", one_line(value))));
    }
    lines.join("\n")
}

/// The ways to resolve individual findings.
fn remedies(gate: GateKind, workspace: &str, findings: &[&Finding]) -> Vec<String> {
    if gate == GateKind::Budget {
        return vec![
            "Reduce the cost and start a new run.".into(),
            "Raise the budget (admin):\n    plumb gate set budget enforce monthly_increase_max=AMOUNT".into(),
        ];
    }
    let mut ways = vec!["Fix the code and start a new run.".to_owned()];
    if let Some(finding) = findings.iter().find(|finding| gate == GateKind::Scan && can_skip(finding)) {
        let (rule, resource) =
            (one_line(&finding.rule), one_line(finding.resource.as_deref().unwrap_or_default()));
        let is_kubernetes = rule.contains("_K8S_") && !resource.contains("kubernetes_");
        ways.push(if is_kubernetes {
            format!("Skip a check with an annotation on {resource}:\n    checkov.io/skip1: {rule}=REASON")
        } else {
            format!(
                "Skip a check with a comment inside the block of {resource}:\n    #checkov:skip={rule}:REASON"
            )
        });
    }
    let mut waivers: Vec<String> = findings.iter().map(|finding| waiver(gate, workspace, finding)).collect();
    waivers.dedup();
    ways.push(format!("Waive a finding for 30 days (admin):\n    {}", waivers.join("\n    ")));
    ways
}

/// Skips work for Checkov's own checks, in code that is part of the repository.
fn can_skip(finding: &Finding) -> bool {
    let is_editable = finding.place.as_deref().is_some_and(|place| !place.contains(".terraform/modules/"));
    finding.rule.starts_with("CKV") && finding.resource.is_some() && is_editable
}

fn waiver(gate: GateKind, workspace: &str, finding: &Finding) -> String {
    let rule = argument(&finding.rule, "RULE");
    let resource =
        finding.resource.as_deref().map(|address| format!(" --resource {}", argument(address, "ADDRESS")));
    let resource = resource.unwrap_or_default();
    format!("plumb exception waive {gate} {rule}{resource} --workspace {workspace} --reason TEXT")
}

/// The ways past the gate as a whole.
fn overrides(gate: GateKind, run: &Run) -> Vec<String> {
    let mut ways = vec![format!(
        "Stop enforcing the gate in the whole business unit (admin):\n    plumb gate set {gate} warn"
    )];
    let applies = matches!(run.command.as_str(), "apply" | "destroy") && run.pull_request_id.is_none();
    if gate != GateKind::Scan && applies {
        let branch = run.branch.as_deref().map(|branch| format!(" --branch {}", argument(branch, "BRANCH")));
        ways.push(format!(
            "In an emergency, override the gate for one run (admin; add the options of the failed run):\n    \
             plumb run {} {}{} --break-glass REASON",
            run.command,
            run.workspace_id,
            branch.unwrap_or_default()
        ));
    }
    ways
}

/// The text as one shell word, or the placeholder if the command would not mean exactly this text.
fn argument(text: &str, placeholder: &str) -> String {
    let is_printable = is_line(text, PATTERN_CHARS_MAX) && clean(text) == text;
    // A waiver would read `*` as a wildcard.
    let is_literal = !text.starts_with('-') && !text.contains('*');
    if is_printable && is_literal { quoted(text) } else { placeholder.to_owned() }
}
