//! Starting, cancelling and forcing the deletion of an instance.

use serde_json::json;

use super::service::{lock_for, record, reload};
use super::store::{self, StoredInstance};
use super::wishes::{Cause, Wish};
use super::{
    ForceMode, InstanceAction, InstanceError, InstanceStatus, NamedInstance, actions, changes_store,
    definitions, deletions_store, deliveries, outputs, rules, volumes,
};
use crate::Deps;
use crate::delivery::runs::ordered;
use crate::formats::ids::{IdSource, InstanceId};
use crate::formats::protocol::VolumeReport;
use crate::platform::access::Ctx;
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, TaskKind};
use crate::targets::workspaces::hidden;

/// Starts to delete an instance, or retries a failed deletion now.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<NamedInstance, InstanceError> {
    deps.db
        .transaction(async |tx| {
            let found = lock_for(tx, ctx, id, InstanceAction::Delete).await?;
            if actions::deletion_has_effect(&found) {
                let was = found.instance.status;
                for to in rules::way_to_deleting(was).unwrap_or_default() {
                    store::advance(tx, id, *to, None).await?;
                }
                enqueue(tx, deps.ids, ctx, &found, None).await?;
                record(tx, &ctx.actor, &found.instance, Action::InstanceDelete, json!({ "was": was }))
                    .await?;
            }
            reload(tx, ctx, id).await
        })
        .await
}

/// Keeps an instance whose deletion has destroyed nothing, or applies a module again after its destroy has failed.
#[plumbline_macros::boxed]
pub async fn cancel_deletion(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<NamedInstance, InstanceError> {
    deps.db
        .transaction(async |tx| {
            // With the workspace locked, no destroy can begin.
            hidden::lock(tx, id).await?;
            let found = lock_for(tx, ctx, id, InstanceAction::CancelDeletion).await?;
            tasks::service::cancel_subject(tx, id.0).await?;
            let is_interrupted =
                deletions_store::cancel(tx, id, ordered::may_lack_resources(tx, id).await?).await?;
            changes_store::postpone_expiry(tx, id).await?;
            // The deletion has cancelled the upgrade or change that was in progress.
            let is_reverted = changes_store::revert(tx, id, None, false).await?;
            if is_reverted {
                let event = ("inputs_reverted", "Reinstalling with the previous size and inputs");
                store::add_event(tx, deps.ids, found.place(), event, None).await?;
            }
            if is_reverted || is_interrupted {
                let wish = Wish { cause: Cause::Revert {}, ..Wish::of(ctx) };
                wish.enqueue(tx, deps.ids, (&found.instance).into(), TaskKind::InstanceUpgrade).await?;
                definitions::update_hold(tx, id).await?;
            }
            store::add_event(tx, deps.ids, found.place(), ("deletion_cancelled", "Deletion cancelled"), None)
                .await?;
            withdraw_run(tx, deps, id, "no longer needed by the instance").await?;
            record(
                tx,
                &ctx.actor,
                &found.instance,
                Action::InstanceCancelDeletion,
                json!({ "error": found.instance.error }),
            )
            .await?;
            reload(tx, ctx, id).await
        })
        .await
}

/// Finishes a deletion that would keep failing.
#[plumbline_macros::boxed]
pub async fn force_deletion(
    deps: &Deps,
    ctx: &Ctx,
    id: InstanceId,
    mode: ForceMode,
) -> Result<NamedInstance, InstanceError> {
    let action = match mode {
        ForceMode::SkipHooks => InstanceAction::SkipHooks,
        ForceMode::CurrentVersion => InstanceAction::CurrentVersion,
        ForceMode::Forget => InstanceAction::Forget,
    };
    deps.db
        .transaction(async |tx| {
            let workspace = hidden::lock(tx, id).await?;
            let found = lock_for(tx, ctx, id, action).await?;
            if mode == ForceMode::Forget {
                let left = workspace.map_or_else(
                    || "its release".to_owned(),
                    |it| format!("the resources of workspace {}", it.id),
                );
                forget(tx, deps, &found, &left).await?;
            } else {
                enqueue(tx, deps.ids, ctx, &found, Some(mode)).await?;
            }
            record(
                tx,
                &ctx.actor,
                &found.instance,
                Action::InstanceForceDelete,
                json!({ "mode": mode, "error": found.instance.error }),
            )
            .await?;
            reload(tx, ctx, id).await
        })
        .await
}

/// Marks a locked instance as deleted.
pub(super) async fn complete(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    store::advance(tx, id, InstanceStatus::Deleted, None).await?;
    deletions_store::erase_credentials(tx, id).await?;
    deliveries::withdraw_all(tx, id).await
}

async fn enqueue(
    tx: &Tx<'_>,
    ids: IdSource,
    ctx: &Ctx,
    found: &StoredInstance,
    mode: Option<ForceMode>,
) -> Result<(), DbError> {
    let instance = &found.instance;
    deletions_store::restart(tx, instance.id, mode).await?;
    // Interrupting a deletion could leave it half done. If it fails, its next attempt has the new mode.
    if instance.status == InstanceStatus::Deleting && deletions_store::has_task(tx, instance.id).await? {
        tasks::service::hasten(tx, instance.id.0).await?;
    } else {
        // No other task begins until a running one has stopped.
        tasks::service::cancel_subject(tx, instance.id.0).await?;
        Wish::of(ctx).enqueue(tx, ids, instance.into(), TaskKind::InstanceDeprovision).await?;
    }
    let with = mode.map(|mode| format!(" with {}", mode.as_str())).unwrap_or_default();
    store::add_event(tx, ids, found.place(), ("deleting", &format!("Deletion requested{with}")), None).await
}

async fn forget(tx: &Tx<'_>, deps: &Deps, found: &StoredInstance, left: &str) -> Result<(), InstanceError> {
    let id = found.instance.id;
    tasks::service::cancel_subject(tx, id.0).await?;
    let retained = |claim: &String| VolumeReport { claim: claim.clone(), storage: None, is_retained: true };
    let claims = Vec::from_iter(found.live.claims.keys().map(retained));
    volumes::record(tx, deps.ids, found.place(), None, &claims).await?;
    complete(tx, id).await?;
    outputs::enqueue_due(tx, deps.ids, id).await?;
    let message = format!("Marked as deleted without removing {left}");
    store::add_event(tx, deps.ids, found.place(), ("deleted", &message), None).await?;
    withdraw_run(tx, deps, id, "no longer needed by the instance").await
}

/// An operator could otherwise still approve the run.
pub(super) async fn withdraw_run(
    tx: &Tx<'_>,
    deps: &Deps,
    id: InstanceId,
    why: &str,
) -> Result<(), InstanceError> {
    if let Some((run, _)) = ordered::newest(tx, id).await?.filter(|(run, _)| run.completed_at.is_none()) {
        ordered::withdraw(tx, deps, run.id, why).await?;
    }
    Ok(())
}
