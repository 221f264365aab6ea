//! Use cases of business units.

use std::time::Duration;

use serde_json::json;

use super::model::{BusinessUnitChange, BusinessUnitView, NewBusinessUnit};
use super::store::Sight;
pub(crate) use super::store::lock as find_locked;
use super::{BusinessUnitError, rules, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, IdSource};
use crate::formats::text::is_line;
use crate::platform::access::{AccessError, Actor, Credential, Ctx, Permission, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::holds;

/// The name of the unique constraint on slugs.
const SLUG_CONSTRAINT: &str = "business_units_slug";

/// Makes a unit, in the caller's transaction, so that an idempotency key can commit with it.
pub async fn create(
    deps: &Deps,
    tx: &Tx<'_>,
    ctx: &Ctx,
    new: &NewBusinessUnit,
) -> Result<BusinessUnitView, BusinessUnitError> {
    ctx.require(Permission::AdministerPlatform)?;
    rules::check_slug(&new.slug)?;
    rules::check_name(&new.name)?;
    let made = store::insert(tx, deps.ids.mint(), &new.slug, &new.name).await.map_err(duplicate)?;
    audit::service::record(tx, &entry(ctx, Action::BusinessUnitCreate, &made)).await?;
    Ok(made)
}

/// Gives a unit another name.
pub async fn rename(
    deps: &Deps,
    ctx: &Ctx,
    id: BusinessUnitId,
    change: &BusinessUnitChange,
) -> Result<BusinessUnitView, BusinessUnitError> {
    ctx.require(Permission::AdministerPlatform)?;
    rules::check_name(&change.name)?;
    deps.db
        .transaction(async |tx| {
            let before = store::lock(tx, id).await?.ok_or(BusinessUnitError::NotFound)?;
            if before.archived_at.is_some() {
                return Err(BusinessUnitError::Archived);
            }
            let after = store::rename(tx, id, &change.name).await?;
            audit::service::record(tx, &entry(ctx, Action::BusinessUnitUpdate, &after)).await?;
            Ok(after)
        })
        .await
}

/// Holds the tasks of the request's unit that change infrastructure. Freezing again replaces the actor and the reason.
#[plumbline_macros::boxed]
pub async fn freeze(deps: &Deps, ctx: &Ctx, reason: &str) -> Result<BusinessUnitView, BusinessUnitError> {
    ctx.require(Permission::AdministerGates)?;
    if !is_line(reason, holds::REASON_CHARS_MAX) {
        return Err(BusinessUnitError::Invalid { field: "reason", reason: holds::REASON_RULE });
    }
    set_frozen(deps, ctx, Some(reason)).await
}

/// Ends the freeze of the request's unit, if there is one.
#[plumbline_macros::boxed]
pub async fn unfreeze(deps: &Deps, ctx: &Ctx) -> Result<BusinessUnitView, BusinessUnitError> {
    ctx.require(Permission::AdministerGates)?;
    let unit = set_frozen(deps, ctx, None).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(unit)
}

async fn set_frozen(
    deps: &Deps,
    ctx: &Ctx,
    reason: Option<&str>,
) -> Result<BusinessUnitView, BusinessUnitError> {
    let id = ctx.unit()?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let before = store::lock(&tx, id).await?.ok_or(BusinessUnitError::NotFound)?;
    if reason.is_none() && before.frozen.is_none() {
        return Ok(before);
    }
    let by = ctx.actor.name();
    let after = store::set_frozen(&tx, id, Some(by.as_str()).zip(reason)).await?;
    holds::set_frozen(&tx, id, reason.is_some()).await?;
    let action = if reason.is_some() { Action::BusinessUnitFreeze } else { Action::BusinessUnitUnfreeze };
    let details = json!({ "slug": after.slug, "reason": reason });
    // In the unit's own chain, which its admins can read.
    audit::service::record(&tx, &Entry { business_unit_id: Some(id), details, ..entry(ctx, action, &after) })
        .await?;
    tx.commit().await?;
    Ok(after)
}

/// Archives or restores a unit that the caller has locked, and audits the change.
pub(crate) async fn record_archived(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: BusinessUnitId,
    archived: bool,
) -> Result<BusinessUnitView, DbError> {
    let after = store::set_archived(tx, id, archived).await?;
    let action = if archived { Action::BusinessUnitArchive } else { Action::BusinessUnitUnarchive };
    audit::service::record(tx, &entry(ctx, action, &after)).await?;
    Ok(after)
}

/// One of the units that the caller sees: their own, or any for a superadmin. The request's scope does not matter.
pub async fn get(deps: &Deps, ctx: &Ctx, id: BusinessUnitId) -> Result<BusinessUnitView, BusinessUnitError> {
    let found = store::find(&deps.db.conn().await?, id, sight(ctx)?).await?;
    found.ok_or(BusinessUnitError::NotFound)
}

/// The units that the caller sees, newest first: those in use, or the archived ones.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    archived: bool,
    page: PageRequest,
) -> Result<Page<BusinessUnitView>, BusinessUnitError> {
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, archived, sight(ctx)?, page.cursor, page.limit + 1).await?;
    Ok(Page::from_rows(rows, page.limit, |unit| unit.id.into()))
}

