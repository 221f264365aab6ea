//! Use cases of the catalog.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::plan::Plan;
use super::store::{self, Sizes, StoredService};
use super::{
    Catalog, CatalogChange, CatalogError, CatalogFile, CatalogPlan, CatalogVersion, Extras, InstanceEffect,
    NewCatalog, Rollout, RolloutState, Service, ServiceChange, ServiceView, plan_store, rules,
};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::formats::ids::{BusinessUnitId, ClusterId, InstanceId};
use crate::formats::text::{is_line, truncate};
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::config::{self, registry};
use crate::platform::db::{DbError, Query, Tx};
use crate::provisioning::previews;
use crate::targets::cloud_accounts::clusters;
use crate::targets::workspaces::InvalidField;

/// Versions of the file in one answer.
const VERSIONS_MAX: i64 = 20;
const HISTORY_PAGES_MAX: usize = 25;
const REASON_CHARS_MAX: usize = 500;

/// What can be ordered, and where upgrades stand.
pub async fn get(deps: &Deps, ctx: &Ctx) -> Result<Catalog, CatalogError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let services = store::offered(&conn).await?.into_iter().map(|stored| view(ctx, stored)).collect();
    Ok(Catalog { version: store::newest(&conn).await?, services })
}

fn view(ctx: &Ctx, mut stored: StoredService) -> ServiceView {
    // Why it was halted is what went wrong in somebody else's instance.
    if !ctx.is_superadmin {
        (stored.rollout.reason, stored.rollout.instance_id) = (None, None);
    }
    ServiceView { name: stored.name, definition: stored.service, rollout: stored.rollout }
}

/// The newest versions of the file before one.
pub async fn versions(
    deps: &Deps,
    ctx: &Ctx,
    before: Option<i32>,
) -> Result<Vec<CatalogVersion>, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    let conn = deps.db.conn().await?;
    Ok(store::versions(&conn, before.unwrap_or(i32::MAX), VERSIONS_MAX).await?)
}

/// A service as the newest catalog has it in which it `matches`.
pub(crate) async fn find_in_history(
    query: &impl Query,
    name: &str,
    matches: impl Fn(&Service) -> bool,
) -> Result<Option<(Service, Extras)>, DbError> {
    let mut before = i32::MAX;
    for _ in 0..HISTORY_PAGES_MAX {
        let page = store::versions(query, before, VERSIONS_MAX).await?;
        for (mut file, mut extras) in page.iter().filter_map(|one| rules::parse_all(&one.catalog).ok()) {
            if let Some(service) = file.services.remove(name).filter(&matches) {
                return Ok(Some((service, extras.remove(name).unwrap_or_default())));
            }
        }
        let Some(oldest) = page.last() else { break };
        before = oldest.version;
    }
    Ok(None)
}

/// What applying a file would do. Changes nothing.
#[plumbline_macros::boxed]
pub async fn diff(deps: &Deps, ctx: &Ctx, new: &NewCatalog) -> Result<CatalogPlan, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    let (file, extras) = rules::parse_all(&new.catalog)?;
    let conn = deps.db.conn().await?;
    check_places(&conn, deps, &file).await?;
    Ok(describe(&conn, store::newest(&conn).await?, (&file, &extras), &plan(&conn, &file).await?).await?)
}

/// Makes a file the catalog. Instances follow by themselves, as their rollouts allow.
#[plumbline_macros::boxed]
pub async fn publish(deps: &Deps, ctx: &Ctx, new: &NewCatalog) -> Result<CatalogPlan, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    let (file, extras) = rules::parse_all(&new.catalog)?;
    deps.db
        .transaction(async |tx| {
            let actual = store::newest(tx).await?;
            let version = actual + 1;
            if new.based_on.is_some_and(|seen| seen != actual)
                || !store::insert(tx, version, &new.catalog, ctx.actor.user_id()).await?
            {
                return Err(CatalogError::Moved { actual: store::newest(tx).await? });
            }
            let (operator, clusters) = check_places(tx, deps, &file).await?;
            let plan = plan(tx, &file).await?;
            let described = describe(tx, version, (&file, &extras), &plan).await?;
            previews::service::forget_replaced(tx, &Sizes::of(&file)).await?;
            for (name, service) in &file.services {
                let cluster = service.helm.as_ref().map(|chart| clusters[chart.cluster.as_str()]);
                store::upsert(tx, name, service, (operator, cluster), &rules::targets(service)).await?;
            }
            let offered: Vec<&str> = file.services.keys().map(String::as_str).collect();
            store::withdraw(tx, &offered).await?;
            store::set_extras(tx, &extras).await?;
            for changed in &described.change.services {
                plan_store::retry_refused(tx, &changed.name).await?;
            }
            plan_store::carry_out(tx, &plan).await?;
            let details = json!({ "version": version, "services": described.change.services });
            record(tx, &ctx.actor, Action::CatalogApply, "catalog", details).await?;
            Ok(described)
        })
        .await
}

