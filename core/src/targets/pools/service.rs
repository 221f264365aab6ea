//! Use cases of agent pools.

use serde_json::{Value, json};

use super::model::PoolSettings;
use super::{CreatedPool, IssuedPoolToken, NewPool, Pool, PoolChange, PoolError, rules, store};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::ids::{AgentId, PoolId, PoolTokenId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};

const NOT_FOUND: PoolError = PoolError::NotFound("pool");
const TOKEN_PREFIX: &str = "plp_";
/// Valid tokens of one pool.
const TOKENS_MAX: i64 = 10;
const TOKEN_WARNING: &str = "This token gives access to the secrets, state and apply credentials of the pool's \
    workspaces, and to the Git credentials that they use. Its executors report their own gate results. Use a \
    separate pool for production.";

/// Creates a pool, by default with a first token.
pub async fn create(deps: &Deps, ctx: &Ctx, new: &NewPool) -> Result<CreatedPool, PoolError> {
    deps.db.transaction(async |tx| create_in(tx, deps, ctx, new).await).await
}

/// [`create`] in the caller's transaction.
#[plumbline_macros::boxed]
pub async fn create_in(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: &NewPool) -> Result<CreatedPool, PoolError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let settings = PoolSettings {
        id: deps.ids.mint(),
        business_unit_id: ctx.unit()?,
        name: new.name.clone(),
        allow_forks: new.allow_forks,
        allow_uploads: new.allow_uploads,
        git_credentials: new.git_credentials.clone(),
    };
    settings.check()?;
    store::insert(tx, &settings).await.map_err(duplicate)?;
    let token = if new.with_token.unwrap_or(true) { Some(issue(tx, deps, &settings).await?) } else { None };
    let pool = show(tx, ctx, settings.id).await?;
    let mut details = audited(&settings);
    details["token_id"] = json!(token.as_ref().map(|token| token.id));
    record(tx, ctx, &settings, Action::PoolCreate, details).await?;
    Ok(CreatedPool { pool, token })
}

/// Pools, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<Pool>, PoolError> {
    ctx.require(Permission::Read)?;
    let pools = store::list(&deps.db.conn().await?, ctx.scope.unit(), None, page).await?;
    Ok(Page::from_rows(pools, page.limit, |pool| pool.id.0))
}

/// A pool with its agents and queue.
pub async fn get(deps: &Deps, ctx: &Ctx, id: PoolId) -> Result<Pool, PoolError> {
    ctx.require(Permission::Read)?;
    show(&deps.db.conn().await?, ctx, id).await
}

/// Updates a pool. What it no longer allows is also refused to the runs that are queued.
#[plumbline_macros::boxed]
pub async fn update(deps: &Deps, ctx: &Ctx, id: PoolId, change: &PoolChange) -> Result<Pool, PoolError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let before = lock(&tx, ctx, id).await?;
    let after = PoolSettings {
        name: change.name.as_ref().unwrap_or(&before.name).clone(),
        allow_forks: change.allow_forks.unwrap_or(before.allow_forks),
        allow_uploads: change.allow_uploads.unwrap_or(before.allow_uploads),
        git_credentials: change.git_credentials.as_ref().unwrap_or(&before.git_credentials).clone(),
        ..before
    };
    after.check()?;
    store::update(&tx, &after).await.map_err(duplicate)?;
    let pool = show(&tx, ctx, id).await?;
    record(&tx, ctx, &after, Action::PoolUpdate, json!({ "from": audited(&before), "to": audited(&after) }))
        .await?;
    tx.commit().await?;
    Ok(pool)
}

/// Deletes an unused pool with its tokens and agents.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: PoolId) -> Result<(), PoolError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let pool = lock(&tx, ctx, id).await?;
    if let Some(reason) = rules::deletion_refusal(store::lock_uses(&tx, id).await?) {
        return Err(PoolError::InUse(reason));
    }
    store::delete(&tx, id).await?;
    record(&tx, ctx, &pool, Action::PoolDelete, json!({})).await?;
    Ok(tx.commit().await?)
}

