//! Counting, and being scraped.

use subtle::ConstantTimeEq as _;

use super::{Metrics, Mishap, store};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::platform::config::{self, ConfigError, registry};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::ClaimedTask;
use crate::provisioning::instances;

/// Counts what happened to a task, in the transaction that took it out of `running`.
pub async fn count(tx: &Tx<'_>, task: &ClaimedTask, mishap: Mishap) -> Result<(), DbError> {
    store::count(tx, task, mishap).await
}

/// The metrics of all business units. `None` unless `token` is the setting `metrics.token`: a scraper outlives every session,
/// and no API key reaches beyond its unit.
pub async fn scrape(deps: &Deps, token: &str) -> Result<Option<Metrics>, ConfigError> {
    let conn = deps.db.conn().await?;
    let settings = config::service::platform(&conn, &[&registry::METRICS_TOKEN]).await?;
    let digest = |text: &str| Sha256Digest::of(text.as_bytes()).0;
    let wanted = settings.secret(&registry::METRICS_TOKEN, &deps.keys)?;
    if !wanted.is_some_and(|wanted| digest(wanted.expose()).ct_eq(&digest(token)).into()) {
        return Ok(None);
    }
    Ok(Some(Metrics {
        counts: store::counts(&conn).await?,
        depths: store::depths(&conn).await?,
        fleet: instances::fleet::read(&conn).await?,
        sweep_age_seconds: store::sweep_age_seconds(&conn).await?,
    }))
}
