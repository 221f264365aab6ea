//! Scopes: they follow the business unit's cloud accounts and the regions in use.

use super::store::scopes::{self as store, WantedScope};
use super::{InventoryScope, rules};
use crate::Deps;
use crate::formats::assets::{ALL_REGIONS, ListingSource};
use crate::formats::ids::BusinessUnitId;
use crate::platform::config::{self, registry};
use crate::platform::db::{DbError, Query, Tx};

/// Adds, updates and removes the unit's scopes. Returns whether any were removed, which needs a new classification. The
/// caller holds [`crate::platform::tasks::background::lock`].
pub async fn sync(tx: &Tx<'_>, deps: &Deps, unit: BusinessUnitId) -> Result<bool, DbError> {
    let accounts = store::accounts(tx, unit).await?;
    let setting = &registry::INVENTORY_INTERVAL_MINUTES;
    let unit_seconds = config::service::shown_of_unit(tx, unit, &[setting]).await?.integer(setting) * 60;
    let mut wanted = Vec::new();
    for account in &accounts {
        let regions = match account.source {
            ListingSource::TaggingApi => {
                rules::tagging_regions(&account.default_region, &account.regions_in_use)
            }
            _ => [ALL_REGIONS].into(),
        };
        wanted.extend(regions.into_iter().map(|region| WantedScope {
            id: deps.ids.mint(),
            source: account.source,
            account_id: &account.id,
            region,
            is_keyless: account.is_keyless,
            interval_seconds: rules::scan_interval_seconds(unit_seconds, account.is_keyless),
        }));
    }
    store::replace(tx, unit, &wanted).await
}

/// Whether a scan of the unit is due or requested.
pub(crate) async fn has_due(query: &impl Query, unit: BusinessUnitId) -> Result<bool, DbError> {
    super::store::scans::has_due(query, unit).await
}

/// The scopes of one unit, or of all active ones, by account and region.
pub async fn list(query: &impl Query, unit: Option<BusinessUnitId>) -> Result<Vec<InventoryScope>, DbError> {
    store::list(query, unit).await
}

/// The age of the oldest published listing of any active unit, or 0 if there is none.
pub async fn oldest_age_seconds(query: &impl Query) -> Result<i64, DbError> {
    store::oldest_age_seconds(query).await
}
