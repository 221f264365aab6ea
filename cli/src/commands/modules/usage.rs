//! Which workspaces use which modules and providers.

use clap::Args;
use serde::Deserialize;
use serde_json::{Value, json};

use super::view::Module;
use crate::api::{Document, Page, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

/// Workspaces that one line names without `--workspaces`.
const NAMES_MAX: usize = 3;
const PAGE_SIZE: u32 = 200;
const UNKNOWN: [&str; 3] = ["-", "(unknown)", "-"];

#[derive(Debug, Args)]
pub(crate) struct UsageArgs {
    /// Only source addresses that contain this text, such as vpc/aws.
    #[arg(long, value_name = "TEXT")]
    source: Option<String>,
    /// Only this version or Git ref; 1.4 also matches 1.4.x. Constraints are not supported.
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
    /// Only modules, or only providers.
    #[arg(long, value_parser = ["module", "provider"])]
    kind: Option<String>,
    /// List every matching workspace of the business unit, and those whose usage is unknown.
    #[arg(long)]
    workspaces: bool,
}

#[derive(Deserialize)]
struct Usage {
    versions: Vec<Version>,
    is_truncated: bool,
    workspace_count: usize,
    unknown_count: usize,
    unknown_workspaces: Vec<Workspace>,
    other_business_units: Vec<Shared>,
}

#[derive(Deserialize)]
struct Version {
    kind: String,
    source: String,
    version: Option<String>,
    workspace_count: usize,
    workspaces: Vec<Workspace>,
}

#[derive(Deserialize)]
struct Shared {
    source: String,
    version: String,
    workspace_count: usize,
}

#[derive(Deserialize)]
struct Workspace {
    name: String,
    environment: String,
    dependencies: Option<Vec<Dependency>>,
}

#[derive(Deserialize)]
struct Dependency {
    kind: String,
    source: String,
    version: Option<String>,
}

pub(super) async fn run(app: &App, args: UsageArgs) -> anyhow::Result<Outcome> {
    let UsageArgs { source, version, kind, workspaces } = args;
    let route = if workspaces { routes::LIST_MODULE_USAGE_WORKSPACES } else { routes::GET_MODULE_USAGE };
    let call = app.client.call(route, []).query("source", source);
    let call = call.query("version", version).query("kind", kind);
    if workspaces {
        let items: Vec<Value> = call.query("limit", Some(PAGE_SIZE)).all().await?;
        let document = Document::of(&json!({ "items": items }));
        return app.show(&document, print_workspaces);
    }
    let document = call.send().await?;
    app.show(&document, |screen, usage: Usage| print_versions(screen, &usage))
}

/// How many workspaces use a registry module, as sentences.
pub(super) async fn describe(app: &App, module: &Module) -> anyhow::Result<String> {
    let address = module.address().to_lowercase();
    // The filter matches any part of a source, so `vpc/aws` also finds `vpc/awscc`.
    let ending = address.trim_start_matches(|letter: char| letter != '/');
    let is_module =
        |source: &str| source.to_lowercase().split("//").next().is_some_and(|it| it.ends_with(ending));
    let call = app.client.call(routes::LIST_MODULE_USAGE_WORKSPACES, []).query("source", Some(&address));
    let all: Vec<Workspace> = call.query("limit", Some(PAGE_SIZE)).all().await?;
    let own =
        all.iter().filter(|one| one.dependencies.iter().flatten().any(|it| is_module(&it.source))).count();
    let call = app.client.call(routes::GET_MODULE_USAGE, []).query("source", Some(&address));
    let usage: Usage = call.send().await?.read()?;
    let others: usize = usage
        .other_business_units
        .iter()
        .filter(|one| is_module(&one.source))
        .map(|one| one.workspace_count)
        .sum();
    Ok(format!(
        "Workspaces that use the module: {own} in this business unit, {others} in others. Workspaces with unknown usage: {}.",
        usage.unknown_count
    ))
}

fn print_workspaces(screen: &Screen, listing: Page<Workspace>) -> anyhow::Result<()> {
    let mut all = listing.items;
    all.sort_by(|one, other| (&one.name, &one.environment).cmp(&(&other.name, &other.environment)));
    let mut table = Table::new(&["WORKSPACE", "ENVIRONMENT", "KIND", "SOURCE", "VERSION"]);
    for workspace in &all {
        let known = workspace.dependencies.iter().flatten();
        let known =
            known.map(|one| [one.kind.as_str(), one.source.as_str(), one.version.as_deref().unwrap_or("-")]);
        for key in known.chain(workspace.dependencies.is_none().then_some(UNKNOWN)) {
            let names = [workspace.name.as_str(), workspace.environment.as_str()];
            table.row(names.into_iter().chain(key).map(str::to_owned));
        }
    }
    let empty =
        "No matching usage in your workspaces. Other business units are counted only without --workspaces.";
    table.print(screen, empty, None)
}

fn print_versions(screen: &Screen, usage: &Usage) -> anyhow::Result<()> {
    let mut table = Table::new(&["KIND", "SOURCE", "VERSION", "COUNT", "WORKSPACES"]);
    let mut add = |key: [&str; 3], count: usize, names: String| {
        table.row(key.map(str::to_owned).into_iter().chain([count.to_string(), names]));
    };
    let known = usage.versions.iter().map(|one| {
        let key = [one.kind.as_str(), one.source.as_str(), one.version.as_deref().unwrap_or("-")];
        (key, one.workspace_count, &one.workspaces)
    });
    let unknown = (UNKNOWN, usage.unknown_count, &usage.unknown_workspaces);
    for (key, count, workspaces) in known.chain([unknown]).filter(|(_, count, _)| *count > 0) {
        let named = workspaces.iter().take(NAMES_MAX);
        let mut names: Vec<String> = named.map(|one| format!("{} ({})", one.name, one.environment)).collect();
        if count > names.len() {
            names.push(format!("{} more", count - names.len()));
        }
        add(key, count, names.join(", "));
    }
    for one in &usage.other_business_units {
        let key = ["module", one.source.as_str(), one.version.as_str()];
        add(key, one.workspace_count, "(other business units)".into());
    }
    let empty = format!(
        "No matching usage in your Terraform workspaces ({} checked). Other business units are counted only for your \
         shared modules, and only where their usage is known.",
        usage.workspace_count
    );
    table.print(screen, &empty, None)?;
    if usage.is_truncated {
        screen.tell(
            "More versions match. Narrow the list with --source or --kind, or list all with --workspaces.",
        );
    }
    if usage.unknown_count > 0 {
        screen.tell(&format!(
            "Usage is unknown for {} of {} workspaces, which may use any version. A remote apply, or a drift check that finds no changes, records it.",
            usage.unknown_count, usage.workspace_count
        ));
    }
    Ok(())
}
