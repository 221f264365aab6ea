//! Loads what the decision needs. Every use case that acts on one workspace authorizes through these functions.

use std::collections::HashMap;

use super::rules::can_gain;
use super::store;
pub use super::{Held, Operation};
use crate::formats::ids::{BusinessUnitId, UserId, WorkspaceId};
use crate::platform::access::{AccessError, Authority, Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::selectors::{self, Subject};

/// Refuses unless the caller's role or one of their grants allows the operation on the workspace. It runs no SQL if the
/// role decides. No grant applies to a workspace that is missing, in another business unit, or beyond an API key's
/// workspaces; a sufficient role passes, and the use case then reports it as not found.
pub async fn require<E: From<DbError> + From<AccessError>>(
    query: &impl Query,
    ctx: &Ctx,
    workspace: WorkspaceId,
    operation: Operation,
) -> Result<(), E> {
    if can_gain(ctx.authority(), operation) {
        let held = Held::load(query, ctx).await?;
        return held.require(query, ctx, workspace, operation).await;
    }
    Ok(ctx.require(operation.permission())?)
}

/// Whether [`require`] passes, for a use case that shows or does less instead of refusing.
pub async fn allows(
    query: &impl Query,
    ctx: &Ctx,
    workspace: WorkspaceId,
    operation: Operation,
) -> Result<bool, DbError> {
    match require(query, ctx, workspace, operation).await {
        Err(super::GrantError::Db(error)) => Err(error),
        decided => Ok(decided.is_ok()),
    }
}

/// Whether a user who is not the caller may perform the operation now. False if the workspace does not exist.
pub(crate) async fn user_may(
    query: &impl Query,
    user: UserId,
    workspace: WorkspaceId,
    operation: Operation,
) -> Result<bool, DbError> {
    let Some(found) = selectors::store::locate(query, workspace).await? else { return Ok(false) };
    Ok(Held::of_user(query, found.business_unit_id, user).await?.allows(&found.subject, operation))
}

/// Whether the role of a user who is not the caller gives the permission in a business unit now.
pub(crate) async fn user_has(
    query: &impl Query,
    user: UserId,
    unit: BusinessUnitId,
    permission: Permission,
) -> Result<bool, DbError> {
    let authority = store::find_authority(query, unit, user).await?;
    Ok(authority.is_some_and(|authority| authority.require(permission).is_ok()))
}

/// The caller's operations on each of the workspaces, which they have been allowed to read.
pub async fn operations(
    query: &impl Query,
    ctx: &Ctx,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Vec<Operation>>, DbError> {
    if ids.is_empty() {
        return Ok(HashMap::new());
    }
    let held = Held::load(query, ctx).await?;
    if held.granted().is_empty() {
        let by_role = held.operations(&Subject::default());
        return Ok(ids.iter().map(|id| (*id, by_role.clone())).collect());
    }
    let subjects = selectors::store::subjects(query, ids).await?;
    Ok(subjects.into_iter().map(|(id, subject)| (id, held.operations(&subject))).collect())
}

impl Held {
    /// The caller's role and grants, in at most one statement. An API key has its owner's grants, and a key of a CI
    /// trust rule has none.
    pub async fn load(query: &impl Query, ctx: &Ctx) -> Result<Self, DbError> {
        let authority = ctx.authority();
        let grants = match (ctx.scope.unit(), ctx.actor.user_id()) {
            (Some(unit), Some(user)) if needs_grants(authority) => store::held(query, unit, user).await?,
            _ => Vec::new(),
        };
        Ok(Self { authority: Some(authority), grants })
    }

    /// A user's current role and grants. A deactivated user and a non-member have nothing.
    pub async fn of_user(query: &impl Query, unit: BusinessUnitId, user: UserId) -> Result<Self, DbError> {
        let authority = store::find_authority(query, unit, user).await?;
        let grants = if authority.is_some_and(needs_grants) {
            store::held(query, unit, user).await?
        } else {
            Vec::new()
        };
        Ok(Self { authority, grants })
    }

    /// Like [`require`], with what [`Self::load`] has returned for the same caller.
    pub async fn require<E: From<DbError> + From<AccessError>>(
        &self,
        query: &impl Query,
        ctx: &Ctx,
        workspace: WorkspaceId,
        operation: Operation,
    ) -> Result<(), E> {
        if ctx.reaches(workspace)
            && self.granted().contains(&operation)
            && let Some(found) = selectors::store::locate(query, workspace).await?
            && ctx.scope.unit() == Some(found.business_unit_id)
        {
            return Ok(self.decide(&found.subject, operation)?);
        }
        Ok(ctx.require(operation.permission())?)
    }
}

fn needs_grants(authority: Authority) -> bool {
    Operation::ALL.into_iter().any(|operation| can_gain(authority, operation))
}
