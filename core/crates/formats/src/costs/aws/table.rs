//! The prices of one offer in one region, and how they are read from AWS's CSV file.

use std::collections::{BTreeMap, BTreeSet};

use chrono::NaiveDate;
use csv_core::ReadRecordResult;
use serde::{Deserialize, Serialize};

use super::products::{ALL, Column, DATABASE, INSTANCE, Product, VOLUME, ZONE};
use crate::costs::Decimal;

/// Where AWS publishes its prices.
pub const PUBLIC_URL: &str = "https://pricing.us-east-1.amazonaws.com";
/// Stands for the region of products that have none.
pub const GLOBAL: &str = "global";
/// Of a price file. EC2's is several hundred megabytes.
const FILE_BYTES_MAX: u64 = 4 << 30;
const RECORD_BYTES_MAX: usize = 64 << 10;
const COLUMNS_MAX: usize = 512;
const KEY_BYTES_MAX: usize = 200;
/// Of one table. EC2 has a few thousand.
const KEYS_MAX: usize = 12_000;
const REQUIRED: [&str; 6] = ["SKU", "TermType", "StartingRange", "Unit", "PricePerUnit", "Currency"];
/// Where they exist, they must have one of these values. The others are Outposts, Local Zones, Capacity Blocks and RDS Custom.
const ORDINARY: [(&str, &[&str]); 3] = [
    ("Location Type", &["", "AWS Region", "Other"]),
    ("MarketOption", &["", "OnDemand"]),
    ("Deployment Model", &[""]),
];

/// The on-demand prices in USD of one AWS service in one region.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AwsPriceTable)]
pub struct PriceTable {
    /// AWS region, or `global`.
    pub region: String,
    /// AWS's offer code, such as `AmazonEC2`.
    pub offer: String,
    /// The date of AWS's price file.
    pub published_on: NaiveDate,
    /// Unit prices by product. Null if several products match.
    #[schema(value_type = Object)]
    pub prices: BTreeMap<String, Option<Decimal>>,
}

/// The offers that have prices in a region, or in [`GLOBAL`].
pub fn offers(region: &str) -> BTreeSet<&'static str> {
    ALL.iter()
        .filter(|product| product.is_global == (region == GLOBAL))
        .map(|product| product.offer)
        .collect()
}

/// Whether the text is [`GLOBAL`], or looks like `eu-west-1`.
pub fn is_region(text: &str) -> bool {
    text == GLOBAL || crate::costs::regions::is_region(text, true)
}

/// The path of an offer's file below [`PUBLIC_URL`].
pub fn file_path(region: &str, offer: &str) -> String {
    let directory = if region == GLOBAL { String::new() } else { format!("{region}/") };
    format!("offers/v1.0/aws/{offer}/current/{directory}index.csv")
}

/// The path of the list of an offer's regions.
pub fn index_path(offer: &str) -> String {
    format!("offers/v1.0/aws/{offer}/current/region_index.json")
}

/// Whether that list has the region.
pub fn lists_region(index: &[u8], region: &str) -> Result<bool, String> {
    #[derive(Deserialize)]
    struct Index {
        regions: BTreeMap<String, serde::de::IgnoredAny>,
    }
    let index: Index =
        serde_json::from_slice(index).map_err(|_| "the list of regions has an unknown format")?;
    Ok(region == GLOBAL || index.regions.contains_key(region))
}

fn products_of(region: &str, offer: &str) -> impl Iterator<Item = &'static Product> {
    ALL.iter()
        .copied()
        .filter(move |product| product.offer == offer && product.is_global == (region == GLOBAL))
}

impl PriceTable {
    /// Refuses a table that cannot be complete. It is to replace `previous`.
    pub fn check(&self, previous: Option<&Self>) -> Result<(), String> {
        let count_of = |table: &Self| table.prices.values().flatten().count();
        let newer = previous.map(|table| table.published_on).filter(|date| *date > self.published_on);
        let (count, previous) = (count_of(self), previous.map_or(0, count_of));
        if !is_region(&self.region) || !offers(&self.region).contains(&*self.offer) {
            Err("it is not for a known region and offer".into())
        } else if self.prices.len() > KEYS_MAX || self.prices.keys().any(|key| key.len() > KEY_BYTES_MAX) {
            Err(format!("it has more than {KEYS_MAX} products, or a name of over {KEY_BYTES_MAX} bytes"))
        } else if self.prices.values().flatten().any(|price| *price <= Decimal::ZERO) {
            Err("it has a price that is not positive".into())
        } else if count == 0 {
            Err("it has none of the expected products".into())
        } else if let Some(date) = newer {
            Err(format!("it is of {}, and the stored prices are of {date}", self.published_on))
        } else if count * 2 < previous {
            Err(format!("it has only {count} prices, and the previous one had {previous}"))
        } else {
            Ok(())
        }
    }
}

