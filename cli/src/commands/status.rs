//! `plumb status`: what needs attention in the business unit, as on the console's Home page.

use chrono::Utc;
use serde::Deserialize;

use super::exceptions::Exception;
use super::instances::{Instance, show_attention};
use super::runs::ListedRun;
use crate::api::routes;
use crate::api::views::Workspace;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago};

/// No list has a default: a missing list must not look empty.
#[derive(Deserialize)]
struct Overview {
    statuses: Vec<StatusCount>,
    ending_exceptions: Vec<Exception>,
    attention: Sample<Workspace>,
    awaiting_approval: Sample<ListedRun>,
    active: Sample<ListedRun>,
    halted_rollouts: Vec<HaltedRollout>,
    instances: Vec<Instance>,
}

#[derive(Deserialize)]
struct StatusCount {
    code: String,
    count: usize,
}

#[derive(Deserialize)]
struct Sample<T> {
    total: usize,
    items: Vec<T>,
}

#[derive(Deserialize)]
struct HaltedRollout {
    service: String,
    reason: Option<String>,
}

pub(crate) async fn run(app: &App) -> anyhow::Result<Outcome> {
    let overview = app.client.call(routes::GET_OVERVIEW, []).send().await?;
    app.look_up(&overview, &["id", "summary", "reason"]).await;
    app.show(&overview, print)
}

fn print(screen: &Screen, overview: Overview) -> anyhow::Result<()> {
    screen.print(&headline(screen, &overview))?;
    let all = "plumb run list --status awaiting_approval";
    let has_approvals = overview.awaiting_approval.total > 0;
    runs(screen, "Awaiting approval", overview.awaiting_approval, all)?;
    if has_approvals {
        screen.print("Review one: plumb approve RUN")?;
    }
    for HaltedRollout { service, reason } in overview.halted_rollouts {
        let title = screen.paint(Tone::Bad, &format!("The rollout of {service} has halted:"));
        screen.print(&format!("\n{title} {}", reason.as_deref().unwrap_or("an upgrade failed.")))?;
    }
    if !overview.instances.is_empty() {
        show_attention(screen, &overview.instances)?;
        screen.print("List all: plumb instance list --attention")?;
    }
    problems(screen, overview.attention)?;
    let all = "plumb run list --status pending,running,planning,applying";
    runs(screen, "In progress", overview.active, all)?;
    if !overview.ending_exceptions.is_empty() {
        screen.print(&format!("\n{}", screen.paint(Tone::Attention, "Exceptions that end soon")))?;
        let mut table = Exception::table();
        overview.ending_exceptions.into_iter().for_each(|one| table.row(one.row(screen)));
        table.print(screen, "", None)?;
    }
    if overview.statuses.iter().any(|one| one.code != "in_sync") {
        screen.print(
            "\nAll reasons: plumb workspace list --sort status\nNext step:   plumb workspace show WORKSPACE",
        )?;
    }
    Ok(())
}

fn headline(screen: &Screen, overview: &Overview) -> String {
    if overview.statuses.is_empty() {
        return "No workspaces. To set some up, run plumb init in a Git checkout.".into();
    }
    let count = |one: &StatusCount| format!("{} {}", one.count, screen.status(&one.code));
    let line = format!("Workspaces: {}", Vec::from_iter(overview.statuses.iter().map(count)).join(", "));
    let is_clear = overview.statuses.iter().all(|one| one.code == "in_sync")
        && overview.awaiting_approval.total == 0
        && overview.attention.total == 0
        && overview.halted_rollouts.is_empty()
        && overview.instances.is_empty()
        && overview.ending_exceptions.is_empty();
    if is_clear { format!("{}\n{line}", screen.paint(Tone::Good, "Nothing needs attention.")) } else { line }
}

/// One row for a workspace's status, and one for each other condition.
fn problems(screen: &Screen, sample: Sample<Workspace>) -> anyhow::Result<()> {
    let (title, all) = ("Workspaces that need attention", "plumb workspace list --sort status");
    section(screen, title, sample, all, &["WORKSPACE", "STATUS", "REASON"], |table, one| {
        let mut name = format!("{}@{}", one.name, one.environment);
        for condition in one.conditions() {
            table.row([std::mem::take(&mut name), screen.status(&condition.code), condition.reason.clone()]);
        }
    })
}

fn runs(screen: &Screen, title: &str, sample: Sample<ListedRun>, all: &str) -> anyhow::Result<()> {
    let mut columns = vec!["RUN", "WORKSPACE", "COMMAND", "STATUS", "CHANGES", "RISK", "CREATED"];
    let has_waiting = sample.items.iter().any(|listed| listed.run.waiting.is_some());
    columns.extend(has_waiting.then_some("WAITING"));
    section(screen, title, sample, all, &columns, |table, listed| {
        let (workspace, changes, risk) = (listed.workspace(), listed.changes(), listed.risk());
        let (status, created) =
            (screen.status(listed.run.status_label()), ago(listed.run.created_at, Utc::now()));
        let waiting = has_waiting.then(|| listed.waiting());
        let cells = [listed.run.id, workspace, listed.run.command, status, changes, risk, created];
        table.row(cells.into_iter().chain(waiting));
    })
}

/// Prints nothing for an empty set. `all` is the command that lists the whole set.
fn section<T>(
    screen: &Screen,
    title: &str,
    Sample { total, items }: Sample<T>,
    all: &str,
    columns: &[&'static str],
    add_rows: impl Fn(&mut Table, T),
) -> anyhow::Result<()> {
    if total == 0 {
        return Ok(());
    }
    screen.print(&format!("\n{title} ({total})"))?;
    let (shown, mut table) = (items.len(), Table::new(columns).shrinking("REASON"));
    items.into_iter().for_each(|item| add_rows(&mut table, item));
    table.print(screen, "", None)?;
    if shown < total {
        screen.print(&format!("Showing the newest {shown}. List all: {all}"))?;
    }
    Ok(())
}
