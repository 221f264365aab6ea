//! Use cases of modules.

use std::time::Duration;

use semver::Version;
use serde_json::json;
use uuid::Uuid;

use super::{
    ModuleError, ModuleVersionDetail, ModuleVersions, NewRegistryModule, RegistryModule,
    RegistryModuleChange, SharedModule, requests, rules, store, version_store,
};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::forges::repository_key;
use crate::formats::repositories::RepoUrl;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};

/// Modules of one business unit.
const MODULES_MAX: i64 = 1000;
const NOT_FOUND: ModuleError = ModuleError::NotFound("module");

/// Adds a module in the caller's transaction, and queues its first sync. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewRegistryModule,
) -> Result<RegistryModule, ModuleError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let unit = ctx.unit()?;
    let path = rules::check(&new)?;
    let (repo_url, key) = repository(deps, &new.repo_url)?;
    if !business_units::service::lock(tx, unit).await? {
        return Err(ModuleError::NotFound("business unit"));
    }
    if store::count(tx, unit).await? >= MODULES_MAX {
        let reason = format!("the limit of {MODULES_MAX} modules is reached; remove one first");
        return Err(InvalidField::new("name", reason).into());
    }
    let id: Uuid = deps.ids.mint();
    store::insert(tx, id, unit, &NewRegistryModule { repo_url, path, ..new }, &key).await?;
    requests::sync(tx, deps.ids, unit, id).await?;
    let module = store::find(tx, Some(unit), id).await?.ok_or(NOT_FOUND)?;
    record(tx, ctx, &module, Action::ModuleCreate).await?;
    Ok(module)
}

/// Modules, newest first. `name` is compared without regard to case.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    name: Option<&str>,
    provider: Option<&str>,
    page: PageRequest,
) -> Result<Page<RegistryModule>, ModuleError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let can_match = name.is_none_or(rules::is_name) && provider.is_none_or(rules::is_name);
    let rows = if can_match {
        store::list(&conn, ctx.scope.unit(), (name, provider), page).await?
    } else {
        Vec::new()
    };
    Ok(Page::from_rows(rows, page.limit, |module| module.id))
}

/// The shared modules of every business unit, newest first.
pub async fn list_shared(
    deps: &Deps,
    ctx: &Ctx,
    page: PageRequest,
) -> Result<Page<SharedModule>, ModuleError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::list_shared(&conn, page).await?;
    Ok(Page::from_rows(rows, page.limit, |module| module.id).map(|module| SharedModule {
        namespace: module.namespace,
        name: module.name,
        provider: module.provider,
        latest_version: module.latest_version,
        version_count: module.version_count,
    }))
}

/// One module.
pub async fn get(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<RegistryModule, ModuleError> {
    let conn = deps.db.conn().await?;
    read(&conn, ctx, id).await
}

/// A module's versions and tag problems.
pub async fn list_versions(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<ModuleVersions, ModuleError> {
    let conn = deps.db.conn().await?;
    read(&conn, ctx, id).await?;
    let (_, problems) = store::find_progress(&conn, id).await?.ok_or(NOT_FOUND)?;
    Ok(ModuleVersions { versions: version_store::list(&conn, id).await?, problems })
}

/// One version with its documentation.
pub async fn get_version(
    deps: &Deps,
    ctx: &Ctx,
    id: Uuid,
    version: &str,
) -> Result<ModuleVersionDetail, ModuleError> {
    let conn = deps.db.conn().await?;
    read(&conn, ctx, id).await?;
    let found = match Version::parse(version) {
        Ok(version) => version_store::find(&conn, id, &version).await?,
        Err(_) => None,
    };
    found.ok_or(ModuleError::NotFound("module version"))
}

/// Changes a module's URL or sharing. A new URL queues a sync.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: Uuid,
    change: RegistryModuleChange,
) -> Result<RegistryModule, ModuleError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let unit = lock(&tx, ctx, id, Permission::AdministerWorkspaces).await?.business_unit_id;
    let moved = change.repo_url.as_deref().map(|url| repository(deps, url)).transpose()?;
    let has_moved = moved.is_some();
    store::update(&tx, id, moved, change.shared).await?;
    if has_moved {
        store::retry_failed(&tx, id).await?;
        requests::sync(&tx, deps.ids, unit, id).await?;
    }
    let module = store::find(&tx, Some(unit), id).await?.ok_or(NOT_FOUND)?;
    record(&tx, ctx, &module, Action::ModuleUpdate).await?;
    tx.commit().await?;
    if has_moved {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(module)
}

/// Queues a sync that also retries the tags that failed.
#[plumbline_macros::boxed]
pub async fn sync(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<RegistryModule, ModuleError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let unit = lock(&tx, ctx, id, Permission::PlanRuns).await?.business_unit_id;
    store::retry_failed(&tx, id).await?;
    requests::sync(&tx, deps.ids, unit, id).await?;
    let module = store::find(&tx, Some(unit), id).await?.ok_or(NOT_FOUND)?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(module)
}

/// Removes a module and all its versions. The reconciler deletes their archives.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), ModuleError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let module = lock(&tx, ctx, id, Permission::AdministerWorkspaces).await?;
    store::delete(&tx, id).await?;
    record(&tx, ctx, &module, Action::ModuleDelete).await?;
    Ok(tx.commit().await?)
}

/// A repository's URL and key.
fn repository(deps: &Deps, url: &str) -> Result<(String, String), InvalidField> {
    let url = RepoUrl::parse(url, deps.local_repos()).map_err(|why| InvalidField::new("repo_url", why))?;
    Ok((url.as_str().to_owned(), repository_key(&url)))
}

async fn read(query: &impl Query, ctx: &Ctx, id: Uuid) -> Result<RegistryModule, ModuleError> {
    ctx.require(Permission::Read)?;
    store::find(query, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)
}

async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: Uuid, needed: Permission) -> Result<RegistryModule, ModuleError> {
    ctx.require(needed)?;
    let module = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    business_units::service::require_in_use::<ModuleError>(tx, ctx, module.business_unit_id).await?;
    Ok(module)
}

async fn record(tx: &Tx<'_>, ctx: &Ctx, module: &RegistryModule, action: Action) -> Result<(), DbError> {
    let details = json!({
        "name": module.name,
        "provider": module.provider,
        "repo_url": module.repo_url,
        "path": module.path,
        "tag_prefix": module.tag_prefix,
        "shared": module.shared,
    });
    let entry =
        Entry::new(Some(module.business_unit_id), ctx.actor.clone(), action, "module", module.id, details);
    audit::service::record(tx, &entry).await
}
