//! `plumb resource`: the resources in states, and the attributes and the history of one.

use anyhow::Context as _;
use chrono::Utc;
use clap::{Args, Parser};
use plumbline_core::formats::states::attributes::{AttributeWithheld, StateAttribute};
use plumbline_core::state_backend::tfstates::details::{ResourceHistory, ResourceHistoryEnd};
use serde::Deserialize;
use serde_json::Value;
use uuid::Uuid;

use super::resources::{self, SearchArgs};
use super::workspaces;
use crate::api::Document;
use crate::api::routes::{self, Route};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone, ago, facts};

/// List and search resources, and show their attributes and history.
#[derive(Debug, Parser)]
#[command(name = "resource")]
pub(crate) enum ResourceCommand {
    /// List or search the resources in the current state of one workspace, or of all.
    #[command(after_help = "Examples:
  plumb resource list web-prod
  plumb resource list --type aws_instance --provider aws
  plumb resource list --search i-0123456789abcdef0")]
    List(SearchArgs),
    /// Show a resource's attributes and dependencies. Secrets are masked, and the read is audited.
    Show(ResourceArgs),
    /// List the state versions that created, changed, moved or replaced a resource.
    History(ResourceArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ResourceArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Address of the resource instance.
    address: String,
    /// State version ID (default: the current version).
    #[arg(long, value_name = "ID")]
    version: Option<Uuid>,
}

#[derive(Deserialize)]
struct Resource {
    address: String,
    tainted: bool,
    attributes: Vec<StateAttribute>,
    attributes_truncated: bool,
    masking_incomplete: bool,
    dependencies: Vec<String>,
    dependents: Vec<String>,
    dependencies_truncated: bool,
}

pub(crate) async fn run(app: &App, command: ResourceCommand) -> anyhow::Result<Outcome> {
    match command {
        ResourceCommand::List(args) => resources::search(app, args).await,
        ResourceCommand::Show(args) => {
            app.show(&read(app, routes::GET_STATE_RESOURCE, &args).await?, print_resource)
        }
        ResourceCommand::History(args) => {
            let history = read(app, routes::GET_RESOURCE_HISTORY, &args).await?;
            let ResourceHistory { events, end, .. } = history.read()?;
            let is_exhausted =
                matches!(end, ResourceHistoryEnd::Complete | ResourceHistoryEnd::OldestVersion);
            anyhow::ensure!(
                !(is_exhausted && events.is_empty()),
                "resource {} is in no stored state version; find its address with `plumb resource list`",
                args.address
            );
            app.look_up(&history, &["run_id"]).await;
            app.show(&history, print_history)
        }
    }
}

async fn read(app: &App, route: Route<1>, args: &ResourceArgs) -> anyhow::Result<Document> {
    let version = match args.version {
        Some(version) => version.to_string(),
        None => current_version(app, &args.workspace).await?,
    };
    app.client.call(route, [&version]).query("address", Some(&args.address)).send().await
}

async fn current_version(app: &App, workspace: &str) -> anyhow::Result<String> {
    let id = workspaces::find_id(app, workspace).await?;
    let page: Value =
        app.client.call(routes::LIST_STATE_VERSIONS, [&id]).query("limit", Some(1)).send().await?.read()?;
    page["items"][0]["id"]
        .as_str()
        .map(str::to_owned)
        .with_context(|| format!("workspace {workspace} has no state yet"))
}

fn print_resource(screen: &Screen, resource: Resource) -> anyhow::Result<()> {
    let list = |addresses: &[String]| (!addresses.is_empty()).then(|| addresses.join(", "));
    let head = facts(&[
        ("resource", Some(resource.address)),
        ("status", resource.tainted.then(|| screen.paint(Tone::Attention, "tainted"))),
        ("depends on", list(&resource.dependencies)),
        ("required by", list(&resource.dependents)),
    ]);
    screen.print(&head)?;
    let mut table = Table::new(&["ATTRIBUTE", "VALUE"]);
    for StateAttribute { path, json, withheld } in resource.attributes {
        let reason =
            if withheld == Some(AttributeWithheld::TooLong) { "(too long to show)" } else { "(sensitive)" };
        table.row([path, json.unwrap_or_else(|| screen.paint(Tone::Attention, reason))]);
    }
    table.print(screen, "", None)?;
    for (applies, note) in [
        (resource.attributes_truncated, "Some attributes are too large to list. Use `plumb state pull`."),
        (resource.dependencies_truncated, "The lists of dependencies are truncated."),
        (resource.masking_incomplete, "The state has too many sensitive values to mask every copy of them."),
    ] {
        if applies {
            screen.note(note);
        }
    }
    Ok(())
}

fn print_history(screen: &Screen, history: ResourceHistory) -> anyhow::Result<()> {
    let mut table = Table::new(&["SERIAL", "CHANGE", "BY", "RUN", "WHEN"]);
    for event in history.events {
        let moved = event.previous_address.map(|from| format!(" from {from} to {}", event.address));
        let rollback = if event.is_rollback { " by a state rollback" } else { "" };
        let doubt = if event.spans_missing_versions { " (or in a version that is not stored)" } else { "" };
        let failure = if event.has_run_failed { " (the apply failed or was cancelled)" } else { "" };
        table.row([
            event.serial.to_string(),
            [&event.kind.as_str().replace('_', " "), &moved.unwrap_or_default(), rollback, failure, doubt]
                .concat(),
            event.author_name.unwrap_or_else(|| "-".into()),
            event.run_id.map_or_else(|| "-".into(), |run| run.to_string()),
            ago(Some(event.at), Utc::now()),
        ]);
    }
    table.print(screen, "No changes in the versions that were read.", None)?;
    match (history.end, history.next) {
        (_, Some(next)) => screen.note(&format!(
            "For older changes, repeat the command with the address {} and --version {}.",
            next.address, next.state_version_id
        )),
        (ResourceHistoryEnd::OldestVersion, _) => {
            screen.tell("Older state versions have expired or were never stored.")
        }
        (ResourceHistoryEnd::Unreadable, _) => {
            screen.tell("The next older state version is encrypted or unreadable.")
        }
        (ResourceHistoryEnd::Complete | ResourceHistoryEnd::Limit, _) => {}
    }
    Ok(())
}
