//! What states contain: resources of all workspaces, and outputs.

use anyhow::{Context as _, bail};
use clap::Args;
use serde_json::Value;
use uuid::Uuid;

use super::workspaces;
use crate::api::views::{Resource, StateOutputs};
use crate::api::{Document, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, Tone};

/// `plumb resource list`
#[derive(Debug, Args)]
pub(crate) struct SearchArgs {
    /// Search term; repeat for more. Each must appear in the resource's address, ID, ARN, provider or names.
    #[arg(long, short, value_name = "TEXT")]
    search: Vec<String>,
    /// Filter by resource type, such as aws_instance.
    #[arg(long = "type", value_name = "TYPE")]
    kind: Option<String>,
    /// Filter by provider, such as aws or hashicorp/aws.
    #[arg(long)]
    provider: Option<String>,
    /// Workspace name or ID (default: all workspaces).
    workspace: Option<String>,
    #[command(flatten)]
    page: PageArgs,
}

/// `plumb output`
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  plumb output web-prod
  plumb output web-prod url")]
pub(crate) struct OutputsArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Print only the value of this output: a string as it is, and other types as JSON.
    name: Option<String>,
    /// State version ID (default: the current version).
    #[arg(long, value_name = "ID")]
    version: Option<Uuid>,
    /// Include sensitive values. Access is recorded in the audit log.
    #[arg(long)]
    sensitive: bool,
}

/// Searches the newest states.
pub(super) async fn search(app: &App, args: SearchArgs) -> anyhow::Result<Outcome> {
    let workspace_id = workspaces::find_optional_id(app, args.workspace.as_deref()).await?;
    let words = args.search.join(" ");
    let call = app.client.call(routes::SEARCH_RESOURCES, []);
    let call = call.query("q", (!words.is_empty()).then_some(words)).query("type", args.kind);
    let call = call.query("provider", args.provider).query("workspace_id", workspace_id);
    let found = call.page(&args.page).send().await?;
    if let Some(count @ 1..) = found.read::<Value>()?["unsearched_workspaces"].as_u64() {
        app.screen.tell(&format!(
            "Workspaces that were not searched in full, because their state is not indexed yet or cannot be read: {count}."
        ));
    }
    app.look_up(&found, &["workspace_id"]).await;
    let table = Table::new(&["WORKSPACE", "ADDRESS", "ID"]).shrinking("ID");
    app.table(&found, table, "No matching resources.", |resource: Resource| {
        let workspace = match app.screen.names.find(&resource.workspace_id) {
            Some(name) => name,
            None if app.screen.names.has_failed() => resource.workspace_name,
            // Commands accept only the ID of this workspace.
            None => format!("{} ({})", resource.workspace_name, resource.workspace_id),
        };
        let id = resource.arn.or(resource.resource_id).unwrap_or_default();
        let mark = if resource.tainted == Some(true) { " (tainted)" } else { "" };
        [workspace, resource.address + mark, id]
    })
}

/// Shows the outputs of a state.
pub(crate) async fn outputs(app: &App, args: OutputsArgs) -> anyhow::Result<Outcome> {
    let call = match args.version {
        Some(version) => app.client.call(routes::VERSION_OUTPUTS, [&version.to_string()]),
        None => {
            let id = workspaces::find_id(app, &args.workspace).await?;
            app.client.call(routes::WORKSPACE_OUTPUTS, [&id])
        }
    };
    let outputs = call.query("sensitive", args.sensitive.then_some(true)).send().await?;
    let Some(name) = args.name else { return app.show(&outputs, print_outputs) };
    let found = outputs.read::<StateOutputs>()?.items.into_iter().find(|output| output.name == name);
    let output = found.with_context(|| format!("output `{name}` not found; omit the name to list all"))?;
    match output.withheld.as_deref() {
        None if app.screen.json => app.screen.document(&Document::of(&output.value))?,
        None => app.screen.print_file(&format!("{}\n", plain(&output.value)))?,
        Some("sensitive") => bail!("output `{name}` is sensitive; pass --sensitive to print it"),
        Some(_) => bail!("output `{name}` is too long to show; download the state with plumb state pull"),
    }
    Ok(Outcome::Done)
}

fn print_outputs(screen: &Screen, outputs: StateOutputs) -> anyhow::Result<()> {
    let Some(serial) = outputs.serial else { return screen.print("No state yet.") };
    if outputs.items.is_empty() {
        return screen.print(&format!("The state with serial {serial} has no outputs."));
    }
    let mut table = Table::new(&["NAME", "TYPE", "VALUE"]).shrinking("VALUE");
    for output in outputs.items {
        let value = match output.withheld.as_deref() {
            None => plain(&output.value),
            Some("sensitive") => screen.paint(Tone::Attention, "(sensitive)"),
            Some(_) => screen.paint(Tone::Attention, "(too long to show)"),
        };
        table.row([output.name, plain(&output.kind), value]);
    }
    table.print(screen, "", None)?;
    if outputs.truncated {
        screen.tell("The list of outputs is truncated.");
    }
    Ok(())
}

fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}
