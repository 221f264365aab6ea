//! Use cases of people: order, look, change, retry, delete.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

pub use super::changes::{change, preview, withdraw};
pub use super::deletions::{cancel_deletion, delete, force_deletion};
pub use super::holds::set_hold;
use super::store::{self, InsertInstance, StoredInstance};
use super::wishes::{Cause, Wish};
use super::{
    Instance, InstanceAction, InstanceDetail, InstanceError, InstanceFilter, InstanceStatus, NamedDetail,
    NamedInstance, NewInstance, RevealedOutputs, actions, activity_store, attention, changes, changes_store,
    deliveries, live_store, module_health, outputs, outputs_store, rules, secrets, volumes_store,
};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, InstanceId};
use crate::platform::access::{Actor, Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::{self, TaskKind};
use crate::provisioning::catalog;
use crate::provisioning::catalog::{InputLayers, Resolver};
use crate::targets::cloud_accounts::MaskedSecret;
use crate::targets::workspaces::{InvalidField, hidden};

const EVENTS_MAX: i64 = 50;

/// Orders an instance: its row and the task that builds it, in the caller's transaction.
#[plumbline_macros::boxed]
pub async fn order(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewInstance,
) -> Result<NamedInstance, InstanceError> {
    ctx.require(Permission::OrderInstances)?;
    let unit = ctx.unit()?;
    let found = catalog::store::find(tx, &new.service_type).await?;
    let found = found.ok_or_else(|| InvalidField::new("service_type", "is not a service in the catalog"))?;
    let given = InputLayers { given: new.inputs, ..InputLayers::default() };
    let inputs = Resolver::of(&found.service).resolve(&new.size, &given)?;
    let ttl =
        rules::lifetime(&found.service.ttl, new.ttl.as_deref(), deps.limits.instance_ttl_min.as_secs())?;
    // Orders of one unit go one after the other: the quota is exact.
    if !business_units::service::lock(tx, unit).await? {
        return Err(InstanceError::NotFound("business unit"));
    }
    if let Some(quota) = found.service.quota
        && store::count_live(tx, unit, &new.service_type).await? >= i64::from(quota)
    {
        return Err(InstanceError::Quota { quota });
    }
    let slug = business_units::service::find_slug(tx, unit).await?.unwrap_or_default();
    let id: InstanceId = deps.ids.mint();
    let release_name = rules::release_name(&slug, &new.service_type, id);
    let pattern = found.service.helm.as_ref().map(|chart| chart.namespace.as_str());
    let insert = InsertInstance {
        id,
        unit,
        service: &new.service_type,
        size: &new.size,
        inputs: &inputs,
        cluster_id: found.cluster_id,
        namespace: pattern.map(|pattern| rules::namespace(pattern, &slug, &release_name)),
        has_own_namespace: pattern.is_some_and(rules::is_own_namespace),
        release_name: &release_name,
        requested_by: ctx.actor.user_id(),
    };
    store::insert(tx, &insert).await?;
    if let Some(name) = &new.name {
        changes::set_name(tx, id, name).await?;
    }
    if new.deletion_protection {
        changes_store::set_protection(tx, id, true).await?;
    }
    if !new.deliver_to.is_empty() {
        deliveries::set(tx, deps.ids, (unit, id), &new.deliver_to).await?;
    }
    store::set_ttl(tx, id, ttl.map(|seconds| Duration::from_secs(seconds).as_secs_f64())).await?;
    store::add_event(tx, deps.ids, (unit, id), ("requested", "Creation requested"), None).await?;
    let named = reload_new(tx, ctx, id, slug, !new.deliver_to.is_empty()).await?;
    let made = &named.instance;
    Wish::of(ctx).enqueue(tx, deps.ids, made.into(), TaskKind::InstanceProvision).await?;
    let details = json!({
        "name": named.overview.name, "service_type": made.service_type, "size": made.size, "expires_at": made.expires_at,
        "deletion_protection": new.deletion_protection, "deliver_to": new.deliver_to,
    });
    record(tx, &ctx.actor, made, Action::InstanceCreate, details).await?;
    Ok(named)
}

/// One instance, with its events and masked outputs.
pub async fn get(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<NamedDetail, InstanceError> {
    ctx.require(Permission::Read)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // A client that sees the end of one step must also see its result, and the step that follows.
    activity_store::read_one_snapshot(&tx).await?;
    let found = store::find(&tx, ctx.scope, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let mut overview = attention::overview(ctx, &found, activity_store::get(&tx, id).await?);
    if overview.is_upgrading
        || !matches!(found.instance.status, InstanceStatus::Ready | InstanceStatus::Deleted)
    {
        let wait = tasks::service::find_waits(&tx, &[id.0], &deps.limits).await?.remove(&id.0);
        overview.waiting_for = wait.map(|wait| wait.reason);
    }
    let events = store::events(&tx, id, EVENTS_MAX).await?;
    let retained_volumes = volumes_store::list(&tx, Some(id)).await?;
    tx.commit().await?;
    let names =
        secrets::open_outputs(&deps.keys, &found)?.into_keys().chain(found.module_outputs.names.clone());
    let outputs = names.map(|name| (name, MaskedSecret::hidden())).collect();
    let detail = InstanceDetail { instance: found.instance, outputs, events, retained_volumes };
    Ok(NamedDetail { detail, overview })
}

/// The instances of the scope, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: InstanceFilter<'_>,
    page: PageRequest,
) -> Result<Page<NamedInstance>, InstanceError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, ctx.scope, filter, page).await?;
    let activities = activity_store::list(&conn, rows.iter().map(|row| row.instance.id).collect());
    let mut activities = if rows.is_empty() { BTreeMap::new() } else { activities.await? };
    let named = rows.into_iter().map(|found| {
        let overview =
            attention::overview(ctx, &found, activities.remove(&found.instance.id).unwrap_or_default());
        NamedInstance { instance: found.instance, overview }
    });
    Ok(Page::from_rows(named.collect(), page.limit, |named| named.instance.id.0))
}

