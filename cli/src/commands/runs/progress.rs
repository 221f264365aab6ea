//! The result of each planned change of an apply, and its outputs.

use plumbline_core::delivery::runs::progress::{ChangeProgress, ChangeStatus, RunProgress};
use plumbline_core::formats::plans::PlanAction;

use crate::api::views::Run;
use crate::api::{ApiError, routes};
use crate::app::App;
use crate::output::{Screen, Table};

/// Changes in the table. The server lists those that need attention first.
const CHANGES_MAX: usize = 50;

/// Prints the progress of a run whose apply has started.
pub(super) async fn print(app: &App, run: &Run) -> anyhow::Result<()> {
    let may_have_started = matches!(run.command.as_str(), "apply" | "destroy")
        && matches!(run.status.as_str(), "applying" | "applied" | "failed" | "cancelled");
    if !may_have_started || run.plan_summary.is_none() {
        return Ok(());
    }
    let call = app.client.call(routes::GET_RUN_PROGRESS, [&run.id]).query("limit", Some(CHANGES_MAX));
    let progress: RunProgress = match call.send().await {
        Ok(document) => document.read()?,
        // The plan is past its retention.
        Err(error) if is_not_found(&error) => return Ok(()),
        Err(error) => return Err(error),
    };
    if progress.has_started {
        changes(&app.screen, &progress)?;
        outputs(&app.screen, progress)?;
    }
    Ok(())
}

fn is_not_found(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(ApiError::Problem(problem)) if problem.status == 404)
}

fn changes(screen: &Screen, RunProgress { counts, items, .. }: &RunProgress) -> anyhow::Result<()> {
    if items.is_empty() {
        return Ok(());
    }
    let counts = [
        (counts.done, "done"),
        (counts.failed, "failed"),
        (counts.running, "running"),
        (counts.pending, "pending"),
        (counts.not_started, "not started"),
        (counts.unknown, "unknown"),
    ];
    let named = counts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{count} {word}"));
    screen.print(&format!("\nApply: {}.", Vec::from_iter(named).join(", ")))?;
    let mut table = Table::new(&["STATUS", "ACTION", "ADDRESS", "RESULT"]).shrinking("RESULT");
    for change in items {
        let deposed =
            change.deposed.as_ref().map(|key| format!(" (deposed object {key})")).unwrap_or_default();
        let status = screen.status(&change.status.as_str().replace('_', " "));
        table.row([status, action(change), format!("{}{deposed}", change.address), result(change)]);
    }
    table.print(screen, "", None)?;
    match counts.iter().map(|(count, _)| count).sum::<usize>().saturating_sub(items.len()) {
        0 => Ok(()),
        more => screen.print(&format!("… and {more} more.")),
    }
}

fn action(change: &ChangeProgress) -> String {
    match change.action {
        PlanAction::NoOp if change.is_import => "import".into(),
        PlanAction::NoOp => "move".into(),
        PlanAction::Unknown if change.address.split('.').any(|part| part == "action") => "invoke".into(),
        other => other.as_str().replace('_', " "),
    }
}

fn result(change: &ChangeProgress) -> String {
    let id = change.resource_id.as_ref().filter(|_| change.status != ChangeStatus::NotStarted);
    let parts = [change.error.clone(), id.map(|id| format!("id={id}")), change.note.clone()];
    Vec::from_iter(parts.into_iter().flatten()).join("; ")
}

fn outputs(screen: &Screen, progress: RunProgress) -> anyhow::Result<()> {
    let Some(outputs) = progress.outputs.filter(|outputs| !outputs.items.is_empty()) else { return Ok(()) };
    let mut lines = vec!["\nOutputs:".to_owned()];
    for output in outputs.items {
        lines.push(format!("  {} = {}", output.name, output.text.as_deref().unwrap_or("(sensitive)")));
    }
    if outputs.omitted > 0 {
        lines.push(format!("  … and {} more: plumb output WORKSPACE", outputs.omitted));
    }
    screen.print(&lines.join("\n"))
}
