//! Drift summaries and reports as text and CSV. Only a current result is ever shown as clean.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use plumbline_core::delivery::drift::{DriftBasis, DriftCounts, DriftFinding, DriftOutcome, WorkspaceDrift};
use plumbline_core::formats::plans::{DriftType, is_local_file};
use plumbline_core::targets::workspaces::DriftStatus;

use super::responses::{Report, Row, Summary};
use crate::commands::export::{Column, optional, time};
use crate::commands::source_uploads;
use crate::output::{Screen, Table, Tone, ago, facts};

pub(super) const COLUMNS: &[Column<Row>] = &[
    ("workspace_id", |one| one.drift.workspace_id.to_string()),
    ("workspace_name", |one| one.drift.workspace_name.clone()),
    ("environment", |one| one.drift.environment.clone()),
    ("region", |one| one.drift.region.clone()),
    ("status", |one| stored_label(&one.drift).0.to_owned()),
    ("modified", |one| optional(counts(&one.drift).map(|counts| counts.modified))),
    ("deleted", |one| optional(counts(&one.drift).map(|counts| counts.deleted))),
    ("mismatch", |one| optional(counts(&one.drift).map(|counts| counts.mismatch))),
    ("untracked", |one| optional(one.is_untracked_known.then_some(one.drift.counts.untracked))),
    ("checked_at", |one| time(one.drift.checked_at)),
    ("run_id", |one| optional(one.drift.run_id)),
    ("stale_reason", |one| optional(one.drift.stale_reason.as_ref())),
    ("verdict", |one| one.verdict.outcome.to_string()),
    ("verdict_code", |one| one.verdict.code.clone()),
    ("verdict_summary", |one| one.verdict.summary.clone()),
    ("is_untracked_known", |one| one.is_untracked_known.to_string()),
];

pub(super) fn summary(screen: &Screen, summary: Summary) -> anyhow::Result<()> {
    let verdict = &summary.verdict;
    let statuses = format!(
        "{} drifted, {} clean, {} not checked",
        verdict.problem, verdict.confirmed, verdict.not_checked
    );
    let (total, checking) = (summary.workspaces_total, summary.workspaces_checking);
    screen.print(&facts(&[
        ("summary", Some(verdict.summary.clone())),
        ("workspaces", Some(format!("{total} total, {statuses}, {checking} being checked"))),
        ("resources", Some(totals(summary.totals, summary.is_untracked_known))),
        ("schedule", verdict.schedule_notice.clone()),
    ]))?;
    screen.print("")?;
    let headers = [
        "WORKSPACE",
        "ENVIRONMENT",
        "STATUS",
        "MODIFIED",
        "DELETED",
        "MISMATCH",
        "UNMANAGED",
        "CHECKED",
        "NOTE",
    ];
    let (mut table, now) = (Table::new(&headers).shrinking("NOTE"), Utc::now());
    for row in &summary.by_workspace {
        let workspace = &row.drift;
        let count = |number: i64| counts(workspace).map_or_else(|| "-".into(), |_| number.to_string());
        table.row([
            workspace.workspace_name.clone(),
            workspace.environment.clone(),
            status(screen, row),
            count(workspace.counts.modified),
            count(workspace.counts.deleted),
            count(workspace.counts.mismatch),
            if row.is_untracked_known { workspace.counts.untracked.to_string() } else { "-".into() },
            ago(checked_at(row), now),
            row.verdict.summary.clone(),
        ]);
    }
    table.print(screen, "No matching workspaces.", summary.next_cursor.as_deref())?;
    if verdict.not_checked > 0 && checking == 0 {
        screen.tell("Workspaces without a current check may have drift. Check them: plumb drift scan");
    }
    Ok(())
}

pub(super) fn report(screen: &Screen, report: Report) -> anyhow::Result<()> {
    let Report { row, resources, is_truncated, additions, repair } = report;
    let has_additions = additions.items.iter().any(|addition| addition.acceptance_id.is_none());
    let workspace = &row.drift;
    let examined = row.verdict.examined.as_ref();
    let (tolerated, drifted): (Vec<_>, Vec<_>) =
        resources.into_iter().partition(|finding| finding.drift_type == DriftType::Tolerated);
    // Tolerated differences have no stored count.
    let more = match tolerated.len() {
        0 => String::new(),
        count => format!(", {}{count} tolerated", if is_truncated { "at least " } else { "" }),
    };
    screen.print(&facts(&[
        ("workspace", Some(workspace.workspace_name.clone())),
        ("status", Some(status(screen, &row))),
        ("summary", Some(row.verdict.summary.clone())),
        ("commit", examined.and_then(|examined| examined.commit_sha.clone())),
        ("code", examined.and_then(|examined| examined.upload_sha256.as_deref()).map(source_uploads::label)),
        ("run", workspace.run_id.map(|id| screen.named(&id.to_string()))),
        (
            "resources",
            counts(workspace).map(|counts| format!("{}{more}", totals(counts, row.is_untracked_known))),
        ),
    ]))?;
    findings(screen, "Drift:", drifted)?;
    super::additions::print(screen, workspace.workspace_id, additions)?;
    let mut by_reason: BTreeMap<&str, Vec<DriftFinding>> = BTreeMap::new();
    for finding in tolerated {
        by_reason.entry(why_tolerated(&finding)).or_default().push(finding);
    }
    for (reason, group) in by_reason {
        findings(screen, &format!("Tolerated differences ({reason}):"), group)?;
    }
    if is_truncated {
        screen.print("\nOnly some resources are listed. The counts are exact.")?;
    }
    if let Some(repair) = &repair {
        super::repairs::print(screen, workspace.workspace_id, repair)?;
    }
    let steps = next_steps(&row, has_additions, super::repairs::next_step(workspace, repair.as_ref()));
    if steps.is_empty() { Ok(()) } else { screen.print(&format!("\n{}", screen.named(&steps))) }
}

