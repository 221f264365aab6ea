//! The table of workspaces, and the notes that are too long for its cells.

use serde_json::Value;

use super::entries::Entry;
use super::markdown::{code, counted, prose};
use super::notes;
use crate::delivery::pull_requests::model::{Detail, Report};
use crate::formats::gates::{GateResult, Verdict};
use crate::formats::links;
use crate::formats::plans::{PlanSummary, RiskClass};

const COLUMNS: [&str; 8] =
    ["Workspace", "Status", "Changes", "Risk", "Gates", "Monthly cost", "Approvals", "Run"];
/// Room for the header and for the blank lines around the notes.
const HEADER_BYTES_MAX: usize = 200;
const CURRENCY_CHARS_MAX: usize = 8;

/// As many of the first entries as fit into `bytes_max`, and their number.
pub(super) fn render(report: &Report, entries: &[&Entry<'_>], bytes_max: usize) -> (String, usize) {
    let (mut rows, mut list, mut bytes) = (Vec::new(), String::new(), HEADER_BYTES_MAX);
    for entry in entries {
        let (row, note) = (cells(report, entry), notes::render(report, entry));
        bytes += row.iter().map(|cell| cell.len() + " | ".len()).sum::<usize>() + "|\n".len() + note.len();
        if bytes > bytes_max {
            break;
        }
        rows.push(row);
        list += &note;
    }
    if rows.is_empty() {
        return (String::new(), 0);
    }
    let used: Vec<usize> =
        (0..COLUMNS.len()).filter(|at| rows.iter().any(|row| !row[*at].is_empty())).collect();
    let line = |row: &[String; 8]| {
        format!("| {} |\n", used.iter().map(|at| row[*at].as_str()).collect::<Vec<_>>().join(" | "))
    };
    let header = [COLUMNS.map(str::to_owned), COLUMNS.map(|_| "---".to_owned())];
    let table: String = header.iter().chain(&rows).map(line).collect();
    let gap = if list.is_empty() { "" } else { "\n" };
    (format!("{table}\n{list}{gap}"), rows.len())
}

/// The sums of the plans' counts, without those that are zero.
pub(super) fn counts(summaries: &[&PlanSummary]) -> String {
    let sum =
        |field: fn(&PlanSummary) -> u32| summaries.iter().map(|plan| u64::from(field(plan))).sum::<u64>();
    let outputs = sum(|plan| plan.outputs);
    let counts = [
        (sum(|plan| plan.add), "to add"),
        (sum(|plan| plan.change), "to change"),
        (sum(|plan| plan.destroy), "to destroy"),
        (sum(|plan| plan.import), "to import"),
        (sum(|plan| plan.moved), "to move"),
        (sum(|plan| plan.forget), "to forget"),
        (sum(|plan| plan.invoke), "to invoke"),
        (sum(|plan| plan.deferred), "deferred"),
        (sum(|plan| plan.unknown), "unrecognised"),
        (outputs, if outputs == 1 { "output" } else { "outputs" }),
    ];
    let parts = counts.into_iter().filter(|(count, _)| *count > 0);
    parts.map(|(count, label)| format!("{count} {label}")).collect::<Vec<_>>().join(", ")
}

pub(super) fn risk_label(risk: RiskClass) -> &'static str {
    match risk {
        RiskClass::NoOp => "",
        RiskClass::TagOnly => "tags only",
        RiskClass::Additive => "additive",
        RiskClass::InPlace => "in place",
        RiskClass::Replace => "replace",
        RiskClass::Destroy => "destroy",
        RiskClass::IamWidening => "widens access",
        RiskClass::StatefulDestroy => "destroys data",
    }
}

fn cells(report: &Report, entry: &Entry<'_>) -> [String; 8] {
    let name = entry.name(code);
    let status = bold_if(entry.stage.is_unsuccessful(), entry.stage.label()) + &entry.labels();
    let Some(run) = entry.run else {
        let mut cells: [String; 8] = Default::default();
        (cells[0], cells[1]) = (name, status);
        return cells;
    };
    let risk = match run.risk {
        Some(risk) => bold_if(risk >= RiskClass::Replace, risk_label(risk)),
        None if entry.is_unreadable() => bold_if(true, "unknown"),
        None => String::new(),
    };
    let estimate = entry.row.cost.as_ref().filter(|_| report.detail != Detail::Counts);
    [
        name,
        status,
        counts(run.plan_summary.as_ref().as_slice()),
        risk,
        gates(&run.gates),
        estimate.and_then(cost).unwrap_or_default(),
        approvals(entry, run.carry_over.as_ref().is_some_and(|carry_over| carry_over.is_approved)),
        format!("[view]({})", links::run(&report.public_url, run.id)),
    ]
}

fn gates(results: &[GateResult]) -> String {
    let problem = |result: &GateResult| {
        let text = match result.verdict {
            Verdict::Off | Verdict::Passed => return None,
            Verdict::Warned | Verdict::Violated => result.describe(),
            // The reason may quote a log.
            Verdict::Broken => "did not complete".to_owned(),
        };
        Some(bold_if(result.is_closed(), &format!("{}: {text}", result.gate)))
    };
    let problems: Vec<String> = results.iter().filter_map(problem).collect();
    if problems.is_empty() && results.iter().any(|result| result.verdict == Verdict::Passed) {
        return "passed".to_owned();
    }
    problems.join(", ")
}

/// `None` if the summary is malformed, or if the cost is known not to change.
fn cost(summary: &Value) -> Option<String> {
    // A float is exact enough for a figure that is only displayed.
    let delta = summary["delta"].as_str()?.parse::<f64>().ok().filter(|delta| delta.is_finite())?;
    let currency = prose(summary["currency"].as_str()?, CURRENCY_CHARS_MAX);
    let amount = (delta.abs() >= 0.005).then(|| format!("{delta:+.2} {currency}"));
    let unpriced =
        summary["unpriced"].as_u64().filter(|count| *count > 0).map(|count| format!("{count} unpriced"));
    amount.into_iter().chain(unpriced).reduce(|amount, unpriced| format!("{amount}, {unpriced}"))
}

fn approvals(entry: &Entry<'_>, is_carried_over: bool) -> String {
    match (entry.row.approvals, notes::missing_approvals(entry).len()) {
        _ if is_carried_over => "approval carried over".to_owned(),
        (0, 0) => String::new(),
        (given, 0) => format!("{given} given"),
        (given, unmet) => format!("{given} given, {} unmet", counted(unmet, "rule")),
    }
}

fn bold_if(is_bold: bool, text: &str) -> String {
    if is_bold { format!("**{text}**") } else { text.to_owned() }
}
