//! Replacing the root key of all secrets.

use clap::Args as ClapArgs;

use super::watch::reload;
use crate::api::views::Rekey;
use crate::api::{Document, routes};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table};

/// How to look at it.
#[derive(Debug, ClapArgs)]
pub(crate) struct RekeyArgs {
    /// Show the progress of the latest job without starting one.
    #[arg(long)]
    status: bool,
    /// Wait for the job to finish. Exits with 1 if any value cannot be decrypted.
    #[arg(long)]
    follow: bool,
}

/// `plumb admin rekey`
pub(crate) async fn run(app: &App, args: &RekeyArgs) -> anyhow::Result<Outcome> {
    let mut job = if args.status { get(app).await? } else { begin(app).await? };
    if args.follow {
        job = follow(app, job).await?;
    }
    let status = job.read::<Rekey>()?.status;
    app.show(&job, show)?;
    Ok(Outcome::of(!matches!(status.as_str(), "failed" | "superseded")))
}

async fn get(app: &App) -> anyhow::Result<Document> {
    app.client.call(routes::GET_REKEY, []).send().await
}

async fn begin(app: &App) -> anyhow::Result<Document> {
    app.client.call(routes::REQUEST_REKEY, []).creates(None).send().await
}

async fn follow(app: &App, document: Document) -> anyhow::Result<Document> {
    reload(&app.screen.progress(), document, app.client.call(routes::GET_REKEY, []), |job: Rekey| {
        let resealed: i64 = job.columns.iter().map(|column| column.resealed).sum();
        let note = job.note.unwrap_or_default();
        Ok((job.status == "running").then(|| format!("{resealed} values re-encrypted {note}")))
    })
    .await
}

fn show(screen: &Screen, job: Rekey) -> anyhow::Result<()> {
    let mut table = Table::new(&["TABLE", "COLUMN", "RE-ENCRYPTED", "REMAINING", "UNREADABLE"]);
    for column in &job.columns {
        let left = column.remaining.map_or_else(|| "?".to_owned(), |left| left.to_string());
        table.row([
            column.table.clone(),
            column.column.clone(),
            column.resealed.to_string(),
            left,
            column.unreadable.to_string(),
        ]);
    }
    table.print(screen, "No encrypted values.", None)?;
    screen.print(&format!("Root key {}: {}", job.key_id, screen.status(&job.status)))?;
    match job.status.as_str() {
        "running" => {
            screen.note(&job.note.unwrap_or_else(|| "Follow it with `plumb admin rekey --follow`.".into()))
        }
        "done" => screen.note("All values use the current root key. You can remove the previous keys."),
        "failed" => {
            screen.print("No root key can decrypt these values. Replace or delete them, then rerun:")?;
            for column in job.columns.iter().filter(|column| column.unreadable > 0) {
                for row in &column.unreadable_rows {
                    screen.print(&format!("  {}.{} {row}", column.table, column.column))?;
                }
            }
        }
        "superseded" => screen.print(
            "The root key has changed since this job. Keep the previous keys and run `plumb admin rekey --follow`.",
        )?,
        _ => {}
    }
    Ok(())
}
