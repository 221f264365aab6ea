//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::create_with_access;
use super::{CiLoginError, NewTrustRule, TrustRuleView};
use crate::Deps;
use crate::platform::access::Ctx;
use crate::platform::db::Tx;
use crate::platform::teams::managers::KeyRights;

/// Creates a rule whose keys cannot manage teams or grants.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewTrustRule,
) -> Result<TrustRuleView, CiLoginError> {
    create_with_access(tx, deps, ctx, new, KeyRights::default()).await
}
