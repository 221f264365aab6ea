//! Filtered and sorted lists of workspaces.

use super::{
    InvalidField, Workspace, WorkspaceError, WorkspaceOrder, WorkspaceSearch, check_working_dir, store,
};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};

/// One page of the matching workspaces that the caller can access. In either order, the cursor is a workspace ID.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    mut search: WorkspaceSearch,
    page: PageRequest,
) -> Result<Page<Workspace>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let folder = search.folder.as_deref().map(check_working_dir).transpose();
    // Every directory is below the repository root.
    search.folder =
        folder.map_err(|reason| InvalidField::new("folder", reason))?.filter(|folder| folder != ".");
    let conn = deps.db.conn().await?;
    let after_name = match (search.order, page.cursor) {
        (WorkspaceOrder::Name, Some(id)) => {
            let last = store::find(&conn, ctx.scope, id.into()).await?.filter(|last| ctx.reaches(last.id));
            let reason = "refers to a workspace that no longer exists; start again from the first page";
            last.ok_or_else(|| InvalidField::new("cursor", reason))?.name
        }
        (WorkspaceOrder::Name, None) | (WorkspaceOrder::Newest, _) => String::new(),
    };
    let only = match &search.ids {
        Some(ids) => Some(ids.iter().filter(|id| ctx.reaches(**id)).map(|id| id.0).collect()),
        None => ctx.workspaces_param(),
    };
    let rows = store::list(&conn, ctx.scope, only, &search, page, &after_name).await?;
    Ok(Page::from_rows(rows, page.limit, |workspace| workspace.id.into()))
}