/// Adds a token. The others stay valid.
#[plumbline_macros::boxed]
pub async fn add_token(deps: &Deps, ctx: &Ctx, id: PoolId) -> Result<IssuedPoolToken, PoolError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let pool = lock(&tx, ctx, id).await?;
    let token = issue(&tx, deps, &pool).await?;
    record(&tx, ctx, &pool, Action::PoolTokenCreate, json!({ "token_id": token.id })).await?;
    tx.commit().await?;
    Ok(token)
}

/// Revokes a token, and with it the secrets and unredeemed tickets of the agents that it registered.
#[plumbline_macros::boxed]
pub async fn revoke_token(deps: &Deps, ctx: &Ctx, id: PoolId, token: PoolTokenId) -> Result<(), PoolError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let pool = lock(&tx, ctx, id).await?;
    // An agent claims under the pool's lock, so no ticket is missed.
    store::void_tickets(&tx, id, token).await?;
    if !store::revoke_token(&tx, id, token).await? {
        return Err(PoolError::NotFound("pool token"));
    }
    record(&tx, ctx, &pool, Action::PoolTokenRevoke, json!({ "token_id": token })).await?;
    Ok(tx.commit().await?)
}

/// Marks an agent that is out of contact as stopped. The caller stops its executors and then records the entry, or rolls
/// back on an error.
pub(crate) async fn mark_stopped(
    tx: &Tx<'_>,
    ctx: &Ctx,
    id: PoolId,
    agent: AgentId,
) -> Result<Entry, PoolError> {
    let pool = lock(tx, ctx, id).await?;
    let (name, is_online) = store::mark_stopped(tx, id, agent).await?.ok_or(PoolError::NotFound("agent"))?;
    if is_online {
        return Err(PoolError::AgentOnline);
    }
    Ok(entry(ctx, &pool, Action::AgentConfirmStopped, json!({ "agent_id": agent, "agent": name })))
}

/// Authorizes a change, and locks the pool for it.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: PoolId) -> Result<PoolSettings, PoolError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let pool = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    business_units::service::require_in_use::<PoolError>(tx, ctx, pool.business_unit_id).await?;
    Ok(pool)
}

async fn show(query: &impl Query, ctx: &Ctx, id: PoolId) -> Result<Pool, PoolError> {
    let first = PageRequest { cursor: None, limit: 1 };
    store::list(query, ctx.scope.unit(), Some(id), first).await?.pop().ok_or(NOT_FOUND)
}

async fn issue(tx: &Tx<'_>, deps: &Deps, pool: &PoolSettings) -> Result<IssuedPoolToken, PoolError> {
    let id: PoolTokenId = deps.ids.mint();
    let secret = format!("{TOKEN_PREFIX}{}", hex::encode(rand::random::<[u8; 32]>()));
    if !store::insert_token(tx, pool, id, rules::digest(&secret), TOKENS_MAX).await? {
        let reason = format!("already has {TOKENS_MAX} valid tokens; revoke one first");
        return Err(InvalidField::new("pool", reason).into());
    }
    Ok(IssuedPoolToken { id, secret, warning: TOKEN_WARNING.to_owned() })
}

fn duplicate(error: DbError) -> PoolError {
    if error.is_duplicate_of(store::NAME_CONSTRAINT) { PoolError::Exists } else { error.into() }
}

fn audited(pool: &PoolSettings) -> Value {
    json!({ "name": pool.name, "allow_forks": pool.allow_forks, "allow_uploads": pool.allow_uploads,
            "git_credentials": pool.git_credentials })
}

fn entry(ctx: &Ctx, pool: &PoolSettings, action: Action, mut details: Value) -> Entry {
    details["name"] = json!(pool.name);
    Entry::new(Some(pool.business_unit_id), ctx.actor.clone(), action, "pool", pool.id, details)
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    pool: &PoolSettings,
    action: Action,
    details: Value,
) -> Result<(), DbError> {
    audit::service::record(tx, &entry(ctx, pool, action, details)).await
}
