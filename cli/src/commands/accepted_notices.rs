//! Warnings that do not stop automatic approvals. The API calls them accepted notices.

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use super::workspaces;
use crate::api::{Document, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Debug, Subcommand)]
pub(crate) enum NoticeCommand {
    /// Accept a run's warnings for its workspace, so that they no longer stop automatic approvals (admin only).
    #[command(hide = true)]
    AcceptNotice(AcceptArgs),
    /// List accepted warnings.
    #[command(hide = true)]
    Notices {
        /// List only those of this workspace (name or ID).
        #[arg(long, short)]
        workspace: Option<String>,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Revoke an accepted warning (admin only). This also ends the runs that a rule approved despite it, unless their apply has begun.
    #[command(hide = true)]
    RevokeNotice {
        /// ID of the accepted warning.
        id: Uuid,
    },
}

#[derive(Debug, Args)]
#[command(
    after_help = "A warning with the same code and another summary still needs a user. Runs that already await
approval keep waiting.

Example:
  plumb exception accept-warning 3f9a1c2e ignored_setting"
)]
pub(crate) struct AcceptArgs {
    /// ID of a run that has the warnings.
    run: Uuid,
    /// Warning code, such as `ignored_setting`. A rule's refusal shows it in parentheses, with spaces for underscores.
    code: String,
}

#[derive(Deserialize)]
struct AcceptedNotice {
    id: String,
    workspace_id: String,
    code: String,
    summary: String,
}

pub(super) async fn run(app: &App, command: NoticeCommand) -> anyhow::Result<Outcome> {
    match command {
        NoticeCommand::AcceptNotice(args) => accept(app, args).await,
        NoticeCommand::Notices { workspace, page } => {
            let id = workspaces::find_optional_id(app, workspace.as_deref()).await?;
            let call = app.client.call(routes::LIST_ACCEPTED_NOTICES, []).query("workspace_id", id);
            print(app, &call.page(&page).send().await?).await
        }
        NoticeCommand::RevokeNotice { id } => {
            app.client.call(routes::REVOKE_ACCEPTED_NOTICE, [&id.to_string()]).send().await?;
            app.say("Revoked the accepted warning.")
        }
    }
}

pub(super) async fn accept(app: &App, AcceptArgs { run, code }: AcceptArgs) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::ACCEPT_NOTICES, []).body(json!({ "run_id": run, "code": code }));
    let outcome = print(app, &call.send().await?).await?;
    app.screen.note("Accepted for future plans. Runs that already await approval keep waiting.");
    Ok(outcome)
}

async fn print(app: &App, notices: &Document) -> anyhow::Result<Outcome> {
    app.look_up(notices, &["workspace_id"]).await;
    let table = Table::new(&["ID", "WORKSPACE", "CODE", "SUMMARY"]);
    app.table(notices, table, "No accepted warnings.", |notice: AcceptedNotice| {
        [notice.id, notice.workspace_id, notice.code, notice.summary]
    })
}
