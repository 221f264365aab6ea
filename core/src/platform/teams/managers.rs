//! Who can manage teams and grants: admin users, and the API keys that an admin user created with `manages_access`.
//!
//! The flag never changes. It gives no access to users, roles, keys or another business unit.

use std::collections::HashMap;

use uuid::Uuid;

use super::store;
use crate::Deps;
use crate::platform::access::{AccessError, Capability, Ctx, Permission, Role};
use crate::platform::db::{DbError, Query};

/// What an admin has allowed an API key or CI trust rule beyond its capability.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeyRights {
    pub manages_access: bool,
    /// Whether the diff of a setup file can read teams, grants and the other sections that need an admin.
    pub reads_setup: bool,
    /// Whether the key can list, export and verify the audit log.
    pub reads_audit: bool,
}

impl KeyRights {
    /// The right that such a key cannot have, and why: a lesser key could grant more than it has.
    pub(crate) fn refusal(
        self,
        capability: Capability,
        is_workspace_scoped: bool,
    ) -> Option<(&'static str, &'static str)> {
        if self.manages_access && (capability != Capability::Admin || is_workspace_scoped) {
            return Some(("manages_access", "requires the admin capability on the whole business unit"));
        }
        [("reads_setup", self.reads_setup), ("reads_audit", self.reads_audit)]
            .into_iter()
            .find(|(_, is_set)| *is_set && is_workspace_scoped)
            .map(|(field, _)| (field, "requires a key for the whole business unit"))
    }
}

/// Refuses a caller who cannot manage the teams and grants of the request's scope.
pub async fn require<E>(query: &impl Query, ctx: &Ctx) -> Result<(), E>
where
    E: From<AccessError> + From<DbError>,
{
    // A key loses the admin role when its owner does.
    if let Some(key) = ctx.actor.api_key_id()
        && ctx.role == Role::Admin
        && rights(query, key.0).await?.manages_access
    {
        return Ok(());
    }
    ctx.require(Permission::AdministerUsers).map_err(E::from)
}

/// The rights of the caller's API key. A session has none, and a key loses them when its owner is no longer an admin.
#[plumbline_macros::boxed]
pub async fn rights_of_caller(deps: &Deps, ctx: &Ctx) -> Result<KeyRights, DbError> {
    let Some(key) = ctx.actor.api_key_id() else { return Ok(KeyRights::default()) };
    Ok(store::active_key_rights(&deps.db.conn().await?, key).await?.unwrap_or_default())
}

/// The rights of an API key or CI trust rule.
pub async fn rights(query: &impl Query, id: Uuid) -> Result<KeyRights, DbError> {
    Ok(rights_of_all(query, vec![id]).await?.remove(&id).unwrap_or_default())
}

/// The rights of those of the API keys or CI trust rules that exist.
pub async fn rights_of_all(query: &impl Query, ids: Vec<Uuid>) -> Result<HashMap<Uuid, KeyRights>, DbError> {
    Ok(store::key_rights(query, ids).await?.into_iter().collect())
}
