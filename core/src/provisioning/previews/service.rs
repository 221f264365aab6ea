//! Use cases of previews, and what the tasks of instances ask of them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

pub(crate) use super::store::is_of_catalog;
use super::{InstancePreview, Preview, PreviewDetail, Shape, store};
use crate::Deps;
use crate::formats::gates::BaselineFinding;
use crate::formats::ids::{InstanceId, PreviewId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{self, TaskKind};
use crate::provisioning::catalog::store::Sizes;
use crate::provisioning::catalog::{
    self, AcceptedFindings, CatalogError, Extras, NewCatalog, Target, Upgrade,
};
use crate::provisioning::instances::wishes::{Cause, Subject, Wish};

/// How long a preview of what was never applied is kept.
const KEPT_DAYS: i32 = 30;

/// Asks for a look at every instance that a file would upgrade, in the caller's transaction. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn create(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: &NewCatalog) -> Result<Preview, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    let (file, extras) = catalog::parse_all(&new.catalog)?;
    catalog::service::check_places(tx, deps, &file).await?;
    let mut preview = Preview { id: deps.ids.mint(), pending: 0, groups: Vec::new() };
    begin(tx, preview.id, Some(accepted(&extras))).await?;
    let wish = Wish { cause: Cause::Preview(preview.id), ..Wish::of(ctx) };
    let mut looks = Vec::new();
    let upgrades = catalog::service::plan(tx, &file).await?.upgrades;
    store::insert(tx, preview.id, &Sizes::of(&file), &upgrades).await?;
    for Upgrade { unit, id, service, .. } in upgrades {
        let subject = Subject { unit, id, is_module: file.services[&service].terraform.is_some() };
        looks.push(wish.task(subject, TaskKind::InstancePreview));
        preview.pending += 1;
    }
    tasks::service::enqueue_all(tx, deps.ids, &looks).await?;
    let details = json!({ "preview_id": preview.id, "instances": preview.pending });
    catalog::service::record(tx, &ctx.actor, Action::CatalogPreview, "catalog", details).await?;
    Ok(preview)
}

/// `accepted` has the findings by service that count instead of the catalog's.
pub(super) async fn begin(tx: &Tx<'_>, id: PreviewId, accepted: Option<Value>) -> Result<(), DbError> {
    store::forget_old(tx, KEPT_DAYS).await?;
    store::begin(tx, id, accepted).await
}

pub(super) fn accepted(extras: &BTreeMap<String, Extras>) -> Value {
    extras.iter().map(|(name, extras)| (name.clone(), json!(extras.accepted_findings))).collect()
}

/// A preview, as far as it has come.
pub async fn get(deps: &Deps, ctx: &Ctx, id: PreviewId) -> Result<Preview, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    store::find(&deps.db.conn().await?, id).await?.ok_or(CatalogError::NotFound("preview"))
}

/// [`get`] with the findings of the gates.
pub async fn get_detail(deps: &Deps, ctx: &Ctx, id: PreviewId) -> Result<PreviewDetail, CatalogError> {
    let preview = get(deps, ctx, id).await?;
    let conn = deps.db.conn().await?;
    let (findings, unaccepted) =
        (store::list_findings(&conn, id).await?, store::unaccepted(&conn, id).await?);
    Ok(PreviewDetail { preview, findings, unaccepted })
}

/// Stores the scan findings that would refuse the operation, and that the catalog could accept.
pub(crate) async fn record_unaccepted(
    tx: &Tx<'_>,
    id: PreviewId,
    instance: InstanceId,
    findings: &BTreeSet<BaselineFinding>,
) -> Result<(), DbError> {
    store::set_unaccepted(tx, id, instance, &json!(findings)).await
}

/// Stores what the gates found in an instance's upgrade.
pub(crate) async fn record_findings(
    tx: &Tx<'_>,
    id: PreviewId,
    instance: InstanceId,
    findings: &[String],
) -> Result<(), DbError> {
    store::set_findings(tx, id, instance, findings).await
}

/// Queues the preview of a tenant's update, which the caller has validated.
pub(crate) async fn create_own(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    update: &Upgrade,
    target: &Target,
    accepted: Option<&AcceptedFindings>,
) -> Result<PreviewId, DbError> {
    let id = deps.ids.mint();
    begin(tx, id, accepted.map(|accepted| json!({ &update.service: accepted }))).await?;
    store::insert_result(tx, id, update, target).await?;
    let subject =
        Subject { unit: update.unit, id: update.id, is_module: matches!(target, Target::Module(_)) };
    let wish = Wish { cause: Cause::Preview(id), ..Wish::of(ctx) };
    tasks::service::enqueue(tx, deps.ids, &wish.task(subject, TaskKind::InstancePreview)).await?;
    Ok(id)
}

/// The preview of a tenant's update.
pub async fn get_own(
    deps: &Deps,
    ctx: &Ctx,
    instance: InstanceId,
    id: PreviewId,
) -> Result<InstancePreview, CatalogError> {
    ctx.require(Permission::OrderInstances)?;
    let found = store::find_own(&deps.db.conn().await?, ctx.scope.unit(), instance, id).await?;
    found.ok_or(CatalogError::NotFound("preview"))
}

/// The target and inputs to preview on an instance. `None` if the previewed file has no such size.
pub(crate) async fn find_target(
    query: &impl Query,
    id: PreviewId,
    instance: InstanceId,
) -> Result<Option<(Target, Map<String, Value>)>, DbError> {
    store::find_target(query, id, instance).await
}

/// Keeps what an instance's upgrade would be like, or why nobody knows.
pub(crate) async fn conclude(
    tx: &Tx<'_>,
    id: PreviewId,
    instance: InstanceId,
    result: Result<&Shape, &str>,
) -> Result<(), DbError> {
    store::conclude(tx, id, instance, result).await
}

/// The shapes that were shown for what an instance is being upgraded to. `None` if that was never previewed.
pub(crate) async fn seen(query: &impl Query, instance: InstanceId) -> Result<Option<Vec<Shape>>, DbError> {
    store::seen(query, instance).await
}

/// The catalog is about to say `next`. Previews of what it said until now are spent: going back there later is another change.
pub(crate) async fn forget_replaced(tx: &Tx<'_>, next: &Sizes<'_>) -> Result<(), DbError> {
    store::forget_replaced(tx, next).await
}
