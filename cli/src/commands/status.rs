//! `plumb status`: what needs attention in the business unit, as on the console's Home page.

use chrono::Utc;
use serde::Deserialize;

use super::exceptions::Exception;
use super::instances::{Instance, show_attention};
use super::runs::ListedRun;
use super::workspaces::Assessment;
use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago};

/// No list has a default: a missing list must not look empty.
#[derive(Deserialize)]
struct Overview {
    /// Servers up to 0.5.0 send neither this nor `ending_exceptions`.
    statuses: Option<Vec<StatusCount>>,
    ending_exceptions: Option<Vec<Exception>>,
    /// Servers up to 0.2.0 send neither this nor `attention`.
    health: Option<FleetHealth>,
    attention: Option<Sample<Workspace>>,
    awaiting_approval: Sample<ListedRun>,
    active: Sample<ListedRun>,
    failed: Sample<ListedRun>,
    blocked: Sample<Workspace>,
    drifted: Sample<Workspace>,
    halted_rollouts: Vec<HaltedRollout>,
    /// Older servers do not send it.
    instances: Option<Vec<Instance>>,
}

#[derive(Deserialize)]
struct StatusCount {
    code: String,
    count: usize,
}

#[derive(Deserialize)]
struct FleetHealth {
    status: String,
    summary: String,
    not_checked: u64,
}

#[derive(Deserialize)]
struct Sample<T> {
    total: usize,
    items: Vec<T>,
}

#[derive(Deserialize)]
struct Workspace {
    name: String,
    environment: String,
    #[serde(flatten)]
    assessment: Assessment,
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
    if let Some(instances) = overview.instances.filter(|instances| !instances.is_empty()) {
        show_attention(screen, &instances)?;
        screen.print("List all: plumb instance list --attention")?;
    }
    if let Some(attention) = overview.attention {
        let option = if overview.statuses.is_some() { "--sort status" } else { "--health attention" };
        problems(screen, attention, &format!("plumb workspace list {option}"))?;
    } else {
        runs(screen, "Latest run failed", overview.failed, "plumb run list --status failed")?;
        workspaces(screen, "Blocked", overview.blocked, "plumb workspace list")?;
        workspaces(screen, "Drifted", overview.drifted, "plumb drift list --status drifted")?;
    }
    let all = "plumb run list --status pending,running,planning,applying";
    runs(screen, "In progress", overview.active, all)?;
    if let Some(ending) = overview.ending_exceptions.filter(|ending| !ending.is_empty()) {
        screen.print(&format!("\n{}", screen.paint(Tone::Attention, "Exceptions that end soon")))?;
        let mut table = Exception::table();
        ending.into_iter().for_each(|one| table.row(one.row(screen)));
        table.print(screen, "", None)?;
    }
    match (overview.statuses, overview.health.map(|health| health.not_checked)) {
        (Some(counts), _) if counts.iter().any(|one| one.code != "in_sync") => screen.print(
            "\nAll reasons: plumb workspace list --sort status\nNext step:   plumb workspace show WORKSPACE",
        ),
        (None, Some(count @ 1..)) => {
            screen.print(&format!("\nNot checked ({count})\nCheck them: plumb drift scan"))
        }
        _ => Ok(()),
    }
}

fn headline(screen: &Screen, overview: &Overview) -> String {
    let is_waiting = overview.awaiting_approval.total > 0
        || !overview.halted_rollouts.is_empty()
        || overview.attention.as_ref().is_some_and(|attention| attention.total > 0)
        || overview.instances.as_ref().is_some_and(|instances| !instances.is_empty())
        || overview.ending_exceptions.as_ref().is_some_and(|ending| !ending.is_empty());
    let all_clear = screen.paint(Tone::Good, "Nothing needs attention.");
    match (overview.statuses.as_deref(), &overview.health) {
        (Some([]), _) => "No workspaces. To set some up, run plumb init in a Git checkout.".into(),
        (Some(counts), _) => {
            let count = |one: &StatusCount| format!("{} {}", one.count, screen.status(&one.code));
            let line = format!("Workspaces: {}", Vec::from_iter(counts.iter().map(count)).join(", "));
            let is_clear = !is_waiting && counts.iter().all(|one| one.code == "in_sync");
            if is_clear { format!("{all_clear}\n{line}") } else { line }
        }
        (None, None) => screen
            .paint(Tone::Attention, "Workspaces are not checked: this server does not report their status."),
        (None, Some(health)) if health.status != "ok" => screen.paint(Tone::Attention, &health.summary),
        (None, Some(health)) if is_waiting => health.summary.clone(),
        (None, Some(_)) => all_clear,
    }
}

/// One row for a workspace's status, and one for each other condition.
fn problems(screen: &Screen, sample: Sample<Workspace>, all: &str) -> anyhow::Result<()> {
    let title = "Workspaces that need attention";
    section(screen, title, sample, all, &["WORKSPACE", "STATUS", "REASON"], |table, one| {
        let mut name = format!("{}@{}", one.name, one.environment);
        for condition in one.assessment.conditions() {
            table.row([std::mem::take(&mut name), screen.status(&condition.code), condition.reason]);
        }
    })
}

fn workspaces(screen: &Screen, title: &str, sample: Sample<Workspace>, all: &str) -> anyhow::Result<()> {
    section(screen, title, sample, all, &["WORKSPACE"], |table, one| {
        table.row([format!("{}@{}", one.name, one.environment)]);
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
