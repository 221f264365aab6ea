//! Changing an instance's name, expiry, protection, deliveries, size and inputs.
//!
//! A new size and new inputs are installed by one upgrade task, so they pass the same checks. The record has the new values
//! while that task runs, and the previous ones again if it fails, unless Terraform has begun to apply them.

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::{DateTime, Utc};
use serde_json::{Map, Value, json};

use super::definitions_store::Definition;
use super::deletions::withdraw_run;
use super::service::{lock, lock_for, record, reload};
use super::store::{self, StoredInstance};
use super::wishes::{Cause, Wish};
use super::{
    Instance, InstanceAction, InstanceChange, InstanceError, InstanceStatus, NamedInstance,
    NewInstancePreview, actions, activity_store, changes_store, definitions, deliveries, outputs, rules,
};
use crate::Deps;
use crate::delivery::runs::ordered;
use crate::formats::ids::{IdSource, InstanceId, PreviewId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{ClaimedTask, TaskKind};
use crate::provisioning::catalog::{self, InputLayers, Resolver, Service, Upgrade};
use crate::provisioning::previews;
use crate::targets::workspaces::{InvalidField, hidden};

/// Applies every field of the request, or none.
#[plumbline_macros::boxed]
pub async fn change(
    deps: &Deps,
    ctx: &Ctx,
    id: InstanceId,
    request: &InstanceChange,
) -> Result<NamedInstance, InstanceError> {
    ctx.require(Permission::OrderInstances)?;
    deps.db
        .transaction(async |tx| {
            let found = lock(tx, ctx, id).await?;
            actions::check_edit(&found)?;
            let edit = Edit { tx, deps, ctx, found: &found };
            if let Some(name) = request.name.as_deref().filter(|name| *name != found.name) {
                set_name(tx, id, name).await?;
                edit.add_event("renamed", &format!("Renamed from {} to {name}", found.name)).await?;
            }
            if let Some(ttl) = &request.ttl {
                edit.set_expiry(ttl.as_deref()).await?;
            }
            if let Some(is_protected) = request.deletion_protection.filter(|it| *it != found.is_protected) {
                edit.set_protection(is_protected).await?;
            }
            if let Some(targets) = &request.deliver_to {
                deliveries::set(tx, deps.ids, found.place(), targets).await?;
                outputs::enqueue_due(tx, deps.ids, id).await?;
            }
            edit.reconfigure(request).await?;
            let after = reload(tx, ctx, id).await?;
            let Instance { size, expires_at, .. } = &after.instance;
            let details = json!({
                "name": after.overview.name, "size": size, "expires_at": expires_at,
                "deletion_protection": after.overview.deletion_protection, "deliver_to": request.deliver_to,
                "changed_inputs": changed_inputs(&found.instance, &after.instance.inputs),
            });
            record(tx, &ctx.actor, &after.instance, Action::InstanceUpdate, details).await?;
            Ok(after)
        })
        .await
}

/// Queues a preview of a change, after the checks of the change itself.
#[plumbline_macros::boxed]
pub async fn preview(
    deps: &Deps,
    ctx: &Ctx,
    id: InstanceId,
    request: &NewInstancePreview,
) -> Result<PreviewId, InstanceError> {
    ctx.require(Permission::OrderInstances)?;
    deps.db
        .transaction(async |tx| {
            let found = lock(tx, ctx, id).await?;
            let Instance { status: from, business_unit_id: unit, .. } = found.instance;
            if from != InstanceStatus::Ready {
                return Err(InstanceError::Status { from, to: InstanceStatus::Ready });
            }
            let size = request.size.as_deref().unwrap_or(&found.instance.size);
            let kept = definitions::to_keep(tx, &found, request.keep_version).await?;
            let service = kept.as_ref().map_or(&found.service, |(service, _)| service);
            let inputs = patched(&found, service, request.inputs.as_ref());
            let inputs = resolve(&found, service, size, &inputs)?.merged();
            actions::check_update(&found, &activity_store::get(tx, id).await?)?;
            let (target, _) =
                catalog::targets(service).remove(size).ok_or(InstanceError::NotFound("size"))?;
            let accepted = kept.as_ref().map(|(_, extras)| &extras.accepted_findings);
            let update = Upgrade { id, unit, service: found.instance.service_type.clone(), inputs };
            let preview = previews::service::create_own(tx, deps, ctx, &update, &target, accepted).await?;
            record(
                tx,
                &ctx.actor,
                &found.instance,
                Action::InstancePreview,
                json!({ "preview_id": preview, "size": size }),
            )
            .await?;
            Ok(preview)
        })
        .await
}

/// Cancels the run that awaits approval. Its task then ends as after a rejection.
#[plumbline_macros::boxed]
pub async fn withdraw(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<NamedInstance, InstanceError> {
    deps.db
        .transaction(async |tx| {
            // With the workspace locked, nobody can approve the run.
            hidden::lock(tx, id).await?;
            let found = lock_for(tx, ctx, id, InstanceAction::Withdraw).await?;
            store::add_event(tx, deps.ids, found.place(), ("withdrawn", "Request withdrawn"), None).await?;
            withdraw_run(tx, deps, id, "the request was withdrawn").await?;
            record(tx, &ctx.actor, &found.instance, Action::InstanceWithdraw, json!({})).await?;
            reload(tx, ctx, id).await
        })
        .await
}

/// Validates and stores a name.
pub(super) async fn set_name(tx: &Tx<'_>, id: InstanceId, name: &str) -> Result<(), InstanceError> {
    rules::check_name(name)?;
    match changes_store::set_name(tx, id, name).await {
        Err(error) if error.is_duplicate_of(changes_store::NAME_INDEX) => {
            Err(InvalidField::new("name", "is already used by another instance in this business unit").into())
        }
        result => Ok(result?),
    }
}

/// Returns to the previous size and inputs after the task of a change has failed permanently.
pub(super) async fn revert(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    found: &StoredInstance,
    is_untouched: bool,
) -> Result<(), DbError> {
    let id = found.instance.id;
    let from = match Cause::of(task) {
        // Terraform may be unable to undo it.
        Cause::Resize { .. } if ordered::has_applied(tx, task).await? => {
            changes_store::keep_failed(tx, id).await?;
            let event =
                ("inputs_kept", "The new size and inputs are partly applied; correct them with an update");
            return store::add_event(tx, ids, found.place(), event, Some(task.lease.task_id)).await;
        }
        Cause::Resize { from, .. } => from,
        // For example, the change has added a volume claim, which may hold data by now.
        Cause::Revert {} if is_untouched && changes_store::undo_revert(tx, id).await? => {
            let event =
                ("inputs_changed", "The new size and inputs stay installed; correct them with an update");
            return store::add_event(tx, ids, found.place(), event, Some(task.lease.task_id)).await;
        }
        Cause::Revert {} => return changes_store::set_unrevertable(tx, id).await,
        _ => return Ok(()),
    };
    changes_store::revert(tx, id, Some(&from), task.kind == TaskKind::InstanceVerify).await?;
    // The new values may be deployed, and the rollout, which would replace them, may be paused or outside its window.
    let message = if is_untouched {
        "Returned to the previous size and inputs"
    } else {
        let wish =
            Wish { cause: Cause::Revert {}, traceparent: task.traceparent.clone(), by: task.requested_by };
        wish.enqueue(tx, ids, (&found.instance).into(), TaskKind::InstanceUpgrade).await?;
        "Reinstalling with the previous size and inputs"
    };
    store::add_event(tx, ids, found.place(), ("inputs_reverted", message), Some(task.lease.task_id)).await
}

/// A request's changes to a locked instance.
struct Edit<'a> {
    tx: &'a Tx<'a>,
    deps: &'a Deps,
    ctx: &'a Ctx,
    found: &'a StoredInstance,
}

impl Edit<'_> {
    async fn set_expiry(&self, ttl: Option<&str>) -> Result<(), InstanceError> {
        let StoredInstance { instance, service, .. } = self.found;
        let seconds = match ttl {
            Some(_) => rules::lifetime(&service.ttl, ttl, self.deps.limits.instance_ttl_min.as_secs())?,
            None if service.ttl.maximum.is_some() => {
                return Err(InvalidField::new("ttl", "is required for this service").into());
            }
            None => None,
        };
        let seconds = seconds.map(|seconds| Duration::from_secs(seconds).as_secs_f64());
        store::set_ttl(self.tx, instance.id, seconds).await?;
        let (from, to) =
            (instance.expires_at, reload(self.tx, self.ctx, instance.id).await?.instance.expires_at);
        if from != to {
            let message = format!("Expiry changed from {} to {}", expiry_text(from), expiry_text(to));
            self.add_event("expiry_changed", &message).await?;
        }
        Ok(())
    }

    async fn set_protection(&self, is_protected: bool) -> Result<(), DbError> {
        changes_store::set_protection(self.tx, self.found.instance.id, is_protected).await?;
        if is_protected {
            return self.add_event("protected", "Deletion protection enabled").await;
        }
        changes_store::postpone_expiry(self.tx, self.found.instance.id).await?;
        self.add_event("unprotected", "Deletion protection disabled").await
    }

    /// Queues the installation of a new size or new inputs, if the request has any.
    async fn reconfigure(&self, request: &InstanceChange) -> Result<(), InstanceError> {
        let (tx, ids, found, instance) = (self.tx, self.deps.ids, self.found, &self.found.instance);
        let size = request.size.as_deref().unwrap_or(&instance.size);
        if request.size.is_none() && request.inputs.is_none() {
            return Ok(());
        }
        let kept = definitions::to_keep(tx, found, request.keep_version).await?;
        let service = kept.as_ref().map_or(&found.service, |(service, _)| service);
        let inputs = patched(found, service, request.inputs.as_ref());
        // The recorded values are then not the installed ones.
        let is_reverted = found.is_settled && found.differences.changed.is_some();
        if size == instance.size && inputs == found.inputs && !is_reverted {
            return Ok(());
        }
        let inputs = resolve(found, service, size, &inputs)?;
        actions::check_update(found, &activity_store::get(tx, instance.id).await?)?;
        let (merged, upgrade) = (inputs.merged(), found.upgrades_to().filter(|_| kept.is_none()));
        if size == instance.size && merged == instance.inputs && upgrade.is_none() && !is_reverted {
            return Ok(changes_store::set_layers(tx, instance.id, &inputs).await?);
        }
        let kept = kept.as_ref().and_then(|(service, extras)| {
            let (target, digest) = catalog::targets(service).remove(size)?;
            let (outputs, defaults) = (service.outputs.clone(), inputs.defaults.clone());
            Some((
                Definition { digest: digest.to_string(), target, outputs, defaults },
                &extras.accepted_findings,
            ))
        });
        changes_store::begin(tx, instance.id, size, &inputs, kept).await?;
        // The size or an input may be why the installation failed.
        if instance.status == InstanceStatus::Failed {
            store::advance(tx, instance.id, InstanceStatus::Provisioning, None).await?;
            Wish::of(self.ctx).enqueue(tx, ids, instance.into(), TaskKind::InstanceProvision).await?;
        } else {
            let cause = Cause::Resize { from: instance.size.clone(), to: size.to_owned() };
            Wish { cause, ..Wish::of(self.ctx) }
                .enqueue(tx, ids, instance.into(), TaskKind::InstanceUpgrade)
                .await?;
        }
        let also = upgrade.map(|version| format!("; this also upgrades to {version}")).unwrap_or_default();
        if size != instance.size {
            self.add_event("resized", &format!("Resizing to {size} from {}{also}", instance.size)).await?;
        }
        if merged != instance.inputs || size == instance.size {
            let message = match changed_inputs(instance, &merged).join(", ") {
                names if names.is_empty() => format!("Installing its inputs again{also}"),
                names => format!("Changing inputs: {names}{also}"),
            };
            self.add_event("inputs_changed", &message).await?;
        }
        Ok(())
    }

    async fn add_event(&self, kind: &str, message: &str) -> Result<(), DbError> {
        store::add_event(self.tx, self.deps.ids, self.found.place(), (kind, message), None).await
    }
}

