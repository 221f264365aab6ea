//! Who can manage teams and grants: admin users, and the API keys that an admin user created with `manages_access`.
//!
//! The flag never changes. It gives no access to users, roles, keys or another business unit.

use uuid::Uuid;

use super::store;
use crate::platform::access::{AccessError, Capability, Ctx, Permission, Role};
use crate::platform::db::{DbError, Query};

/// Refuses a caller who cannot manage the teams and grants of the request's scope.
pub async fn require<E>(query: &impl Query, ctx: &Ctx) -> Result<(), E>
where
    E: From<AccessError> + From<DbError>,
{
    // A key loses the admin role when its owner does.
    if let Some(key) = ctx.actor.api_key_id()
        && ctx.role == Role::Admin
        && includes(query, key.0).await?
    {
        return Ok(());
    }
    ctx.require(Permission::AdministerUsers).map_err(E::from)
}

/// Whether an API key or CI trust rule has `manages_access`.
pub async fn includes(query: &impl Query, id: Uuid) -> Result<bool, DbError> {
    Ok(!among(query, vec![id]).await?.is_empty())
}

/// Those of the API keys or CI trust rules that have `manages_access`.
pub async fn among(query: &impl Query, ids: Vec<Uuid>) -> Result<Vec<Uuid>, DbError> {
    store::managers(query, ids).await
}

/// Why a key cannot have `manages_access`: a lesser key could grant more than it has.
pub(crate) fn refusal(capability: Capability, is_workspace_scoped: bool) -> Option<&'static str> {
    (capability != Capability::Admin || is_workspace_scoped)
        .then_some("requires the admin capability on the whole business unit")
}
