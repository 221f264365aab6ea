//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::create_with_access;
use super::{ApiKeyError, MintedKey, NewApiKey};
use crate::Deps;
use crate::platform::access::Ctx;
use crate::platform::teams::managers::KeyRights;

/// Creates a key that acts for the caller, and cannot manage teams or grants.
pub async fn create(deps: &Deps, ctx: &Ctx, new: &NewApiKey) -> Result<MintedKey, ApiKeyError> {
    create_with_access(deps, ctx, new, KeyRights::default()).await
}
