//! SQL of the price tables.

use chrono::NaiveDate;
use serde_json::json;
use tokio_postgres::types::Json;
use uuid::Uuid;

use crate::formats::costs::aws::{self, PriceTable};
use crate::platform::db::{DbError, Query, Row};

/// A run can name any region, so the requests that have never had prices are limited.
const REQUESTS_MAX: i64 = 300;

/// One offer in one region.
pub(super) struct Stored {
    pub(super) region: String,
    pub(super) offer: String,
    pub(super) table: Option<PriceTable>,
    pub(super) error: Option<String>,
    pub(super) is_listed: bool,
}

fn stored(row: &Row) -> Result<Stored, DbError> {
    let (region, offer): (String, String) = (row.get("region"), row.get("offer"));
    let prices: Option<Json<_>> = row.try_get("prices")?;
    let table =
        prices.zip(row.get::<_, Option<NaiveDate>>("published_on")).map(|(Json(prices), published_on)| {
            PriceTable { region: region.clone(), offer: offer.clone(), published_on, prices }
        });
    Ok(Stored { region, offer, table, error: row.get("error"), is_listed: row.get("is_listed") })
}

macro_rules! select {
    ($condition:literal) => {
        concat!(
            "SELECT region, offer, published_on, prices, error, is_listed FROM aws_prices WHERE ",
            $condition
        )
    };
}

const LIST: &str = select!("$1::text[] IS NULL OR region = ANY ($1) ORDER BY region, offer");

/// Those of some regions, or all.
pub(super) async fn list(query: &impl Query, regions: Option<Vec<String>>) -> Result<Vec<Stored>, DbError> {
    query.query(LIST, &[&regions]).await?.iter().map(stored).collect()
}

const FIND: &str = select!("id = $1");

pub(super) async fn find(query: &impl Query, id: Uuid) -> Result<Option<Stored>, DbError> {
    query.query_opt(FIND, &[&id]).await?.as_ref().map(stored).transpose()
}

const HAS_ANY: &str = "SELECT 1 FROM aws_prices WHERE published_on IS NOT NULL LIMIT 1";

pub(super) async fn has_any(query: &impl Query) -> Result<bool, DbError> {
    Ok(query.query_opt(HAS_ANY, &[]).await?.is_some())
}

const REQUEST: &str = "
    INSERT INTO aws_prices (region, offer)
    SELECT region, offer FROM unnest($1::text[], $2::text[]) AS wanted (region, offer)
    WHERE NOT EXISTS (SELECT FROM aws_prices p WHERE p.region = wanted.region AND p.offer = wanted.offer)
    LIMIT greatest(0, $3 - (SELECT count(*) FROM aws_prices WHERE published_on IS NULL))
    ON CONFLICT DO NOTHING";

/// Asks for all offers of these regions, and for the global ones.
pub(super) async fn request(query: &impl Query, regions: impl Iterator<Item = &str>) -> Result<(), DbError> {
    let regions = regions.chain([aws::GLOBAL]).filter(|region| aws::is_region(region));
    let pairs = regions.flat_map(|region| {
        aws::offers(region).into_iter().map(|offer| (region.to_owned(), offer.to_owned()))
    });
    let (regions, offers): (Vec<_>, Vec<_>) = pairs.unzip();
    query.execute(REQUEST, &[&regions, &offers, &REQUESTS_MAX]).await.map(drop)
}

const ACCOUNT_REGIONS: &str = "
    SELECT DISTINCT default_region FROM aws_accounts a WHERE NOT EXISTS (SELECT FROM aws_prices WHERE region = a.default_region)";

/// The default regions of AWS accounts for which nothing was requested.
pub(super) async fn list_new_regions(query: &impl Query) -> Result<Vec<String>, DbError> {
    Ok(query.query(ACCOUNT_REGIONS, &[]).await?.iter().map(|row| row.get(0)).collect())
}

// An offer that was not listed is asked for again by the next run that needs it.
const FORGET_UNLISTED: &str =
    "DELETE FROM aws_prices WHERE NOT is_listed AND published_on IS NULL AND due_at <= plumbline_now()";
const CLAIM_DUE: &str = "
    UPDATE aws_prices SET due_at = plumbline_now() + interval '1 hour'
    WHERE id IN (SELECT id FROM aws_prices WHERE due_at <= plumbline_now() ORDER BY due_at LIMIT $1 FOR UPDATE SKIP LOCKED)
    RETURNING id";

/// Each is due again in an hour, unless its download succeeds.
pub(super) async fn claim_due(query: &impl Query, limit: i64) -> Result<Vec<Uuid>, DbError> {
    query.execute(FORGET_UNLISTED, &[]).await?;
    Ok(query.query(CLAIM_DUE, &[&limit]).await?.iter().map(|row| row.get(0)).collect())
}

const SET_PRICES: &str = "
    UPDATE aws_prices SET published_on = $3::text::date, prices = $4, error = NULL, is_listed = true,
        due_at = plumbline_now() + interval '7 days'
    WHERE region = $1 AND offer = $2";
const INSERT: &str = "INSERT INTO aws_prices (region, offer) VALUES ($1, $2) ON CONFLICT DO NOTHING";

const LOCK: &str = select!("region = $1 AND offer = $2 FOR UPDATE");

/// Locks the row of this table, and returns the prices that it has.
pub(super) async fn lock(query: &impl Query, table: &PriceTable) -> Result<Option<PriceTable>, DbError> {
    query.execute(INSERT, &[&table.region, &table.offer]).await?;
    let row = query.query_opt(LOCK, &[&table.region, &table.offer]).await?;
    Ok(row.as_ref().map(stored).transpose()?.and_then(|stored| stored.table))
}

pub(super) async fn set_prices(query: &impl Query, table: &PriceTable) -> Result<(), DbError> {
    let (date, prices) = (table.published_on.to_string(), json!(table.prices));
    query.execute(SET_PRICES, &[&table.region, &table.offer, &date, &prices]).await.map(drop)
}

const SET_UNLISTED: &str = "UPDATE aws_prices SET is_listed = false, error = NULL, due_at = plumbline_now() + interval '7 days' WHERE id = $1";

pub(super) async fn set_unlisted(query: &impl Query, id: Uuid) -> Result<(), DbError> {
    query.execute(SET_UNLISTED, &[&id]).await.map(drop)
}

const SET_ERROR: &str = "UPDATE aws_prices SET error = $2 WHERE id = $1";

pub(super) async fn set_error(query: &impl Query, id: Uuid, error: &str) -> Result<(), DbError> {
    query.execute(SET_ERROR, &[&id, &error]).await.map(drop)
}
