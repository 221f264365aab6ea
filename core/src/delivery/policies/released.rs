//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::list_with_source;
use super::{Policy, PolicyError};
use crate::Deps;
use crate::platform::access::Ctx;
use crate::platform::page::{Page, PageRequest};

/// The policies of the scope, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<Policy>, PolicyError> {
    Ok(list_with_source(deps, ctx, page).await?.map(|found| found.policy))
}
