//! Downloads of states that are no version of a workspace.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use uuid::Uuid;

use crate::api::routes::{self, Route};
use crate::api::save;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::bytes;

#[derive(Debug, Subcommand)]
pub(crate) enum PullCommand {
    /// Download a quarantined state. It may contain secrets, so access is recorded in the audit log.
    Pull {
        /// Quarantined state ID.
        quarantined: Uuid,
        /// File to write, or `-` for stdout.
        #[arg(long, short, value_name = "FILE", default_value = "-")]
        output: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct DeletedArgs {
    /// ID of the deleted workspace, from `plumb audit list --action workspace.delete`.
    workspace: Uuid,
    /// File to write, or `-` for stdout.
    #[arg(long, short, value_name = "FILE", default_value = "-")]
    output: PathBuf,
}

pub(crate) async fn quarantined(app: &App, command: PullCommand) -> anyhow::Result<Outcome> {
    let PullCommand::Pull { quarantined, output } = command;
    pull(app, routes::DOWNLOAD_QUARANTINED_STATE, quarantined, output).await
}

pub(crate) async fn deleted(app: &App, args: DeletedArgs) -> anyhow::Result<Outcome> {
    pull(app, routes::DOWNLOAD_DELETED_STATE, args.workspace, args.output).await
}

async fn pull(app: &App, route: Route<1>, id: Uuid, output: PathBuf) -> anyhow::Result<Outcome> {
    let response = app.client.call(route, [&id.to_string()]).download().await?;
    let size = i64::try_from(save(response, &output).await?).unwrap_or(i64::MAX);
    app.screen.note(&format!("Downloaded the state ({}).", bytes(size)));
    Ok(Outcome::Done)
}