fn patched(found: &StoredInstance, service: &Service, patch: Option<&Map<String, Value>>) -> InputLayers {
    let mut inputs = found.inputs.clone();
    if let Some(patch) = patch {
        catalog::apply_patch(service.inputs.as_ref().unwrap_or_default(), &mut inputs.given, patch);
        unset(&mut inputs.defaults, patch);
        // Removing a default that the catalog has dropped is no misspelling.
        inputs.given.retain(|name, value| !(value.is_null() && found.inputs.defaults.contains_key(name)));
    }
    inputs
}

/// An input that is unset gets the catalog's current default, not the one that the instance has kept.
fn unset(defaults: &mut Map<String, Value>, patch: &Map<String, Value>) {
    for (name, value) in patch {
        match (value, defaults.get_mut(name)) {
            (Value::Null, _) => _ = defaults.remove(name),
            (Value::Object(patch), Some(Value::Object(inner))) => unset(inner, patch),
            _ => {}
        }
    }
}

fn resolve(
    found: &StoredInstance,
    service: &Service,
    size: &str,
    inputs: &InputLayers,
) -> Result<InputLayers, InvalidField> {
    let unknown = catalog::find_unknown(service.inputs.as_ref().unwrap_or_default(), &inputs.given);
    let stored = json!(found.inputs.given);
    match unknown.filter(|path| !path.split('.').fold(&stored, |value, name| &value[name]).is_null()) {
        Some(path) => Err(InvalidField::new(
            "inputs",
            format!("{path:?} is no longer offered; also remove it, with `--unset {path}` or null"),
        )),
        None => Resolver::of(service).resolve(size, inputs),
    }
}

/// The names of the inputs that differ, sorted.
fn changed_inputs<'a>(before: &'a Instance, after: &'a Map<String, Value>) -> Vec<&'a str> {
    let names: BTreeSet<&str> = before.inputs.keys().chain(after.keys()).map(String::as_str).collect();
    names.into_iter().filter(|name| before.inputs.get(*name) != after.get(*name)).collect()
}

fn expiry_text(at: Option<DateTime<Utc>>) -> String {
    at.map_or_else(|| "never".to_owned(), |at| at.format("%Y-%m-%d %H:%M UTC").to_string())
}
