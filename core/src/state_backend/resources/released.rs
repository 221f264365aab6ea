//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::list;
use super::{ResourceError, ResourceView, Search};
use crate::Deps;
use crate::platform::access::Ctx;
use crate::platform::page::{Page, PageRequest};

/// Resources of all workspaces that the caller sees, those that came into the index last first.
pub async fn search(
    deps: &Deps,
    ctx: &Ctx,
    search: &Search,
    page: PageRequest,
) -> Result<Page<ResourceView>, ResourceError> {
    let Page { items, next_cursor } = list(deps, ctx, search, page).await?;
    Ok(Page { items: items.into_iter().map(|listed| listed.resource).collect(), next_cursor })
}
