//! Admitting requests.

use uuid::Uuid;

use super::store;
use crate::Deps;
use crate::platform::db::DbError;

/// Whether a person or an API key may be served now; a second later one that was refused may again. Whoever cannot be counted is
/// served.
pub async fn admit(deps: &Deps, principal: Uuid) -> bool {
    if deps.limits.requests_per_second == 0 {
        return true;
    }
    let request_seconds = f64::from(deps.limits.requests_per_second).recip();
    let burst_seconds = request_seconds * f64::from(deps.limits.request_burst.max(1));
    let taken =
        async { store::take(&deps.db.conn().await?, principal, request_seconds, burst_seconds).await };
    taken.await.unwrap_or_else(|error| {
        tracing::warn!(%error, "the rate limit check failed; allowing the request");
        true
    })
}

/// Forgets those who have asked nothing for an hour. Returns how many.
pub async fn forget(deps: &Deps) -> Result<u64, DbError> {
    store::forget(&deps.db.conn().await?).await
}