/// Those of the units that exist, and whether they are archived.
pub(crate) async fn find_archived(
    query: &impl Query,
    ids: &[BusinessUnitId],
) -> Result<Vec<(BusinessUnitId, bool)>, DbError> {
    store::find_archived(query, ids).await
}

/// The unit in use that has this slug, if the caller sees it.
pub(crate) async fn find_seen(
    query: &impl Query,
    ctx: &Ctx,
    slug: &str,
) -> Result<Option<BusinessUnitId>, BusinessUnitError> {
    Ok(store::find_seen(query, slug, sight(ctx)?).await?)
}

/// Refuses to begin something in an archived unit. Only for those who act in all units at once: in one unit
/// [`Ctx::require`] has refused already, without another question to the database.
pub(crate) async fn require_in_use<E>(query: &impl Query, ctx: &Ctx, unit: BusinessUnitId) -> Result<(), E>
where
    E: From<DbError> + From<AccessError>,
{
    let archived = match ctx.scope {
        Scope::One(_) => false,
        Scope::All => store::find_archived(query, &[unit]).await?.iter().any(|(_, archived)| *archived),
    };
    if archived { Err(AccessError::UnitArchived.into()) } else { Ok(()) }
}

/// The unit `default`, made if it is missing.
pub(crate) async fn ensure_default(tx: &Tx<'_>, ids: IdSource) -> Result<BusinessUnitId, DbError> {
    match store::find_by_slug(tx, rules::DEFAULT_SLUG).await? {
        Some(id) => Ok(id),
        None => Ok(store::insert(tx, ids.mint(), rules::DEFAULT_SLUG, "Default").await?.id),
    }
}

/// The slug of a unit.
pub async fn find_slug(query: &impl Query, id: BusinessUnitId) -> Result<Option<String>, DbError> {
    store::find_slug(query, id).await
}

/// The unit with a slug, whoever asks.
pub(crate) async fn find_by_slug(query: &impl Query, slug: &str) -> Result<Option<BusinessUnitId>, DbError> {
    store::find_by_slug(query, slug).await
}

/// Locks a unit against others who write what it has few of, until the transaction ends. `false` if there is none.
pub async fn lock(tx: &Tx<'_>, id: BusinessUnitId) -> Result<bool, DbError> {
    Ok(store::lock(tx, id).await?.is_some_and(|unit| unit.archived_at.is_none()))
}

fn sight(ctx: &Ctx) -> Result<Sight, BusinessUnitError> {
    Ok(match ctx.credential {
        Credential::Key { .. } => Sight::Unit(ctx.unit()?),
        Credential::Session(_) if ctx.is_superadmin => Sight::All,
        Credential::Session(_) => Sight::Member(ctx.person()?),
    })
}

fn duplicate(error: DbError) -> BusinessUnitError {
    if error.is_duplicate_of(SLUG_CONSTRAINT) { BusinessUnitError::Duplicate } else { error.into() }
}

fn entry(ctx: &Ctx, action: Action, unit: &BusinessUnitView) -> Entry {
    let details = json!({ "slug": unit.slug, "name": unit.name });
    Entry::new(None, Actor::clone(&ctx.actor), action, "business_unit", unit.id, details)
}

/// The business units that are not archived.
pub(crate) async fn list_active(query: &impl Query) -> Result<Vec<BusinessUnitId>, DbError> {
    store::list_active(query).await
}
