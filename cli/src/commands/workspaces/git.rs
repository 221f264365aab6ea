//! The Git settings of a workspace.

use clap::{Args, ValueEnum};
use serde::Serialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::{find_id, find_ids};
use crate::api::views::{PullRequest, Repository, Workspace, WorkspaceGit};
use crate::api::{Page, given, routes};
use crate::app::App;
use crate::commands::replacement;
use crate::outcome::Outcome;
use crate::output::{Screen, facts};

/// `plumb workspace git`
#[derive(Debug, Args)]
#[command(
    after_help = "Omitted options keep their values. Operators can use --enable and --disable; the other options
require the admin role.

Examples:
  plumb workspace git web-prod   # show the settings
  plumb workspace git web-prod --enable --trigger-path 'scripts/**' --depends-on network-prod"
)]
pub(crate) struct GitArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Let pushes and pull requests start runs.
    #[arg(long)]
    enable: bool,
    /// Stop pushes and pull requests from starting runs.
    #[arg(long, conflicts_with = "enable")]
    disable: bool,
    /// When changes from Git are applied.
    #[arg(long, value_enum, value_name = "MODE")]
    apply_mode: Option<ApplyMode>,
    /// Additional files whose changes start runs, relative to the repository root; repeat for more. Replaces the
    /// existing list.
    #[arg(long = "trigger-path", value_name = "GLOB")]
    trigger_paths: Vec<String>,
    /// Clear the list of trigger paths.
    #[arg(long, conflicts_with = "trigger_paths")]
    no_trigger_paths: bool,
    /// Workspace (name or ID) that must apply its latest change first; repeat for more. Replaces the existing list.
    #[arg(long, value_name = "WORKSPACE")]
    depends_on: Vec<String>,
    /// Clear the list of upstream workspaces.
    #[arg(long, conflicts_with = "depends_on")]
    no_depends_on: bool,
}

#[derive(Clone, Copy, Debug, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ApplyMode {
    /// After the change reaches the workspace's branch.
    AfterMerge,
    /// Also from an open pull request, with a `plumb apply` comment.
    BeforeMerge,
    /// Never: pushes and pull requests only start plans.
    PlanOnly,
}

pub(super) async fn run(app: &App, args: &GitArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &args.workspace).await?;
    let upstream = find_ids(app, &args.depends_on).await?.unwrap_or_default();
    let fields = given(json!({
        "webhook_enabled": (args.enable || args.disable).then_some(args.enable), "apply_mode": args.apply_mode,
        "trigger_paths": replacement(&args.trigger_paths, args.no_trigger_paths),
        "depends_on": replacement(&upstream, args.no_depends_on),
    }));
    let call = if fields.is_empty() {
        app.client.call(routes::GET_WORKSPACE_GIT, [&id])
    } else {
        app.client.call(routes::UPDATE_WORKSPACE_GIT, [&id]).body(fields.into())
    };
    let document = call.send().await?;
    let mut git = document.read()?;
    if !app.screen.json {
        replace_ids(app, &mut git).await;
    }
    app.show(&document, |screen, _: IgnoredAny| describe(screen, git))
}

/// Replaces IDs with names, in at most four requests. An ID stays if the caller cannot read its object.
async fn replace_ids(app: &App, git: &mut WorkspaceGit) {
    if let Some(id) = &mut git.repository_id {
        let found = app.client.call(routes::GET_REPOSITORY, [id.as_str()]).send().await;
        if let Ok(repository) = found.and_then(|found| found.read::<Repository>()) {
            *id = repository.key;
        }
    }
    if let Some(id) = &mut git.held_by_pull_request_id {
        let found = app.client.call(routes::GET_PULL_REQUEST, [id.as_str()]).send().await;
        if let Ok(pull) = found.and_then(|found| found.read::<PullRequest>()) {
            *id = format!("#{} {}", pull.number, pull.title);
        }
    }
    if let Some(id) = &mut git.push_run_id {
        *id = app.named(id).await;
    }
    if !git.depends_on.is_empty() {
        let call = app.client.call(routes::LIST_WORKSPACES, []).query("ids", Some(git.depends_on.join(",")));
        let found = call.query("limit", Some(git.depends_on.len())).send().await;
        let found = found.and_then(|found| found.read::<Page<Workspace>>());
        for workspace in found.map(|page| page.items).unwrap_or_default() {
            if let Some(id) = git.depends_on.iter_mut().find(|id| **id == workspace.id) {
                *id = format!("{}@{}", workspace.name, workspace.environment);
            }
        }
    }
}

fn describe(screen: &Screen, git: WorkspaceGit) -> anyhow::Result<()> {
    let lines = |values: &[String]| (!values.is_empty()).then(|| values.join("\n"));
    screen.print(&facts(&[
        ("runs from Git", Some(if git.webhook_enabled { "on" } else { "off" }.into())),
        ("repository", git.repository_id),
        // As --apply-mode takes it.
        ("apply mode", Some(git.apply_mode.replace('_', "-"))),
        ("trigger paths", lines(&git.trigger_paths)),
        ("depends on", lines(&git.depends_on)),
        ("latest push run", git.push_run_id),
        ("held by pull request", git.held_by_pull_request_id),
    ]))?;
    screen.warn_all(git.warnings);
    Ok(())
}
