//! Settings by path: `plumb workspace assign`, and `--assign` of `discover` and `import`.

use clap::Args;
use serde::Deserialize;
use serde_json::{Value, json};

use super::writes::SelectorChanges;
use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, confirm};

/// The name of each setting on the command line, and in the API.
const SETTINGS: [(&str, &str); 5] = [
    ("environment", "environment"),
    ("account", "aws_account_id"),
    ("region", "region"),
    ("gcp-project", "gcp_project_id"),
    ("azure-subscription", "azure_subscription_id"),
];

#[derive(Debug, Args)]
#[command(
    after_help = "A pattern selects the workspaces whose directory or var file is at or below it. * matches within one
name, and . selects all. Setting the environment also confirms a guess.

Example:
  plumb workspace assign '.:environment=dev' 'live/*/prod:environment=prod,account=123456789012'"
)]
pub(crate) struct AssignArgs {
    /// A path pattern and its settings: environment, account, region, gcp-project or azure-subscription. Later ones
    /// win.
    #[arg(required = true, value_name = "PATTERN:SETTING=VALUE,...", value_parser = parse)]
    assignments: Vec<Value>,
    /// Change only the workspaces of this repository.
    #[arg(long, value_name = "URL")]
    repo_url: Option<String>,
    /// Show the changes without making them.
    #[arg(long)]
    dry_run: bool,
    /// Let workspaces leave approval rules, and let grants, automation rules and self-approving schedules follow them
    /// into a new environment.
    #[arg(long)]
    confirm_access: bool,
    /// Skip the confirmation prompt.
    #[arg(long, short, conflicts_with = "dry_run")]
    yes: bool,
}

#[derive(Deserialize)]
struct Assigned {
    workspaces: Vec<Changed>,
    unmatched: Vec<String>,
}

#[derive(Deserialize)]
struct Changed {
    name: String,
    repo_url: String,
    path: String,
    changes: Vec<Setting>,
    #[serde(default)]
    selectors: SelectorChanges,
}

#[derive(Deserialize)]
struct Setting {
    field: String,
    from: Option<String>,
    to: String,
}

/// Converts `PATTERN:SETTING=VALUE,...` to an assignment of the API.
pub(super) fn parse(text: &str) -> Result<Value, String> {
    let names = SETTINGS.map(|(name, _)| name).join(", ");
    let expected = || format!("expected PATTERN:SETTING=VALUE,... with the settings {names}");
    // A value can contain a colon, and so can a pattern.
    let colon = text.find('=').and_then(|end| text[..end].rfind(':')).ok_or_else(expected)?;
    let mut assignment = json!({ "pattern": text[..colon] });
    for setting in text[colon + 1..].split(',') {
        let (name, value) = setting.split_once('=').ok_or_else(expected)?;
        let (_, field) = SETTINGS.iter().find(|(known, _)| *known == name.trim()).ok_or_else(expected)?;
        assignment[*field] = value.into();
    }
    Ok(assignment)
}

pub(crate) async fn run(app: &App, args: AssignArgs) -> anyhow::Result<Outcome> {
    let AssignArgs { assignments, repo_url, dry_run, confirm_access, yes } = args;
    let send = |dry_run: bool| {
        let fields = json!({
            "assignments": assignments, "repo_url": repo_url, "dry_run": dry_run,
            "confirm_access": confirm_access.then_some(true),
        });
        app.client.call(routes::ASSIGN_WORKSPACES, []).fields(fields).send()
    };
    let mut document = send(!yes).await?;
    let assigned: Assigned = document.read()?;
    let asks = !yes && !dry_run && !assigned.workspaces.is_empty();
    if !app.screen.json {
        print(&app.screen, &assigned)?;
    }
    for Changed { name, selectors, .. } in &assigned.workspaces {
        selectors.note(&app.screen, &format!("With this change, {name}"));
    }
    for pattern in &assigned.unmatched {
        app.screen.warn(&format!("{pattern} selects no workspace"));
    }
    if asks {
        let question = format!("Change {} workspace(s)?", assigned.workspaces.len());
        if !confirm(&question, "--yes").await? {
            app.screen.note("Nothing was changed.");
            return Ok(Outcome::Failed);
        }
        document = send(false).await?;
    }
    if app.screen.json {
        app.screen.document(&document)?;
    } else if dry_run {
        app.screen.note("This was a dry run. Nothing was changed.");
    } else {
        app.screen.note(&format!("Workspaces changed: {}", document.read::<Assigned>()?.workspaces.len()));
    }
    Ok(Outcome::Done)
}

fn print(screen: &Screen, assigned: &Assigned) -> anyhow::Result<()> {
    let mut table = Table::new(&["NAME", "REPOSITORY", "PATH", "CHANGES"]).shrinking("REPOSITORY");
    let describe = |Setting { field, from, to }: &Setting| {
        let name = SETTINGS
            .iter()
            .find(|(_, known)| *known == field.as_str())
            .map_or(field.as_str(), |found| found.0);
        match from.as_deref().unwrap_or("none") {
            from if from == to => format!("{name} {to} (confirmed)"),
            from => format!("{name} {from} -> {to}"),
        }
    };
    for Changed { name, repo_url, path, changes, .. } in &assigned.workspaces {
        let changes = Vec::from_iter(changes.iter().map(describe)).join(", ");
        table.row([name.clone(), repo_url.clone(), path.clone(), changes]);
    }
    table.print(screen, "No workspace would change.", None)
}