/// What only the database knows: zones, clusters, what was offered before. Returns who runs the catalog, and its clusters by name.
pub(crate) async fn check_places<'a>(
    query: &impl Query,
    deps: &Deps,
    file: &'a CatalogFile,
) -> Result<(BusinessUnitId, BTreeMap<&'a str, ClusterId>), CatalogError> {
    let invalid = |why: String| CatalogError::Invalid(InvalidField::new("catalog", why));
    let (slug, operator) = operator(query, deps).await?;
    let mut found = BTreeMap::new();
    let are_charts = store::are_charts(query).await?;
    for (name, service) in &file.services {
        if let Some(window) = &service.maintenance_window
            && !approval_rules::service::knows_zone(query, &window.zone).await?
        {
            let zone = &window.zone;
            return Err(invalid(format!("services.{name}.maintenance_window.zone: unknown zone {zone:?}")));
        }
        if are_charts.get(name).is_some_and(|is_chart| *is_chart != service.helm.is_some()) {
            let why = "cannot switch between helm and terraform; add a service with a new name instead";
            return Err(invalid(format!("services.{name} {why}")));
        }
        let Some(chart) = &service.helm else { continue };
        let cluster = chart.cluster.as_str();
        if !found.contains_key(cluster) {
            let id = clusters::service::find_by_name(query, operator, cluster).await?.ok_or_else(|| {
                invalid(format!("services.{name}.helm.cluster: {slug} has no cluster {cluster:?}"))
            })?;
            found.insert(cluster, id);
        }
    }
    Ok((operator, found))
}

/// The slug and ID of the business unit whose clusters and accounts the catalog uses.
pub(super) async fn operator(
    query: &impl Query,
    deps: &Deps,
) -> Result<(String, BusinessUnitId), CatalogError> {
    let settings = config::service::platform(query, &[&registry::CATALOG_BUSINESS_UNIT]).await?;
    let slug = settings.text(&registry::CATALOG_BUSINESS_UNIT, &deps.limits).unwrap_or_default();
    let missing =
        || InvalidField::new("catalog", format!("the catalog's business unit {slug:?} does not exist"));
    let id = business_units::service::find_by_slug(query, &slug).await?.ok_or_else(missing)?;
    Ok((slug, id))
}

/// What a file would do to the existing instances.
pub(crate) async fn plan(query: &impl Query, file: &CatalogFile) -> Result<Plan, DbError> {
    let before = plan_store::definitions(query).await?;
    Ok(Plan::of(&before, &file.services, &plan_store::members(query).await?))
}

async fn describe(
    query: &impl Query,
    version: i32,
    (file, extras): (&CatalogFile, &BTreeMap<String, Extras>),
    plan: &Plan,
) -> Result<CatalogPlan, DbError> {
    let now: BTreeMap<String, Service> =
        store::offered(query).await?.into_iter().map(|stored| (stored.name, stored.service)).collect();
    let instances = Vec::from_iter(plan.groups.values().cloned());
    let mut services = rules::compare(&now, &file.services);
    for (name, before) in &store::extras(query).await? {
        let fields = extras.get(name).map(|after| before.differences(after));
        let Some(fields) = fields.filter(|fields| !fields.is_empty()) else { continue };
        let at = services.binary_search_by(|change| change.name.cmp(name)).unwrap_or_else(|at| {
            services.insert(
                at,
                ServiceChange {
                    name: name.clone(),
                    change: "changed".into(),
                    fields: Vec::new(),
                    upgrades: 0,
                },
            );
            at
        });
        services[at].fields.extend(fields);
    }
    for change in &mut services {
        let upgraded =
            instances.iter().filter(|it| it.service == change.name && it.effect == InstanceEffect::Upgrade);
        change.upgrades = upgraded.map(|group| group.count).sum();
    }
    Ok(CatalogPlan { change: CatalogChange { version, services }, instances })
}

/// Begins no more upgrades of a service, or goes on with them.
#[plumbline_macros::boxed]
pub async fn set_rollout(
    deps: &Deps,
    ctx: &Ctx,
    name: &str,
    state: RolloutState,
    reason: Option<&str>,
) -> Result<Rollout, CatalogError> {
    ctx.require(Permission::AdministerPlatform)?;
    if reason.is_some_and(|reason| !is_line(reason, REASON_CHARS_MAX)) {
        return Err(InvalidField::new("reason", "must be one line of 1 to 500 characters").into());
    }
    deps.db
        .transaction(async |tx| {
            let before =
                store::find_locked(tx, name).await?.ok_or(CatalogError::NotFound("service"))?.rollout;
            // Resuming a halted rollout keeps the refusals, or the same instances would halt it again.
            if before.state == state
                && !(state == RolloutState::Rolling && plan_store::retry_refused(tx, name).await?)
            {
                return Ok(before);
            }
            store::set_rollout(tx, name, state, reason, None).await?;
            if before.state == RolloutState::Halted {
                plan_store::accept_casualties(tx, name).await?;
            }
            let after = store::find(tx, name).await?.ok_or(CatalogError::NotFound("service"))?.rollout;
            let action = match state {
                RolloutState::Rolling => Action::RolloutResume,
                RolloutState::Paused | RolloutState::Halted => Action::RolloutPause,
            };
            let details = json!({ "was": before.state, "was_because": before.reason, "reason": reason });
            record(tx, &ctx.actor, action, name, details).await?;
            Ok(after)
        })
        .await
}

/// An upgrade went wrong: none begins any more until a person has looked.
pub(crate) async fn halt(
    tx: &Tx<'_>,
    name: &str,
    instance: (BusinessUnitId, InstanceId),
    reason: &str,
) -> Result<(), DbError> {
    // Also of a service that is no longer offered: it may come back.
    let reason = truncate(reason, REASON_CHARS_MAX);
    store::set_rollout(tx, name, RolloutState::Halted, Some(&reason), Some(instance.1)).await?;
    let details = json!({ "instance_id": instance.1, "business_unit_id": instance.0, "reason": reason });
    record(tx, &Actor::System, Action::RolloutHalt, name, details).await
}

pub(crate) async fn record(
    tx: &Tx<'_>,
    actor: &Actor,
    action: Action,
    name: &str,
    details: Value,
) -> Result<(), DbError> {
    let entry = Entry::new(None, actor.clone(), action, "service", name, details);
    audit::service::record(tx, &entry).await
}