/// The kinds of products that have no price at all in a region.
#[derive(Default)]
pub struct Gaps {
    pub names: Vec<&'static str>,
    /// Whether one of them is sold in every region, so that its tables must be incomplete.
    pub is_faulty: bool,
}

impl Gaps {
    pub fn of(region: &str, tables: &[PriceTable]) -> Self {
        let priced = tables.iter().flat_map(|table| &table.prices).filter(|(_, price)| price.is_some());
        // The other instance prices are of little use without these.
        let priced = priced
            .filter(|(key, _)| !key.starts_with("instance|") || key.starts_with("instance|Linux|Shared|"));
        let priced = BTreeSet::from_iter(priced.filter_map(|(key, _)| key.split('|').next()));
        let products = offers(region).into_iter().flat_map(|offer| products_of(region, offer));
        let names =
            Vec::from_iter(products.map(|product| product.name).filter(|name| !priced.contains(name)));
        let is_faulty =
            [&INSTANCE, &VOLUME, &DATABASE, &ZONE].iter().any(|product| names.contains(&product.name));
        Self { names, is_faulty }
    }
}

/// Reads a price file in pieces, and keeps only the rows of known products.
pub struct TableReader {
    csv: csv_core::Reader,
    /// The current record, and how much of both buffers it fills.
    text: Vec<u8>,
    ends: Vec<usize>,
    filled: (usize, usize),
    bytes: u64,
    has_line_end: bool,
    rows: Rows,
}

struct Rows {
    region: String,
    offer: String,
    products: Vec<&'static Product>,
    published_on: Option<NaiveDate>,
    header: Option<Header>,
    /// By key.
    matches: BTreeMap<String, Match>,
}

/// Positions of columns.
struct Header {
    width: usize,
    required: [usize; REQUIRED.len()],
    ordinary: [Option<usize>; ORDINARY.len()],
    selecting: [Option<usize>; Column::ALL.len()],
    region: Option<usize>,
}

struct Match {
    /// `None` once a second product has matched.
    sku: Option<String>,
    /// The start and the price of the first tier that is not free.
    tier: Option<(Decimal, Decimal)>,
}

struct Record<'a>(&'a [u8], &'a [usize]);

impl<'a> Record<'a> {
    /// Empty if it is absent or not UTF-8.
    fn field(&self, at: impl Into<Option<usize>>) -> &'a str {
        let Some(at) = at.into().filter(|at| *at < self.1.len()) else { return "" };
        let start = at.checked_sub(1).map_or(0, |before| self.1[before]);
        str::from_utf8(&self.0[start..self.1[at]]).unwrap_or_default()
    }
}

impl TableReader {
    /// `size_bytes` is the size that the file is said to have.
    pub fn new(region: &str, offer: &str, size_bytes: Option<u64>) -> Result<Self, String> {
        check_size(size_bytes.unwrap_or(0))?;
        Ok(Self {
            csv: csv_core::Reader::new(),
            text: vec![0; RECORD_BYTES_MAX],
            ends: vec![0; COLUMNS_MAX],
            filled: (0, 0),
            bytes: 0,
            has_line_end: false,
            rows: Rows {
                region: region.into(),
                offer: offer.into(),
                products: products_of(region, offer).collect(),
                published_on: None,
                header: None,
                matches: BTreeMap::new(),
            },
        })
    }

    /// Takes the next piece of the file.
    pub fn feed(&mut self, mut piece: &[u8]) -> Result<(), String> {
        self.bytes += piece.len() as u64;
        check_size(self.bytes)?;
        self.has_line_end = piece.last().map_or(self.has_line_end, |last| *last == b'\n');
        // An empty input would end the file.
        while !piece.is_empty() {
            let (text, ends) = self.filled;
            let (result, read, text_added, ends_added) =
                self.csv.read_record(piece, &mut self.text[text..], &mut self.ends[ends..]);
            piece = &piece[read..];
            self.filled = (text + text_added, ends + ends_added);
            match result {
                ReadRecordResult::Record => {
                    let (_, ends) = std::mem::take(&mut self.filled);
                    self.rows.add(&Record(&self.text, &self.ends[..ends]))?;
                }
                ReadRecordResult::InputEmpty | ReadRecordResult::End => {}
                ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull => {
                    return Err("it has a row that is too long".into());
                }
            }
        }
        Ok(())
    }

    /// The SKU that was chosen for a key.
    pub fn sku(&self, key: &str) -> Option<&str> {
        self.rows.matches.get(key).filter(|found| found.tier.is_some())?.sku.as_deref()
    }

    /// Ends the file.
    pub fn finish(self) -> Result<PriceTable, String> {
        let Rows { region, offer, published_on, header, matches, .. } = self.rows;
        let published_on = published_on.filter(|_| header.is_some()).ok_or("it is no AWS price file")?;
        if !self.has_line_end || self.filled != (0, 0) {
            return Err("it is truncated".into());
        }
        let price = |(key, Match { sku, tier })| Some((key, sku.and(Some(tier?.1))));
        let table = PriceTable {
            region,
            offer,
            published_on,
            prices: matches.into_iter().filter_map(price).collect(),
        };
        table.check(None).map(|()| table)
    }
}

