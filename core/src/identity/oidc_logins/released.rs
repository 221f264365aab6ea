//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::admit_with_challenge;
use super::settings::Provider;
use super::{Cli, Identity, OidcError};
use crate::Deps;
use crate::identity::sessions::throttle::Attempt;

/// Lets somebody in: finds, links or makes them, gives what their groups give, and makes a one-time code.
#[deprecated(note = "use `admit_with_challenge`")]
pub async fn admit(
    deps: &Deps,
    provider: &Provider,
    state: &str,
    cli: Option<&Cli>,
    who: &Identity,
    attempt: Attempt,
) -> Result<String, OidcError> {
    admit_with_challenge(deps, provider, state, cli.map(|cli| cli.challenge), who, attempt).await
}
