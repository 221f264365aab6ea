//! Deleting an instance, and cancelling or forcing a deletion.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::view::{Instance, get, note_expiry, show};
use super::waits;
use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;

#[derive(Args)]
#[group(multiple = false)]
pub(crate) struct Recovery {
    /// Cancel a deletion that has not destroyed anything, or whose Terraform destroy has failed.
    #[arg(long)]
    cancel: bool,
    /// Retry a failed deletion without the chart's hooks (superadmin only).
    #[arg(long)]
    skip_hooks: bool,
    /// Retry a failed deletion with the catalog's current module version (superadmin only).
    #[arg(long)]
    current_version: bool,
    /// End a failed deletion by marking the instance deleted. Its resources stay in place (superadmin only).
    #[arg(long)]
    forget: bool,
}

pub(super) async fn run(
    app: &App,
    id: Uuid,
    recovery: &Recovery,
    yes: bool,
    wait: bool,
) -> anyhow::Result<Outcome> {
    let id = id.to_string();
    if recovery.cancel {
        let instance = app.client.call(routes::CANCEL_INSTANCE_DELETION, [&id]).send().await?;
        note_expiry(&app.screen, &instance.read()?);
        return if wait { waits::until_restored(app, instance).await } else { show(app, &instance) };
    }
    if !yes && app.declines_deletion(false, &question(&get(app, &id).await?.read()?, recovery)).await? {
        return Ok(Outcome::Failed);
    }
    let modes = [
        (recovery.skip_hooks, "skip_hooks"),
        (recovery.current_version, "current_version"),
        (recovery.forget, "forget"),
    ];
    let call = match modes.into_iter().find(|(is_set, _)| *is_set) {
        Some((_, mode)) => {
            app.client.call(routes::FORCE_DELETE_INSTANCE, [&id]).body(json!({ "mode": mode }))
        }
        None => app.client.call(routes::DELETE_INSTANCE, [&id]),
    };
    let instance = call.send().await?;
    if wait { waits::until_deleted(app, instance).await } else { show(app, &instance) }
}

fn question(instance: &Instance, recovery: &Recovery) -> String {
    let effect = match instance.volumes.as_deref() {
        _ if recovery.forget => "Its resources stay in place and are no longer managed.",
        Some("retain") => "Its volumes are retained, but not their password: save the outputs first.",
        Some("delete") => "Its volumes and their data are deleted.",
        None if instance.namespace.is_none() => "Its resources and their data are destroyed.",
        _ => "Its data may be lost.",
    };
    format!("Delete instance {} and its credentials? {effect}", instance.name())
}