/// The newest instances with a problem: of every business unit for a superadmin, and none for a workspace-scoped key.
pub async fn needing_attention(
    deps: &Deps,
    ctx: &Ctx,
    limit: i64,
) -> Result<Vec<NamedInstance>, InstanceError> {
    if ctx.workspaces().is_some() {
        return Ok(Vec::new());
    }
    let ctx = Ctx { scope: if ctx.is_superadmin { Scope::All } else { ctx.scope }, ..ctx.clone() };
    let filter = InstanceFilter { needs_attention: true, ..InstanceFilter::default() };
    Ok(list(deps, &ctx, filter, PageRequest { limit, cursor: None }).await?.items)
}

/// What one needs to get in, in the clear. Every look is recorded.
#[plumbline_macros::boxed]
pub async fn reveal(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<RevealedOutputs, InstanceError> {
    ctx.require(Permission::RevealOutputs)?;
    let found = store::find(&deps.db.conn().await?, ctx.scope, id)
        .await?
        .ok_or(InstanceError::NotFound("instance"))?;
    let outputs = outputs::open(deps, &found).await?;
    let details = json!({ "outputs": outputs.keys().collect::<Vec<_>>() });
    deps.db
        .transaction(async |tx| {
            record(tx, &ctx.actor, &found.instance, Action::InstanceReveal, details).await
        })
        .await?;
    Ok(RevealedOutputs { outputs })
}

/// Checks the health, and reads and delivers the outputs again.
#[plumbline_macros::boxed]
pub async fn refresh(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<NamedInstance, InstanceError> {
    deps.db
        .transaction(async |tx| {
            let workspace = hidden::lock(tx, id).await?;
            let found = lock_for(tx, ctx, id, InstanceAction::Refresh).await?;
            outputs_store::request_refresh(tx, id).await?;
            deliveries::repeat(tx, id).await?;
            outputs::enqueue_due(tx, deps.ids, id).await?;
            if let Some(workspace) = &workspace {
                module_health::ensure_check(tx, deps, workspace, id).await?;
            }
            record(tx, &ctx.actor, &found.instance, Action::InstanceRefresh, json!({})).await?;
            reload(tx, ctx, id).await
        })
        .await
}

/// Installs an instance again: one that failed, or a ready one that is down or whose last upgrade failed.
#[plumbline_macros::boxed]
pub async fn retry(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: InstanceId,
    accepts_data_loss: bool,
) -> Result<NamedInstance, InstanceError> {
    ctx.require(Permission::OrderInstances)?;
    let found = lock(tx, ctx, id).await?;
    let before = &found.instance;
    actions::check_retry(&found, &activity_store::get(tx, id).await?)?;
    if !found.lost_claims.is_empty() && !accepts_data_loss {
        return Err(InstanceError::NotRetryable(
            "it has lost a volume claim, and missing volumes would start empty; confirm that with accept_data_loss",
        ));
    }
    live_store::accept_loss(tx, id).await?;
    if before.status == InstanceStatus::Ready {
        let wish = Wish { cause: Cause::Retry {}, ..Wish::of(ctx) };
        wish.enqueue(tx, deps.ids, before.into(), TaskKind::InstanceUpgrade).await?;
    } else {
        store::advance(tx, id, InstanceStatus::Provisioning, None).await?;
        Wish::of(ctx).enqueue(tx, deps.ids, before.into(), TaskKind::InstanceProvision).await?;
    }
    let place = (before.business_unit_id, id);
    store::add_event(tx, deps.ids, place, ("retried", "Retry requested"), None).await?;
    let after = reload(tx, ctx, id).await?;
    record(
        tx,
        &ctx.actor,
        &after.instance,
        Action::InstanceRetry,
        json!({ "error": before.error, "lost_claims": found.lost_claims }),
    )
    .await?;
    Ok(after)
}

/// The instance as the transaction has left it.
pub(super) async fn reload(tx: &Tx<'_>, ctx: &Ctx, id: InstanceId) -> Result<NamedInstance, InstanceError> {
    let found = store::find(tx, ctx.scope, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let overview = attention::overview(ctx, &found, activity_store::get(tx, id).await?);
    Ok(NamedInstance { instance: found.instance, overview })
}

/// [`reload`] for an order, behind which the unit's other orders wait. A new instance has no activity but its deliveries.
async fn reload_new(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: InstanceId,
    business_unit: String,
    has_deliveries: bool,
) -> Result<NamedInstance, InstanceError> {
    if has_deliveries {
        return reload(tx, ctx, id).await;
    }
    let found = store::find(tx, ctx.scope, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let overview =
        attention::overview(ctx, &found, activity_store::Activity { business_unit, ..Default::default() });
    Ok(NamedInstance { instance: found.instance, overview })
}

/// Locks an instance that allows the caller's action.
pub(super) async fn lock_for(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: InstanceId,
    action: InstanceAction,
) -> Result<StoredInstance, InstanceError> {
    ctx.require(actions::permission(action))?;
    let found = lock(tx, ctx, id).await?;
    actions::check(action, &found, &activity_store::get(tx, id).await?)?;
    Ok(found)
}

pub(super) async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: InstanceId) -> Result<StoredInstance, InstanceError> {
    let found = store::lock(tx, ctx.scope, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    business_units::service::require_in_use::<InstanceError>(tx, ctx, found.instance.business_unit_id)
        .await?;
    Ok(found)
}

/// Writes down what was done to an instance.
pub(super) async fn record(
    tx: &Tx<'_>,
    actor: &Actor,
    instance: &Instance,
    action: Action,
    details: Value,
) -> Result<(), DbError> {
    record_of(tx, actor, (instance.business_unit_id, instance.id), action, details).await
}

pub(super) async fn record_of(
    tx: &Tx<'_>,
    actor: &Actor,
    place: (BusinessUnitId, InstanceId),
    action: Action,
    details: Value,
) -> Result<(), DbError> {
    audit::service::record(tx, &entry(actor, place, action, details)).await
}

pub(super) fn entry(
    actor: &Actor,
    (unit, id): (BusinessUnitId, InstanceId),
    action: Action,
    details: Value,
) -> Entry {
    Entry::new(Some(unit), actor.clone(), action, "instance", id, details)
}
