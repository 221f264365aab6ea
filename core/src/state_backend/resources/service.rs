//! Searching the index.

use super::store;
use super::{ListedResource, ResourceError, Search};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};

/// The resources of all workspaces that the caller can read, most recently indexed first, each with its status.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    search: &Search,
    page: PageRequest,
) -> Result<Page<ListedResource>, ResourceError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::search(&conn, ctx.scope.unit(), ctx.workspaces_param(), search, page).await?;
    Ok(Page::from_rows(rows, page.limit, |listed| listed.resource.id.0))
}

/// How many workspaces in the scope of a search have a current state that is not, or not completely, in the index, and
/// how many of those are not indexed yet.
pub async fn count_unsearched(deps: &Deps, ctx: &Ctx, search: &Search) -> Result<(i64, i64), ResourceError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(store::count_unsearched(&conn, ctx.scope.unit(), ctx.workspaces_param(), search).await?)
}
