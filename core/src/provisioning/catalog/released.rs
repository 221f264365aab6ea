//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::{CatalogChange, CatalogError, NewCatalog, service};
use crate::Deps;
use crate::platform::access::Ctx;

/// The changes to services that applying a file would make.
pub async fn compare(deps: &Deps, ctx: &Ctx, new: &NewCatalog) -> Result<CatalogChange, CatalogError> {
    Ok(service::diff(deps, ctx, new).await?.change)
}

/// Makes a file the catalog.
pub async fn apply(deps: &Deps, ctx: &Ctx, new: &NewCatalog) -> Result<CatalogChange, CatalogError> {
    Ok(service::publish(deps, ctx, new).await?.change)
}
