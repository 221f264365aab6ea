//! `plumb state quarantine pull`.

use std::path::PathBuf;

use clap::Subcommand;
use uuid::Uuid;

use crate::api::{routes, save};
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

pub(crate) async fn run(app: &App, command: PullCommand) -> anyhow::Result<Outcome> {
    let PullCommand::Pull { quarantined, output } = command;
    let response =
        app.client.call(routes::DOWNLOAD_QUARANTINED_STATE, [&quarantined.to_string()]).download().await?;
    let size = i64::try_from(save(response, &output).await?).unwrap_or(i64::MAX);
    app.screen.note(&format!("Downloaded the quarantined state ({}).", bytes(size)));
    Ok(Outcome::Done)
}
