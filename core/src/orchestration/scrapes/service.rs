//! Authenticates a scraper and reads the metrics.

use subtle::ConstantTimeEq as _;

use super::{Metrics, Scans};
use crate::Deps;
use crate::delivery::drift;
use crate::formats::digest::Sha256Digest;
use crate::platform::config::{self, ConfigError, registry};
use crate::platform::db::{DbError, Query};
use crate::platform::metrics;
use crate::provisioning::instances;
use crate::state_backend::inventory;

/// The metrics of all business units. `None` unless `token` is the setting `metrics.token`: a scraper outlives every session,
/// and no API key reaches beyond its unit.
#[plumbline_macros::boxed]
pub async fn scrape(deps: &Deps, token: &str) -> Result<Option<Metrics>, ConfigError> {
    let conn = deps.db.conn().await?;
    let settings = config::service::platform(&conn, &[&registry::METRICS_TOKEN]).await?;
    let digest = |text: &str| Sha256Digest::of(text.as_bytes()).0;
    let wanted = settings.secret(&registry::METRICS_TOKEN, &deps.keys)?;
    if !wanted.is_some_and(|wanted| digest(wanted.expose()).ct_eq(&digest(token)).into()) {
        return Ok(None);
    }
    Ok(Some(Metrics {
        counts: metrics::service::counts(&conn).await?,
        depths: metrics::service::depths(&conn).await?,
        fleet: instances::fleet::read(&conn).await?,
        sweep_age_seconds: metrics::service::sweep_age_seconds(&conn).await?,
        scans: scans(&conn).await?,
    }))
}

async fn scans(query: &impl Query) -> Result<Scans, DbError> {
    let counts = drift::service::count_by_status(query).await?;
    let scopes = inventory::scopes::list(query, None).await?;
    Ok(Scans {
        workspaces: [("clean", counts.clean), ("drifted", counts.drifted), ("unknown", counts.unknown)],
        stale_reports: counts.stale,
        scopes: scopes.len(),
        stale_scopes: scopes.iter().filter(|scope| scope.stale_reason.is_some()).count(),
        oldest_listing_age_seconds: inventory::scopes::oldest_age_seconds(query).await?,
        assets: inventory::service::count_by_class(query).await?,
    })
}
