//! Use cases of host aliases.

use std::collections::BTreeSet;

use serde_json::json;
use uuid::Uuid;

use super::{HostAlias, HostAliasError, NewHostAlias, rules, store};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};

/// Aliases of one business unit.
const ALIASES_MAX: usize = 20;

/// Adds an alias in the caller's transaction, or returns the existing one.
pub async fn ensure(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewHostAlias,
) -> Result<HostAlias, HostAliasError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let unit = ctx.unit()?;
    let new = rules::normalize(new)?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(HostAliasError::NotFound("business unit"));
    }
    let all = store::of_unit(tx, unit).await?;
    if let Some(same) = all.iter().find(|one| one.host == new.host && one.organization == new.organization) {
        return Ok(same.clone());
    }
    if all.len() >= ALIASES_MAX {
        let reason = format!("the limit of {ALIASES_MAX} host aliases is reached; remove one first");
        return Err(InvalidField::new("host", reason).into());
    }
    let alias = store::insert(tx, deps.ids.mint(), unit, &new).await?;
    record(tx, ctx, &alias, Action::HostAliasCreate).await?;
    Ok(alias)
}

/// Aliases, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<HostAlias>, HostAliasError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(Page::from_rows(store::list(&conn, ctx.scope.unit(), page).await?, page.limit, |alias| alias.id))
}

/// Removes an alias.
pub async fn delete(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), HostAliasError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let alias =
        store::delete(&tx, ctx.scope.unit(), id).await?.ok_or(HostAliasError::NotFound("host alias"))?;
    business_units::service::require_in_use::<HostAliasError>(&tx, ctx, alias.business_unit_id).await?;
    record(&tx, ctx, &alias, Action::HostAliasDelete).await?;
    Ok(tx.commit().await?)
}

/// The distinct hosts of a unit's aliases, sorted.
pub(crate) async fn hosts(query: &impl Query, unit: BusinessUnitId) -> Result<Vec<String>, DbError> {
    let hosts: BTreeSet<String> =
        store::of_unit(query, unit).await?.into_iter().map(|one| one.host).collect();
    Ok(hosts.into_iter().collect())
}

/// The organizations of a unit's aliases.
pub(crate) async fn organizations(query: &impl Query, unit: BusinessUnitId) -> Result<Vec<String>, DbError> {
    Ok(store::of_unit(query, unit).await?.into_iter().map(|one| one.organization).collect())
}

/// Whether `organization` is the unit's slug or the organization of one of its aliases, ignoring case.
pub async fn names_unit(
    query: &impl Query,
    unit: BusinessUnitId,
    organization: &str,
) -> Result<bool, DbError> {
    // Postgres rejects NUL in a text.
    if organization.contains('\0') {
        return Ok(false);
    }
    store::names_unit(query, unit, &organization.to_ascii_lowercase()).await
}

async fn record(tx: &Tx<'_>, ctx: &Ctx, alias: &HostAlias, action: Action) -> Result<(), DbError> {
    let details = json!({ "host": alias.host, "organization": alias.organization });
    let entry =
        Entry::new(Some(alias.business_unit_id), ctx.actor.clone(), action, "host_alias", alias.id, details);
    audit::service::record(tx, &entry).await
}
