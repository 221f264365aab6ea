//! `plumb workspace unblock`

use clap::Args;
use serde_json::json;

use super::find_id;
use crate::api::routes;
use crate::api::views::Workspace;
use crate::app::App;
use crate::outcome::Outcome;

#[derive(Debug, Args)]
pub(crate) struct UnblockArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Summary of what you checked and fixed, recorded in the audit log.
    #[arg(long)]
    note: String,
    /// After a database restore, continue without the newer or missing state. The next apply may create its
    /// resources a second time.
    #[arg(long)]
    discard_newer_state: bool,
}

pub(crate) async fn run(app: &App, args: UnblockArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &args.workspace).await?;
    let fields =
        json!({ "note": args.note, "discard_newer_state": args.discard_newer_state.then_some(true) });
    let document = app.client.call(routes::UNBLOCK_WORKSPACE, [&id]).fields(fields).send().await?;
    app.show(&document, |screen, workspace: Workspace| {
        screen.print(&format!("Unblocked {}.", workspace.name))
    })
}
