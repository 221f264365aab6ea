//! Lets the polls of a GitHub App share one search for updated pull requests, so that idle repositories need no listing.
//!
//! An ETag works only with the token that received it, and an App's tokens expire after an hour. So conditional requests
//! alone would cost each repository at least one counted request an hour.

use std::time::Duration;

use chrono::{DateTime, TimeDelta, Utc};

use super::store;
use crate::Deps;
use crate::delivery::repositories::access::Client;
use crate::delivery::repositories::store::Stored;
use crate::platform::db::DbError;

/// How far back a search looks.
const WINDOW: Duration = Duration::from_secs(60 * 60);
/// The longest time between polls that a search covers. The rest of the window allows for a late index and for clock skew.
const POLL_GAP_MAX: TimeDelta = TimeDelta::minutes(45);
/// Every repository is listed this often, in case the search has missed an update.
const LISTING_PERIOD_SECONDS: i64 = 4 * 60 * 60;

/// Whether a search shows that no pull request was updated since the last poll. Any doubt means no.
pub(super) async fn is_idle(deps: &Deps, client: &Client, stored: &Stored) -> Result<bool, DbError> {
    let (repository, credential) = (&stored.shown, client.credential);
    let path = repository.key.split_once('/').unwrap_or_default().1.to_lowercase();
    let search = (credential, path.split('/').next().unwrap_or_default());
    // The end of an ID is random, which spreads the listings over the period.
    let phase =
        i64::from(u16::from_be_bytes([repository.id.0.as_bytes()[14], repository.id.0.as_bytes()[15]]));
    let period = |at: DateTime<Utc>| {
        (at.timestamp() + phase * LISTING_PERIOD_SECONDS / (1 << 16)) / LISTING_PERIOD_SECONDS
    };
    // The ETag is stored only once a listing is handled completely.
    let is_current = stored.pull_requests_etag.is_some()
        && repository.last_error.is_none()
        && stored
            .attempted_at
            .is_some_and(|at| stored.now - at < POLL_GAP_MAX && period(at) == period(stored.now));
    if !is_current {
        return Ok(false);
    }
    let is_claimed = store::claim_search(&deps.db.conn().await?, repository.business_unit_id, search).await?;
    if is_claimed {
        // Searches have their own rate limit, which must not pause the credential.
        let active = client.forge.active_repositories(WINDOW).await.unwrap_or_else(|error| {
            tracing::warn!(repository.id = %repository.id, %error, "failed to search for updated pull requests");
            None
        });
        store::set_active(&deps.db.conn().await?, search, active).await?;
    }
    store::is_idle(&deps.db.conn().await?, search, &path).await
}
