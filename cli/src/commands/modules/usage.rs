//! Which workspaces use which modules and providers.

use clap::Args;
use serde::Deserialize;

use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

/// Workspaces that one line names without `--workspaces`.
const NAMES_MAX: usize = 3;

#[derive(Debug, Args)]
pub(crate) struct UsageArgs {
    /// Only source addresses that contain this text, such as vpc/aws.
    #[arg(long, value_name = "TEXT")]
    source: Option<String>,
    /// Only this version or Git ref.
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
    /// Only modules, or only providers.
    #[arg(long, value_parser = ["module", "provider"])]
    kind: Option<String>,
    /// Print one row per workspace, including those whose usage is unknown.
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
struct Workspace {
    name: String,
    environment: String,
}

#[derive(Deserialize)]
struct Shared {
    source: String,
    version: String,
    workspace_count: usize,
}

pub(super) async fn run(app: &App, args: UsageArgs) -> anyhow::Result<Outcome> {
    let UsageArgs { source, version, kind, workspaces } = args;
    let call = app.client.call(routes::GET_MODULE_USAGE, []);
    let document = call.query("source", source).query("version", version).query("kind", kind).send().await?;
    app.show(&document, |screen, usage: Usage| print(screen, &usage, workspaces))
}

fn print(screen: &Screen, usage: &Usage, is_per_workspace: bool) -> anyhow::Result<()> {
    let mut table = Table::new(&["KIND", "SOURCE", "VERSION", "COUNT", "WORKSPACES"]);
    let mut add = |key: [&str; 3], count: usize, names: String| {
        table.row(key.map(str::to_owned).into_iter().chain([count.to_string(), names]));
    };
    let known = usage.versions.iter().map(|one| {
        let key = [one.kind.as_str(), one.source.as_str(), one.version.as_deref().unwrap_or("-")];
        (key, one.workspace_count, &one.workspaces)
    });
    let unknown = (["-", "(unknown)", "-"], usage.unknown_count, &usage.unknown_workspaces);
    for (key, count, workspaces) in known.chain([unknown]).filter(|(_, count, _)| *count > 0) {
        let mut names: Vec<String> =
            workspaces.iter().map(|one| format!("{} ({})", one.name, one.environment)).collect();
        if is_per_workspace {
            let omitted = count.saturating_sub(names.len());
            for name in names {
                add(key, 1, name);
            }
            if omitted > 0 {
                add(key, omitted, "(not listed)".into());
            }
        } else {
            names.truncate(NAMES_MAX);
            if count > names.len() {
                names.push(format!("{} more", count - names.len()));
            }
            add(key, count, names.join(", "));
        }
    }
    for one in &usage.other_business_units {
        let key = ["module", one.source.as_str(), one.version.as_str()];
        add(key, one.workspace_count, "(other business units)".into());
    }
    table.print(screen, "No workspace uses a matching module or provider.", None)?;
    if usage.is_truncated {
        screen.note("More versions match. Narrow the list with --source or --kind.");
    }
    if usage.unknown_count > 0 {
        screen.note(&format!(
            "Usage is unknown for {} of {} workspaces, which may use any version. An apply or a drift check records it.",
            usage.unknown_count, usage.workspace_count
        ));
    }
    Ok(())
}
