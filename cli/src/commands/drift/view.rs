//! Drift summaries and reports as text and CSV. Only a current result is ever shown as clean.

use std::collections::BTreeMap;

use chrono::Utc;
use plumbline_core::delivery::drift::{DriftCounts, DriftFinding, DriftReport, DriftSummary, WorkspaceDrift};
use plumbline_core::formats::plans::DriftType;
use plumbline_core::targets::workspaces::DriftStatus;

use crate::commands::export::{Column, optional, time};
use crate::output::{Screen, Table, Tone, ago, facts};

pub(super) const COLUMNS: &[Column<WorkspaceDrift>] = &[
    ("workspace_id", |one| one.workspace_id.to_string()),
    ("workspace_name", |one| one.workspace_name.clone()),
    ("environment", |one| one.environment.clone()),
    ("region", |one| one.region.clone()),
    ("status", |one| label(one).0.to_owned()),
    ("modified", |one| optional(counts(one).map(|counts| counts.modified))),
    ("deleted", |one| optional(counts(one).map(|counts| counts.deleted))),
    ("mismatch", |one| optional(counts(one).map(|counts| counts.mismatch))),
    ("untracked", |one| one.counts.untracked.to_string()),
    ("checked_at", |one| time(one.checked_at)),
    ("run_id", |one| optional(one.run_id)),
    ("stale_reason", |one| optional(one.stale_reason.as_ref())),
];

/// Whether the workspace has a result that is not stale.
pub(super) fn is_current(workspace: &WorkspaceDrift) -> bool {
    workspace.drift_status != DriftStatus::Unknown && workspace.stale_reason.is_none()
}

pub(super) fn summary(screen: &Screen, summary: DriftSummary) -> anyhow::Result<()> {
    let workspaces = format!(
        "{} total, {} drifted, {} unknown, {} stale, {} being checked",
        summary.workspaces_total,
        summary.workspaces_drifted,
        summary.workspaces_unknown,
        summary.workspaces_stale,
        summary.workspaces_checking
    );
    screen.print(&facts(&[("workspaces", Some(workspaces)), ("resources", Some(totals(summary.totals)))]))?;
    screen.print("")?;
    let headers = [
        "WORKSPACE",
        "ENVIRONMENT",
        "STATUS",
        "MODIFIED",
        "DELETED",
        "MISMATCH",
        "UNTRACKED",
        "CHECKED",
        "NOTE",
    ];
    let (mut table, now) = (Table::new(&headers).shrinking("NOTE"), Utc::now());
    for workspace in &summary.by_workspace {
        let count = |number: i64| counts(workspace).map_or_else(|| "-".into(), |_| number.to_string());
        table.row([
            workspace.workspace_name.clone(),
            workspace.environment.clone(),
            status(screen, workspace),
            count(workspace.counts.modified),
            count(workspace.counts.deleted),
            count(workspace.counts.mismatch),
            workspace.counts.untracked.to_string(),
            ago(workspace.checked_at, now),
            optional(workspace.stale_reason.as_ref()),
        ]);
    }
    let cursor = summary.next_cursor.map(|cursor| cursor.to_string());
    table.print(screen, "No matching workspaces.", cursor.as_deref())?;
    if summary.workspaces_unknown + summary.workspaces_stale > 0 && summary.workspaces_checking == 0 {
        screen.note("Unknown and stale workspaces may have drift. Check those that have been applied: plumb drift scan");
    }
    Ok(())
}

pub(super) fn report(screen: &Screen, report: DriftReport) -> anyhow::Result<()> {
    let DriftReport { workspace, resources, is_truncated, .. } = report;
    let checked = workspace.checked_at.map_or_else(|| "never".into(), |at| ago(Some(at), Utc::now()));
    let (tolerated, drifted): (Vec<_>, Vec<_>) =
        resources.into_iter().partition(|finding| finding.drift_type == DriftType::Tolerated);
    // Tolerated differences have no stored count.
    let more = match tolerated.len() {
        0 => String::new(),
        count => format!(", {}{count} tolerated", if is_truncated { "at least " } else { "" }),
    };
    screen.print(&facts(&[
        ("workspace", Some(workspace.workspace_name.clone())),
        ("status", Some(status(screen, &workspace))),
        ("stale reason", workspace.stale_reason.clone()),
        ("checked", Some(checked)),
        ("run", workspace.run_id.map(|id| id.to_string())),
        ("resources", counts(&workspace).map(|counts| format!("{}{more}", totals(counts)))),
    ]))?;
    findings(screen, "Drift:", drifted)?;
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
    let steps = next_steps(&workspace);
    if steps.is_empty() { Ok(()) } else { screen.print(&format!("\n{steps}")) }
}

/// The objects of a Helm release have no provider.
fn why_tolerated(finding: &DriftFinding) -> &'static str {
    match (finding.provider.is_empty(), finding.planned_action.as_str()) {
        (true, "no_op") => "added outside of Helm and kept by an apply",
        (true, _) => "generated on every render, or rendered differently from the same chart and values",
        (false, "no_op") => "not reverted by an apply",
        (false, _) => "caused by other drift",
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

/// The commands use the workspace's ID, because its name may be ambiguous.
fn next_steps(workspace: &WorkspaceDrift) -> String {
    let (id, is_drifted) = (workspace.workspace_id, workspace.drift_status == DriftStatus::Drifted);
    let needs_check = !is_current(workspace) && !workspace.is_checking;
    let has_untracked = workspace.counts.untracked > 0;
    facts(&[
        (
            "See the values:",
            workspace.run_id.filter(|_| is_drifted).map(|run| format!("plumb run changes {run}")),
        ),
        ("Revert:", is_drifted.then(|| format!("plumb run apply {id}"))),
        ("Accept:", is_drifted.then(|| "change the configuration to match, then commit and apply it".into())),
        ("Check now:", needs_check.then(|| format!("plumb drift scan {id}"))),
        ("Untracked assets:", has_untracked.then(|| "plumb inventory list --status unmanaged".into())),
    ])
}

/// `None` without a successful check, where zeros would look clean.
fn counts(workspace: &WorkspaceDrift) -> Option<DriftCounts> {
    (workspace.drift_status != DriftStatus::Unknown).then_some(workspace.counts)
}

fn totals(DriftCounts { modified, deleted, mismatch, untracked }: DriftCounts) -> String {
    format!("{modified} modified, {deleted} deleted, {mismatch} mismatch, {untracked} untracked")
}

fn label(workspace: &WorkspaceDrift) -> (&'static str, Tone) {
    match (workspace.drift_status, workspace.stale_reason.is_some()) {
        (DriftStatus::Clean, false) => ("clean", Tone::Good),
        (DriftStatus::Clean, true) => ("stale", Tone::Attention),
        (DriftStatus::Drifted, false) => ("drifted", Tone::Bad),
        (DriftStatus::Drifted, true) => ("drifted (stale)", Tone::Bad),
        (DriftStatus::Unknown, _) => ("unknown", Tone::Attention),
    }
}

fn status(screen: &Screen, workspace: &WorkspaceDrift) -> String {
    let (word, tone) = label(workspace);
    format!("{}{}", screen.paint(tone, word), if workspace.is_checking { ", checking" } else { "" })
}
