//! Keeps single instances out of a rollout, so that the others are still upgraded.

use serde_json::json;

use super::service::{lock_for, record, reload};
use super::store::{self, StoredInstance};
use super::wishes::{Cause, Wish};
use super::{InstanceAction, InstanceError, NamedInstance, definitions_store, notices, rollouts};
use crate::Deps;
use crate::delivery::notifications::InstanceFailure;
use crate::formats::ids::{IdSource, InstanceId};
use crate::formats::text::is_line;
use crate::platform::access::Ctx;
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, ClaimedTask, TaskKind};
use crate::targets::workspaces::InvalidField;

const REASON_CHARS_MAX: usize = 500;
/// So many refusals suggest a fault of the version, of which not every tenant needs to hear.
const REFUSALS_PER_HALT: i64 = 10;

/// Holds an instance at its version. Without a reason, ends that hold and the one of a refused upgrade.
#[plumbline_macros::boxed]
pub async fn set_hold(
    deps: &Deps,
    ctx: &Ctx,
    id: InstanceId,
    reason: Option<&str>,
) -> Result<NamedInstance, InstanceError> {
    let (action, name, (kind, message)) = match reason {
        Some(why) => {
            (InstanceAction::Hold, Action::InstanceHold, ("held", format!("Held at its version: {why}")))
        }
        None => (
            InstanceAction::RemoveHold,
            Action::InstanceRemoveHold,
            ("hold_removed", "Hold removed".to_owned()),
        ),
    };
    deps.db
        .transaction(async |tx| {
            let found = lock_for(tx, ctx, id, action).await?;
            if reason.is_some_and(|reason| !is_line(reason, REASON_CHARS_MAX)) {
                let why = format!("must be one line of 1 to {REASON_CHARS_MAX} characters");
                return Err(InvalidField::new("reason", why).into());
            }
            definitions_store::set_operator_hold(tx, id, reason).await?;
            // An upgrade that awaits approval is then withdrawn.
            tasks::service::hasten(tx, id.0).await?;
            store::add_event(tx, deps.ids, found.place(), (kind, &message), None).await?;
            record(tx, &ctx.actor, &found.instance, name, json!({ "reason": reason })).await?;
            reload(tx, ctx, id).await
        })
        .await
}

/// Holds an instance whose upgrade by the rollout has failed without changing anything.
pub(super) async fn after_refusal(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    error: &str,
) -> Result<(), DbError> {
    let instance = &found.instance;
    store::upgrade_failed(tx, instance.id, error).await?;
    if !found.is_installing || found.operator_hold.is_some() {
        return Ok(());
    }
    let (refusals, spans_units) = definitions_store::refuse(tx, instance, error).await?;
    notices::announce_failure(tx, ids, instance, Some(InstanceFailure::Upgrade), error).await?;
    if spans_units && refusals % REFUSALS_PER_HALT == 0 {
        rollouts::halt(tx, ids, found, &format!("{refusals} instances have refused the upgrade: {error}"))
            .await?;
    }
    Ok(())
}

/// After the repair of an instance has failed on a newer definition, the next one uses the definition that it had.
pub(super) async fn repair_without_upgrade(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    found: &StoredInstance,
    error: &str,
) -> Result<(), DbError> {
    let is_retry = Cause::of(task) == Cause::Retry {} && found.is_broken();
    let has_tried_newer = found.is_installing && found.earlier().is_some();
    if !has_tried_newer || !(is_retry || task.kind == TaskKind::InstanceProvision) {
        return Ok(());
    }
    definitions_store::refuse(tx, &found.instance, error).await?;
    if !is_retry {
        return Ok(());
    }
    let wish = Wish { cause: Cause::Retry {}, traceparent: task.traceparent.clone(), by: task.requested_by };
    wish.enqueue(tx, ids, (&found.instance).into(), TaskKind::InstanceUpgrade).await?;
    store::add_event(tx, ids, found.place(), ("retried", "Retrying without the upgrade"), None).await
}