impl Rows {
    fn add(&mut self, record: &Record<'_>) -> Result<(), String> {
        let Some(header) = &self.header else { return self.add_preamble(record) };
        if record.1.len() != header.width {
            return Err(format!("a row has {} columns instead of {}", record.1.len(), header.width));
        }
        let [sku, term, start, unit, price, currency] = header.required;
        if record.field(term) != "OnDemand" {
            return Ok(());
        }
        let usage = without_region(record.field(header.selecting[Column::Usage as usize]), &self.region);
        let value = |column: Column| match column {
            Column::Usage => usage,
            _ => record.field(header.selecting[column as usize]),
        };
        let is_match = |product: &&&Product| {
            product.has_usage(usage)
                && product.units.iter().any(|own| own.eq_ignore_ascii_case(record.field(unit)))
                && product.equal.iter().all(|(column, values)| values.contains(&value(*column)))
        };
        let Some(product) = self.products.iter().find(is_match) else { return Ok(()) };
        let is_ordinary =
            ORDINARY.iter().zip(header.ordinary).all(|((_, values), at)| values.contains(&record.field(at)));
        let is_here =
            product.is_global || header.region.is_none() || record.field(header.region) == self.region;
        if !is_ordinary || !is_here || record.field(currency) != "USD" {
            return Ok(());
        }
        let number =
            |at| record.field(at).parse::<Decimal>().map_err(|_| "a price is not a number".to_owned());
        let (start, price) = (number(start).unwrap_or_default(), number(price)?);
        if self.matches.len() > KEYS_MAX {
            return Err(format!("it has more than {KEYS_MAX} products"));
        }
        let sku = record.field(sku);
        let key = product.key(product.by.iter().map(|column| value(*column)));
        let found = self.matches.entry(key).or_insert_with(|| Match { sku: Some(sku.into()), tier: None });
        found.sku.take_if(|first| first != sku);
        if price > Decimal::ZERO && found.tier.is_none_or(|(earliest, _)| start < earliest) {
            found.tier = Some((start, price));
        }
        Ok(())
    }

    fn add_preamble(&mut self, record: &Record<'_>) -> Result<(), String> {
        match (record.field(0), record.field(1)) {
            ("FormatVersion", version) if !version.starts_with("v1.") => {
                Err("it has another format than v1".into())
            }
            ("OfferCode", offer) if offer != self.offer => Err("it is the file of another offer".into()),
            ("Publication Date", time) => {
                self.published_on = time.get(..10).and_then(|date| date.parse().ok());
                Ok(())
            }
            ("SKU", _) => self.read_header(record).map(|header| self.header = Some(header)),
            _ if self.published_on.is_none() && record.1.len() != 2 => Err("it is no AWS price file".into()),
            _ => Ok(()),
        }
    }

    fn read_header(&self, record: &Record<'_>) -> Result<Header, String> {
        let find = |name: &str| (0..record.1.len()).find(|at| record.field(*at).eq_ignore_ascii_case(name));
        let used = self
            .products
            .iter()
            .flat_map(|one| one.by.iter().chain(one.equal.iter().map(|(column, _)| column)));
        let used = used.chain([&Column::Usage]).map(|column| Column::ALL[*column as usize].1);
        if let Some(name) = REQUIRED.into_iter().chain(used).find(|name| find(name).is_none()) {
            return Err(format!("it lacks the column {name}"));
        }
        Ok(Header {
            width: record.1.len(),
            required: REQUIRED.map(|name| find(name).unwrap_or_default()),
            ordinary: ORDINARY.map(|(name, _)| find(name)),
            selecting: Column::ALL.map(|(_, name)| find(name)),
            region: find("Region Code"),
        })
    }
}

fn check_size(bytes: u64) -> Result<(), String> {
    if bytes > FILE_BYTES_MAX {
        Err(format!("it is larger than {} GiB", FILE_BYTES_MAX >> 30))
    } else {
        Ok(())
    }
}

/// Removes a prefix such as `EU-`, `USW2:` or `eu-west-1-`. Most products of us-east-1 have none.
fn without_region<'a>(usage: &'a str, region: &str) -> &'a str {
    if let Some(rest) = usage.strip_prefix(region).and_then(|rest| rest.strip_prefix('-')) {
        return rest;
    }
    let Some((prefix, rest)) = usage.split_once(['-', ':']) else { return usage };
    let letters = prefix.trim_end_matches(|last: char| last.is_ascii_digit());
    let is_code = letters.len() < prefix.len() && (3..=4).contains(&letters.len());
    if (is_code || prefix == "EU") && letters.bytes().all(|byte| byte.is_ascii_uppercase()) {
        rest
    } else {
        usage
    }
}
