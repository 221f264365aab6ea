//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::issue_requested;
use crate::Deps;
use crate::formats::protocol::{IdentityToken, TokenFor};
use crate::platform::attempts::ExecutorCaller;
use crate::targets::issuer_keys::IssuerError;

/// A token of a run's attempt for an account that trusts the issuer. The account decides the audience, never the caller.
#[plumbline_macros::boxed]
pub async fn issue(
    deps: &Deps,
    caller: &ExecutorCaller,
    wanted: TokenFor,
) -> Result<IdentityToken, IssuerError> {
    issue_requested(deps, caller, &wanted.into()).await
}