/// The objects of a Helm release have no provider.
fn why_tolerated(finding: &DriftFinding) -> &'static str {
    match (finding.provider.is_empty(), finding.planned_action.as_str()) {
        (true, "no_op") => "added outside of Helm and kept by an apply",
        (true, _) => "generated on every render, or rendered differently from the same chart and values",
        _ if is_local_file(&finding.kind) => "local files, which every new checkout lacks",
        (false, "no_op") => "not repaired by an apply",
        (false, _) => "caused by other drift, or by writing a local file again",
    }
}

fn findings(screen: &Screen, heading: &str, findings: Vec<DriftFinding>) -> anyhow::Result<()> {
    if findings.is_empty() {
        return Ok(());
    }
    screen.print(&format!("\n{heading}"))?;
    let (mut table, now) =
        (Table::new(&["KIND", "ADDRESS", "NEXT APPLY", "FOUND", "ATTRIBUTES"]), Utc::now());
    for finding in findings {
        table.row([
            finding.drift_type.to_string(),
            finding.address,
            finding.planned_action,
            ago(Some(finding.detected_at), now),
            finding.attributes.join(", "),
        ]);
    }
    table.print(screen, "", None)
}

/// The commands have the workspace's ID, which is replaced only by an unambiguous name.
fn next_steps(row: &Row, has_additions: bool, revert: String) -> String {
    let workspace = &row.drift;
    let (id, is_drifted) = (workspace.workspace_id, workspace.drift_status == DriftStatus::Drifted);
    // An apply does not revert additions.
    let DriftCounts { modified, deleted, mismatch, .. } = workspace.counts;
    let is_drifted = is_drifted && (!has_additions || modified + deleted + mismatch > 0);
    let is_unchecked = row.verdict.outcome == DriftOutcome::NotChecked;
    let needs_check = (is_unchecked || !row.was_checked(None)) && !workspace.is_checking;
    let has_untracked = workspace.counts.untracked > 0;
    facts(&[
        (
            "See the values:",
            workspace.run_id.filter(|_| is_drifted).map(|run| format!("plumb run changes {run}")),
        ),
        ("Repair:", is_drifted.then_some(revert)),
        ("Accept:", is_drifted.then(|| "change the configuration to match, then commit and apply it".into())),
        ("Check now:", needs_check.then(|| format!("plumb drift scan {id}"))),
        ("Unmanaged assets:", has_untracked.then(|| "plumb inventory list --status unmanaged".into())),
    ])
}

/// `None` without a successful check, where zeros would look clean.
fn counts(workspace: &WorkspaceDrift) -> Option<DriftCounts> {
    (workspace.drift_status != DriftStatus::Unknown).then_some(workspace.counts)
}

/// An apply is not a check.
fn checked_at(row: &Row) -> Option<DateTime<Utc>> {
    let examined = row.verdict.examined.as_ref();
    row.drift.checked_at.filter(|_| examined.is_none_or(|examined| examined.by == DriftBasis::Check))
}

fn totals(counts: DriftCounts, is_untracked_known: bool) -> String {
    let DriftCounts { modified, deleted, mismatch, untracked } = counts;
    let untracked = if is_untracked_known {
        format!("{untracked} unmanaged")
    } else {
        "unmanaged unknown (no known region, or an incomplete inventory: plumb inventory summary)".to_owned()
    };
    format!("{modified} modified, {deleted} deleted, {mismatch} with unapplied changes, {untracked}")
}

/// The label of the stored result, whatever its age.
fn stored_label(workspace: &WorkspaceDrift) -> (&'static str, Tone) {
    match (workspace.drift_status, workspace.stale_reason.is_some()) {
        (DriftStatus::Clean, false) => ("clean", Tone::Good),
        (DriftStatus::Clean, true) => ("stale", Tone::Attention),
        (DriftStatus::Drifted, false) => ("drifted", Tone::Bad),
        (DriftStatus::Drifted, true) => ("drifted (stale)", Tone::Bad),
        (DriftStatus::Unknown, _) => ("unknown", Tone::Attention),
    }
}

fn status(screen: &Screen, row: &Row) -> String {
    let (word, tone) = match row.verdict.outcome {
        DriftOutcome::NotChecked => ("not checked", Tone::Attention),
        _ => stored_label(&row.drift),
    };
    format!("{}{}", screen.paint(tone, word), if row.drift.is_checking { ", checking" } else { "" })
}
