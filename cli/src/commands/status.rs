//! `plumb status`: what needs attention in the business unit, as on the console's Home page.

use chrono::Utc;
use serde::Deserialize;

use super::instances::{Instance, show_attention};
use super::runs::ListedRun;
use super::workspaces::Health;
use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago};

/// No list has a default: a missing list must not look empty.
#[derive(Deserialize)]
struct Overview {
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
    health: Option<Health>,
}

#[derive(Deserialize)]
struct HaltedRollout {
    service: String,
    reason: Option<String>,
}

pub(crate) async fn run(app: &App) -> anyhow::Result<Outcome> {
    let overview = app.client.call(routes::GET_OVERVIEW, []).send().await?;
    app.look_up(&overview, &["id", "run_id", "summary"]).await;
    app.show(&overview, print)
}

fn print(screen: &Screen, overview: Overview) -> anyhow::Result<()> {
    screen.print(&headline(screen, &overview))?;
    for HaltedRollout { service, reason } in overview.halted_rollouts {
        let title = screen.paint(Tone::Bad, &format!("The rollout of {service} has halted:"));
        screen.print(&format!("\n{title} {}", reason.as_deref().unwrap_or("an upgrade failed.")))?;
    }
    if let Some(instances) = overview.instances.filter(|instances| !instances.is_empty()) {
        show_attention(screen, &instances)?;
        screen.print("List all: plumb instance list --attention")?;
    }
    if let Some(attention) = overview.attention {
        problems(screen, attention)?;
    } else {
        runs(screen, "Latest run failed", overview.failed, "plumb run list --status failed")?;
        workspaces(screen, "Blocked", overview.blocked, "plumb workspace list")?;
        workspaces(screen, "Drifted", overview.drifted, "plumb drift list --status drifted")?;
    }
    runs(
        screen,
        "Awaiting approval",
        overview.awaiting_approval,
        "plumb run list --status awaiting_approval",
    )?;
    runs(
        screen,
        "In progress",
        overview.active,
        "plumb run list --status pending,running,planning,applying",
    )?;
    match overview.health.map(|health| health.not_checked) {
        None | Some(0) => Ok(()),
        Some(count) => screen.print(&format!(
            "\nNot checked ({count})\nList them:  plumb workspace list --health not_checked\nCheck them: plumb drift scan"
        )),
    }
}

fn headline(screen: &Screen, overview: &Overview) -> String {
    let is_waiting = overview.awaiting_approval.total > 0
        || !overview.halted_rollouts.is_empty()
        || overview.instances.as_ref().is_some_and(|instances| !instances.is_empty());
    match &overview.health {
        None => {
            screen.paint(Tone::Attention, "Workspace health is not checked: this server does not report it.")
        }
        Some(health) if health.status != "ok" => screen.paint(Tone::Attention, &health.summary),
        Some(health) if is_waiting => health.summary.clone(),
        Some(_) => screen.paint(Tone::Good, "Nothing needs attention."),
    }
}

/// One row for each problem of a workspace.
fn problems(screen: &Screen, sample: Sample<Workspace>) -> anyhow::Result<()> {
    let (title, all) = ("Workspaces that need attention", "plumb workspace list --health attention");
    section(screen, title, sample, all, &["WORKSPACE", "RUN", "PROBLEM"], |table, one| {
        for reason in one.health.into_iter().flat_map(|health| health.reasons) {
            let run = reason.run_id.unwrap_or_else(|| "-".into());
            table.row([format!("{}@{}", one.name, one.environment), run, reason.summary]);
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
    let (shown, mut table) = (items.len(), Table::new(columns).shrinking("PROBLEM"));
    items.into_iter().for_each(|item| add_rows(&mut table, item));
    table.print(screen, "", None)?;
    if shown < total {
        screen.print(&format!("Showing the newest {shown}. List all: {all}"))?;
    }
    Ok(())
}
