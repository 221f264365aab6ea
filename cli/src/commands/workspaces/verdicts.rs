//! `plumb workspace verdict`: whether each workspace's code matches its state. The server decides.

use clap::Args;
use serde_json::{Value, json};

use super::import::text;
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::runs::{self, Follow, Logs};
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago};

#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 each workspace matches or is new, 4 one differs, 1 one has no complete and current plan."
)]
pub(crate) struct VerdictArgs {
    /// Workspace names or IDs (default: all Terraform workspaces with a repository).
    #[arg(value_name = "WORKSPACE")]
    workspaces: Vec<String>,
    /// Use their latest plans. These miss later changes in the cloud, and new commits unless the repository is connected.
    #[arg(long)]
    no_plan: bool,
}

pub(crate) async fn run(app: &App, args: VerdictArgs) -> anyhow::Result<Outcome> {
    let mut ids = Vec::new();
    for workspace in &args.workspaces {
        ids.push(super::find_id(app, workspace).await?);
    }
    if ids.is_empty() {
        let all: Vec<Value> = app.client.call(routes::LIST_WORKSPACES, []).all().await?;
        let stacks = all.iter().filter(|one| one["kind"] == "terraform" && !text(one, "repo_url").is_empty());
        ids.extend(stacks.map(|one| text(one, "id")));
    }
    let mut started = Vec::new();
    for id in ids.iter().filter(|_| !args.no_plan) {
        let body = json!({ "workspace_id": id, "command": "plan", "bulk": ids.len() > 1 });
        started.push(app.client.call(routes::TRIGGER_RUN, []).body(body).creates(None).send().await?.read()?);
    }
    for run in &started {
        let follow = Follow::from_beginning(app, &text(run, "id"), Logs::Hidden);
        if Box::pin(runs::until_settled(app, follow)).await?.is_none() {
            return Ok(Outcome::Interrupted);
        }
    }
    let verdicts = load(app, &ids).await?;
    app.show(&Document::of(&json!({ "items": verdicts })), |screen, _: Value| print(screen, &verdicts))?;
    let has = |status: &str| verdicts.iter().any(|one| one["status"] == status);
    if has("unknown") {
        app.screen.note("To plan again: plumb workspace verdict NAME");
        return Ok(Outcome::Failed);
    }
    Ok(if has("differs") { Outcome::HasChanges } else { Outcome::Done })
}

/// The verdicts of the workspaces, by name.
pub(crate) async fn load(app: &App, ids: &[String]) -> anyhow::Result<Vec<Value>> {
    let mut verdicts = Vec::new();
    for id in ids {
        verdicts.push(app.client.call(routes::GET_WORKSPACE_VERDICT, [id]).send().await?.read()?);
    }
    verdicts.sort_by_key(|one| text(one, "name"));
    Ok(verdicts)
}

pub(crate) fn print(screen: &Screen, verdicts: &[Value]) -> anyhow::Result<()> {
    let mut table = Table::new(&["NAME", "VERDICT", "COMMIT", "PLANNED", "DETAIL"]);
    for one in verdicts {
        let commit = one["commit_sha"].as_str().and_then(|sha| sha.get(..8)).unwrap_or("-");
        let planned = ago(text(one, "planned_at").parse().ok(), chrono::Utc::now());
        table.row([text(one, "name"), text(one, "status"), commit.to_owned(), planned, text(one, "summary")]);
    }
    table.print(screen, "No Terraform workspaces.", None)
}
