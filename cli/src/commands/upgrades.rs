//! Rehearses an upgrade across workspaces.

use std::ops::ControlFlow;

use chrono::{DateTime, Utc};
use clap::Subcommand;
use plumbline_core::formats::text::short_id;
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use super::lookups::{PAGE_ITEMS, first_of};
use super::selector::SelectorArgs;
use super::watch;
use super::workspaces::pair;
use crate::api::{Document, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{self, Screen, Table, confirm};

const EXIT_CODES: &str = "Exit codes: 0 no new changes, 1 a workspace fails, or not all or none were compared, 4 the plans differ.";

/// Rehearse a provider or tool upgrade across workspaces (admin only).
#[derive(Debug, Subcommand)]
pub(crate) enum UpgradeCommand {
    /// Plan each affected workspace as it is and upgraded, and report the difference. Changes nothing.
    #[command(after_help = EXIT_CODES)]
    Try {
        #[command(flatten)]
        upgrade: UpgradeArgs,
        #[command(flatten)]
        selector: SelectorArgs,
        /// Start without a confirmation.
        #[arg(long, short)]
        yes: bool,
        #[command(flatten)]
        view: ViewArgs,
    },
    /// List rehearsals, newest first.
    List(PageArgs),
    /// Wait for a rehearsal, and show its report.
    #[command(after_help = EXIT_CODES)]
    Show {
        /// Rehearsal ID.
        id: Uuid,
        #[command(flatten)]
        view: ViewArgs,
    },
    /// Cancel a rehearsal and its runs. The results so far stay.
    Cancel {
        /// Rehearsal ID.
        id: Uuid,
    },
}

#[derive(Debug, clap::Args)]
#[group(required = true, multiple = false)]
pub(crate) struct UpgradeArgs {
    /// Provider and exact version, such as hashicorp/aws=6.46.0.
    #[arg(long, value_name = "SOURCE=VERSION", value_parser = pair)]
    provider: Option<(String, String)>,
    /// Tool and exact version, such as terraform=1.15.0 or tofu=1.11.5.
    #[arg(long, value_name = "TOOL=VERSION", value_parser = pair)]
    tool: Option<(String, String)>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct ViewArgs {
    /// List the addresses, files and run of each workspace instead of the groups.
    #[arg(long)]
    details: bool,
    /// Show the results so far. While it is running, the exit code is 0.
    #[arg(long)]
    no_wait: bool,
}

#[derive(Deserialize)]
struct Preview {
    confirmation: String,
}

#[derive(Deserialize)]
struct Rehearsal {
    id: Uuid,
    upgrade: Upgrade,
    status: String,
    refusal: Option<String>,
    workspace_count: usize,
    pending_count: usize,
    created_at: DateTime<Utc>,
}

#[derive(Deserialize)]
struct Upgrade {
    name: String,
    version: String,
}

#[derive(Deserialize)]
struct Report {
    #[serde(flatten)]
    rehearsal: Rehearsal,
    counts: Counts,
    headline: String,
    groups: Vec<Group>,
    limits: String,
}

#[derive(Deserialize)]
struct Counts {
    not_compared: usize,
    fails: usize,
    replaces: usize,
    changes: usize,
    no_new_changes: usize,
}

#[derive(Deserialize)]
struct Group {
    kind: String,
    summary: Option<String>,
    workspace_count: usize,
    examples: Vec<String>,
}

#[derive(Deserialize)]
struct Workspace {
    name: String,
    run_id: Option<Uuid>,
    findings: Vec<Finding>,
}

#[derive(Deserialize)]
struct Finding {
    kind: String,
    summary: String,
    places: Vec<String>,
    count: usize,
}

pub(crate) async fn run(app: &App, command: UpgradeCommand) -> anyhow::Result<Outcome> {
    match command {
        UpgradeCommand::Try { upgrade, selector, yes, view } => {
            let kind = if upgrade.tool.is_some() { "tool" } else { "provider" };
            let (name, version) = upgrade.tool.or(upgrade.provider).unwrap_or_default();
            let upgrade = json!({ "kind": kind, "name": name, "version": version });
            let request = json!({ "upgrade": upgrade, "selector": selector.optional()? });
            if !yes {
                let preview =
                    app.client.call(routes::PREVIEW_REHEARSAL, []).fields(request.clone()).send().await?;
                if !confirm(&preview.read::<Preview>()?.confirmation, "--yes").await? {
                    app.screen.note("Nothing was started.");
                    return Ok(Outcome::Failed);
                }
            }
            let started =
                app.client.call(routes::START_REHEARSAL, []).fields(request).creates(None).send().await?;
            let id = started.read::<Rehearsal>()?.id;
            app.screen.note(&format!("Started rehearsal {}.", short_id(id)));
            show(app, id, &view).await
        }
        UpgradeCommand::Show { id, view } => show(app, id, &view).await,
        UpgradeCommand::List(page) => {
            let document = app.client.call(routes::LIST_REHEARSALS, []).page(&page).send().await?;
            let table = Table::new(&["ID", "UPGRADE", "STATUS", "WORKSPACES", "STARTED"]);
            app.table(
                &document,
                table,
                "No rehearsals. Start one with `plumb upgrade try`.",
                |one: Rehearsal| {
                    let upgrade = format!("{} {}", one.upgrade.name, one.upgrade.version);
                    let started = output::ago(Some(one.created_at), Utc::now());
                    [short_id(one.id), upgrade, one.status, one.workspace_count.to_string(), started]
                },
            )
        }
        UpgradeCommand::Cancel { id } => {
            let document = app.client.call(routes::CANCEL_REHEARSAL, [&id.to_string()]).send().await?;
            let status = document.read::<Rehearsal>()?.status;
            app.report(&document, &format!("Rehearsal {} is {status}.", short_id(id)))
        }
    }
}

async fn show(app: &App, id: Uuid, view: &ViewArgs) -> anyhow::Result<Outcome> {
    let (text, command) = (id.to_string(), format!("plumb upgrade show {}", short_id(id)));
    let check = async || {
        let document = app.client.call(routes::GET_REHEARSAL, [&text]).send().await?;
        let Rehearsal { status, workspace_count: all, pending_count, .. } = document.read()?;
        Ok(match status == "running" && !view.no_wait {
            true => ControlFlow::Continue(format!(
                "{} of {all} workspaces done",
                all.saturating_sub(pending_count)
            )),
            false => ControlFlow::Break(document),
        })
    };
    let Some(mut document) = watch::until(app, &command, check).await? else {
        return Ok(Outcome::Interrupted);
    };
    let report: Report = document.read()?;
    let mut workspaces = Vec::new();
    if view.details {
        let call =
            app.client.call(routes::LIST_REHEARSAL_WORKSPACES, [&text]).query("limit", Some(PAGE_ITEMS));
        let mut whole: Value = document.read()?;
        whole["workspaces"] = Value::Array(call.all().await?);
        workspaces = Vec::<Workspace>::deserialize(&whole["workspaces"])?;
        document = Document::of(&whole);
    }
    app.show(&document, |screen, _: Value| {
        let Rehearsal { status, refusal, .. } = &report.rehearsal;
        if let Some(refusal) = refusal {
            return screen.print(&format!("Refused: {refusal}"));
        }
        let status = if status == "finished" { String::new() } else { format!(" ({status})") };
        screen.print(&format!("{}{status}", report.headline))?;
        if view.details {
            print_workspaces(screen, workspaces)?;
        } else {
            print_groups(screen, &report.groups)?;
            screen.note(&format!("For addresses, files and runs, use `{command} --details`."));
        }
        screen.note(&report.limits);
        Ok(())
    })?;
    let Counts { not_compared, fails, replaces, changes, no_new_changes } = report.counts;
    Ok(match report.rehearsal.status.as_str() {
        "running" => Outcome::Done,
        "finished" if not_compared + fails == 0 && replaces + changes > 0 => Outcome::HasChanges,
        status => Outcome::of(status == "finished" && not_compared + fails == 0 && no_new_changes > 0),
    })
}

fn print_groups(screen: &Screen, groups: &[Group]) -> anyhow::Result<()> {
    let mut table = Table::new(&["COUNT", "RESULT", "FINDING", "WORKSPACES"]).shrinking("WORKSPACES");
    for Group { kind, summary, workspace_count, examples } in groups {
        let summary = summary.clone().unwrap_or_else(|| "others".into());
        table.row([
            workspace_count.to_string(),
            kind.replace('_', " "),
            summary,
            first_of(examples, *workspace_count),
        ]);
    }
    table.print(screen, "No results yet.", None)
}

fn print_workspaces(screen: &Screen, mut workspaces: Vec<Workspace>) -> anyhow::Result<()> {
    workspaces.sort_by(|one, other| one.name.cmp(&other.name));
    let mut table = Table::new(&["WORKSPACE", "RUN", "RESULT", "FINDING", "WHERE"]);
    for Workspace { name, run_id, findings } in workspaces {
        let run = run_id.map(short_id).unwrap_or_default();
        if findings.is_empty() {
            table.row([name.clone(), run.clone(), "no result yet".into(), String::new(), String::new()]);
        }
        for Finding { kind, summary, places, count } in findings {
            table.row([name.clone(), run.clone(), kind.replace('_', " "), summary, first_of(&places, count)]);
        }
    }
    table.print(screen, "No results yet.", None)
}
