//! Use cases of names.

use uuid::Uuid;

use super::store::{self, Visibility};
use super::{ObjectName, ShortIdMatch};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::targets::workspaces::WorkspaceError;

/// Maximum number of runs, and of instances, that a short ID returns.
const MATCHES_MAX: i64 = 20;

/// The names of these objects. Omits those that do not exist, that the caller cannot read, or whose name is ambiguous.
pub async fn list(deps: &Deps, ctx: &Ctx, ids: &[Uuid]) -> Result<Vec<ObjectName>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    Ok(store::names(&deps.db.conn().await?, &visibility(ctx), ids).await?)
}

/// The runs and instances whose ID ends with `short_id`, newest first.
pub async fn resolve(deps: &Deps, ctx: &Ctx, short_id: &str) -> Result<Vec<ShortIdMatch>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let suffix = short_id.to_ascii_lowercase();
    Ok(store::ending_with(&deps.db.conn().await?, &visibility(ctx), &suffix, MATCHES_MAX).await?)
}

fn visibility(ctx: &Ctx) -> Visibility {
    Visibility {
        unit: ctx.scope.unit(),
        workspaces: ctx.workspaces_param(),
        has_api_keys: ctx.require(Permission::ReadAudit).is_ok(),
        has_users: ctx.require_session().is_ok(),
        has_git_credentials: ctx.require(Permission::ReadGitCredentials).is_ok(),
    }
}
