//! `plumb plan` and `plumb apply`: runs of the workspace of the current directory.

use clap::Subcommand;

use super::trigger::{self, TriggerArgs};
use super::view::warn;
use crate::api::views::Workspace;
use crate::app::App;
use crate::checkout::Checkout;
use crate::commands::workspaces;
use crate::failure::Usage;
use crate::outcome::Outcome;

const HELP: &str =
    "Without WORKSPACE, uses the workspace of this Git checkout and directory. The run uses the pushed
code of the workspace's branch, unless you pass --branch or --local-dir.
Exit codes: 0 success, 1 failure, 2 no single workspace matches, 3 plan awaiting approval.

Examples:
  plumb plan
  plumb plan --local-dir .
  plumb apply web-prod";

#[derive(Subcommand)]
pub(crate) enum Shortcut {
    /// Preview the changes of this directory's workspace.
    #[command(after_help = HELP, mut_arg("workspace", |arg| arg.required(false)))]
    Plan(TriggerArgs),
    /// Plan this directory's workspace, and apply after approval.
    #[command(after_help = HELP, mut_arg("workspace", |arg| arg.required(false)))]
    Apply(TriggerArgs),
}

pub(crate) async fn run(app: &App, shortcut: Shortcut) -> anyhow::Result<Outcome> {
    let (command, mut args) = match shortcut {
        Shortcut::Plan(args) => ("plan", args),
        Shortcut::Apply(args) => ("apply", args),
    };
    let checkout = Checkout::current().await;
    let workspace: Workspace = match (&args.workspace, &checkout) {
        (Some(name), _) => workspaces::get(app, name).await?.read()?,
        (None, Some(checkout)) => workspaces::of_checkout(app, checkout).await?,
        (None, None) => {
            return Err(Usage::error(format!(
                "this directory is not in a Git checkout; specify a workspace: plumb {command} WORKSPACE"
            )));
        }
    };
    app.screen.note(&format!("Workspace {}@{}", workspace.name, workspace.environment));
    if args.local_dir.is_none()
        && let Some(checkout) = &checkout
        && let Some(remote) = checkout.remote_of(&workspace.repo_url)
    {
        let reference = args.branch.as_ref().unwrap_or(&workspace.repo_ref);
        let differences = checkout.differences(remote, reference).await;
        if !differences.is_empty() {
            let warning = format!(
                "the run uses {reference} as pushed to {}, but this checkout {}.\n\
                 To use your files, pass --local-dir . or push them; --branch selects another branch.",
                remote.name,
                differences.join(" and ")
            );
            warn(&app.screen, std::iter::once(warning));
        }
    }
    args.workspace = Some(workspace.id);
    trigger::trigger(app, command, &args).await
}
