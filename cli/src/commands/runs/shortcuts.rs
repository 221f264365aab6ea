//! The `plumb run` commands that also work without `run`. `plan` and `apply` default to the current directory's workspace.

use clap::Subcommand;

use super::logs::{self, LogsArgs};
use super::trigger::{self, TriggerArgs};
use crate::app::App;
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
    /// Plan the destruction of all resources in a workspace and apply it after approval.
    #[command(after_help = "Exit codes: 0 success, 1 failure, 3 plan awaiting approval.")]
    Destroy(TriggerArgs),
    /// Print the logs of a run, or of a workspace's latest run.
    Logs(LogsArgs),
}

pub(crate) async fn run(app: &App, shortcut: Shortcut) -> anyhow::Result<Outcome> {
    match shortcut {
        Shortcut::Plan(args) => trigger::trigger(app, "plan", &args).await,
        Shortcut::Apply(args) => trigger::trigger(app, "apply", &args).await,
        Shortcut::Destroy(args) => trigger::trigger(app, "destroy", &args).await,
        Shortcut::Logs(args) => logs::logs(app, &args).await,
    }
}
