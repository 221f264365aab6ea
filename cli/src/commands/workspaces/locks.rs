//! `plumb lock` and `plumb unlock`.

use clap::Args;
use serde_json::json;

use super::find_id;
use crate::api::routes;
use crate::api::views::Workspace;
use crate::app::App;
use crate::commands::held_applies::Change;
use crate::outcome::Outcome;

#[derive(Args)]
#[command(
    after_help = "Plans and drift checks can still start. For Terraform's state lock, see `plumb state show-lock`.

Example:
  plumb lock web-prod --reason 'Database migration'"
)]
pub(crate) struct LockArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Reason for the lock, shown to other users.
    #[arg(long)]
    reason: String,
}

#[derive(Args)]
pub(crate) struct UnlockArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Skip the confirmation prompt, which appears only at a terminal and if applies are held.
    #[arg(long, short)]
    yes: bool,
}

pub(crate) async fn lock(app: &App, LockArgs { workspace, reason }: LockArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &workspace).await?;
    let call = app.client.call(routes::LOCK_WORKSPACE, [&id]).body(json!({ "reason": reason }));
    app.show(&call.send().await?, |screen, workspace: Workspace| {
        screen.print(&format!("Locked {}. Only plans and drift checks can start.", workspace.name))
    })
}

pub(crate) async fn unlock(app: &App, args: UnlockArgs) -> anyhow::Result<Outcome> {
    let id = find_id(app, &args.workspace).await?;
    if Change::Unlock(&id).is_declined(app, args.yes).await? {
        return Ok(Outcome::Failed);
    }
    let document = app.client.call(routes::UNLOCK_WORKSPACE, [&id]).send().await?;
    app.show(&document, |screen, workspace: Workspace| screen.print(&format!("Unlocked {}.", workspace.name)))
}
