//! Quotes for runs, imports, and the state of the tables.

use std::collections::BTreeMap;

use serde_json::json;

use super::store::{self, Stored};
use crate::Deps;
use crate::delivery::runs::{RunError, reports};
use crate::formats::costs::aws::{PriceTable, Quotes, Wanted};
use crate::platform::access::{Ctx, Permission};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::config;
use crate::platform::db::{DbError, Query};

/// That one plan can use.
const REGIONS_MAX: usize = 50;

/// Where prices are downloaded from. `None` if downloads are off.
pub(crate) async fn source(query: &impl Query, deps: &Deps) -> Result<Option<String>, DbError> {
    let Some(url) = &deps.overrides.aws_prices_url else { return Ok(None) };
    Ok(config::service::downloads_aws_prices(query).await?.then(|| url.clone()))
}

/// Whether prices are downloaded, or some were imported.
pub(crate) async fn are_available(query: &impl Query, deps: &Deps) -> Result<bool, DbError> {
    Ok(source(query, deps).await?.is_some() || store::has_any(query).await?)
}

/// The prices that a plan needs. Regions that the installation lacks are requested.
#[plumbline_macros::boxed]
pub async fn quote(deps: &Deps, caller: &ExecutorCaller, wanted: &Wanted) -> Result<Quotes, RunError> {
    reports::require_lease(caller)?;
    if wanted.len() > REGIONS_MAX {
        return Err(RunError::Invalid {
            field: "regions".into(),
            reason: format!("must be at most {REGIONS_MAX}"),
        });
    }
    let conn = deps.db.conn().await?;
    let is_downloading = source(&conn, deps).await?.is_some();
    if is_downloading && !wanted.is_empty() {
        store::request(&conn, wanted.keys().map(String::as_str)).await?;
    }
    let mut quotes = Quotes { is_downloading, ..Quotes::default() };
    for Stored { region, offer, table, is_listed, error } in
        store::list(&conn, Some(wanted.keys().cloned().collect())).await?
    {
        match table {
            Some(mut table) => {
                table.prices.retain(|key, _| wanted[&region].contains(key));
                quotes.tables.push(table);
            }
            None if !is_listed => quotes.unlisted.push((region, offer)),
            None if error.is_some() => quotes.failed.push((region, offer)),
            None => {}
        }
    }
    Ok(quotes)
}

/// Replaces a table. Superadmins only.
#[plumbline_macros::boxed]
pub async fn import(deps: &Deps, ctx: &Ctx, table: &PriceTable) -> Result<(), RunError> {
    ctx.require(Permission::AdministerPlatform)?;
    let invalid =
        |why| RunError::Invalid { field: "prices".into(), reason: format!("were refused, because {why}") };
    table.check(None).map_err(invalid)?;
    if (table.published_on - chrono::Utc::now().date_naive()).num_days() > 1 {
        return Err(invalid("its date is in the future".to_owned()));
    }
    deps.db
        .transaction(async |tx| {
            // A newer table may be much smaller, so that an import can replace one that downloads cannot.
            let stored = store::lock(tx, table).await?.filter(|stored| stored.published_on >= table.published_on);
            table.check(stored.as_ref()).map_err(invalid)?;
            store::set_prices(tx, table).await?;
            let PriceTable { region, offer, published_on, prices } = table;
            let details = json!({ "region": region, "offer": offer, "published_on": published_on, "count": prices.len() });
            let entry = Entry::new(None, ctx.actor.clone(), Action::ConfigWrite, "config", "prices.aws", details);
            Ok(audit::service::record(tx, &entry).await?)
        })
        .await
}

/// What a region has and lacks.
#[derive(Default)]
pub(crate) struct RegionStatus {
    pub(crate) tables: Vec<PriceTable>,
    /// The offers whose last download failed, by its error.
    pub(crate) failures: BTreeMap<String, Vec<String>>,
    pub(crate) pending: usize,
}

/// By region.
pub(crate) async fn status(query: &impl Query) -> Result<BTreeMap<String, RegionStatus>, DbError> {
    let mut regions = BTreeMap::<String, RegionStatus>::new();
    for Stored { region, offer, table, error, is_listed } in store::list(query, None).await? {
        let status = regions.entry(region).or_default();
        status.pending += usize::from(is_listed && table.is_none() && error.is_none());
        status.tables.extend(table);
        if let Some(error) = error {
            status.failures.entry(error).or_default().push(offer);
        }
    }
    Ok(regions)
}
