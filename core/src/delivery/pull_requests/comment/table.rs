//! The table of workspaces. Those with equal cells share a row.

use super::entries::{Entry, Stage};
use super::markdown::{code, prose};
use super::{NAME_CHARS_MAX, groups, notes};
use crate::delivery::pull_requests::model::{Detail, Report};
use crate::formats::gates::{GateResult, Verdict};
use crate::formats::links;
use crate::formats::plans::{PlanSummary, RiskClass};

const COLUMNS: [&str; 6] = ["Status", "Changes", "Risk", "Gates", "Monthly cost", "Approvals"];
const HEADER_BYTES_MAX: usize = 200;
const CURRENCY_CHARS_MAX: usize = 8;
const APPROVERS_MAX: usize = 10;

/// As many of the first entries as fit into `bytes_max`, and their number.
pub(super) fn render(report: &Report, entries: &[&Entry<'_>], bytes_max: usize) -> (String, usize) {
    let mut bytes = HEADER_BYTES_MAX;
    let rows = entries.iter().map(|entry| (cells(entry), linked_name(report, entry)));
    let rows = Vec::from_iter(rows.take_while(|(cells, name)| {
        bytes += cells.iter().chain([name]).map(|cell| cell.len() + " | ".len()).sum::<usize>() + "|\n".len();
        bytes <= bytes_max
    }));
    let count = rows.len();
    if count == 0 {
        return (String::new(), 0);
    }
    let used =
        Vec::from_iter((0..COLUMNS.len()).filter(|at| rows.iter().any(|(cells, _)| !cells[*at].is_empty())));
    let line = |first: &str, cells: [&str; 6]| {
        format!("| {first} | {} |\n", Vec::from_iter(used.iter().map(|at| cells[*at])).join(" | "))
    };
    let mut table = line("Workspace", COLUMNS) + &line("---", ["---"; 6]);
    for (cells, names) in groups::by_key(rows) {
        table += &line(&names.join(", "), cells.each_ref().map(String::as_str));
    }
    (table + "\n", count)
}

/// The name as a link to the run, if there is one.
pub(super) fn linked_name(report: &Report, entry: &Entry<'_>) -> String {
    let name = entry.name(code);
    match entry.run {
        Some(run) => format!("[{name}]({})", links::run(&report.public_url, run.id)),
        None => name,
    }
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

fn cells(entry: &Entry<'_>) -> [String; 6] {
    let is_notable = entry.stage.is_unsuccessful() || entry.row.is_not_applied() || entry.row.is_uncertain();
    let symbol = if entry.stage == Stage::Failed { "❌ " } else { "" };
    let status = format!("{symbol}{}{}", bold_if(is_notable, entry.stage.label()), entry.labels());
    let Some(run) = entry.shown() else {
        let mut cells: [String; 6] = Default::default();
        cells[0] = status;
        return cells;
    };
    let risk = match run.risk {
        Some(risk) => bold_if(risk >= RiskClass::Replace, risk_label(risk)),
        None if entry.is_unreadable() => bold_if(true, "unknown"),
        None => String::new(),
    };
    [
        status,
        counts(run.plan_summary.as_ref().as_slice()),
        risk,
        gates(&entry.run.filter(|_| entry.stage.is_unsuccessful()).unwrap_or(run).gates),
        estimate(entry).and_then(|one| cost(one, "")).unwrap_or_default(),
        approvals(entry),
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

/// The change per month, its currency, and the number of resources without a price.
fn estimate(entry: &Entry<'_>) -> Option<(f64, String, u64)> {
    let summary = entry.row.cost.as_ref().filter(|_| entry.detail != Detail::Counts)?;
    // A float is exact enough for a figure that is only displayed.
    let delta = summary["delta"].as_str()?.parse::<f64>().ok().filter(|delta| delta.is_finite())?;
    Some((
        delta,
        prose(summary["currency"].as_str()?, CURRENCY_CHARS_MAX),
        summary["unpriced"].as_u64().unwrap_or(0),
    ))
}

/// `None` if the cost is known not to change.
fn cost((delta, currency, unpriced): (f64, String, u64), period: &str) -> Option<String> {
    let amount = (delta.abs() >= 0.005).then(|| format!("{delta:+.2} {currency}{period}"));
    let unpriced = (unpriced > 0).then(|| format!("{unpriced} unpriced"));
    amount.into_iter().chain(unpriced).reduce(|amount, unpriced| format!("{amount}, {unpriced}"))
}

/// The sum for the headline. `None` if it would leave out a plan with changes, or add different currencies.
pub(super) fn total_cost(entries: &[Entry<'_>]) -> Option<String> {
    let has_changes = |entry: &&Entry<'_>| {
        entry.shown().is_some_and(|run| !counts(run.plan_summary.as_ref().as_slice()).is_empty())
    };
    let mut all = entries.iter().filter(has_changes).map(estimate);
    let first = all.next()??;
    let total = all.try_fold(first, |(delta, currency, unpriced), next| {
        let next = next.filter(|next| next.1 == currency)?;
        Some((delta + next.0, currency, unpriced.saturating_add(next.2)))
    });
    cost(total?, " a month")
}

fn approvals(entry: &Entry<'_>) -> String {
    if entry.stage == Stage::Rejected {
        return String::new();
    }
    let attribution = &entry.row.attribution;
    let names = attribution.approvers.iter().map(|(_, login, name)| {
        let name = name.as_ref().filter(|name| entry.detail != Detail::Counts && !name.is_empty());
        login
            .as_ref()
            .or(name)
            .map_or_else(|| "an unlinked user".to_owned(), |name| code(name, NAME_CHARS_MAX))
    });
    let mut parts = vec![groups::join(names, APPROVERS_MAX)];
    parts.retain(|names| !names.is_empty());
    parts.extend(attribution.is_auto_applied.then(|| "auto-apply rule".to_owned()));
    parts.extend(notes::missing_approvals(entry).iter().map(|rule| match entry.detail {
        Detail::Counts => format!("{} of {}", rule.counted, rule.needed),
        _ => format!("{} of {} for {}", rule.counted, rule.needed, code(&rule.name, NAME_CHARS_MAX)),
    }));
    parts.join("; ")
}

fn bold_if(is_bold: bool, text: &str) -> String {
    if is_bold { format!("**{text}**") } else { text.to_owned() }
}
