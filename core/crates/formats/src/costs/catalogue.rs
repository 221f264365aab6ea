//! A price catalogue: a JSON file that a team fills with what its resources cost. `docs/reference/gates.md` describes the
//! format. Whatever is wrong in it is refused with its place; nothing is guessed.

use std::collections::BTreeMap;
use std::fmt;

use chrono::NaiveDate;
use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::decimal::Decimal;
use crate::text_files;

/// The only format there is.
const FORMAT: u32 = 1;
/// Largest catalogue that is read, in bytes.
const BYTES_MAX: usize = 4 << 20;
/// The attribute that a price may depend on although resources seldom have it.
pub(super) const REGION: &str = "region";
/// Stands for every value that a price list does not name.
pub(super) const ANY: &str = "*";

/// What is wrong with a catalogue.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CatalogueError {
    /// No JSON, or not of the shape that a catalogue has. The text names line and column.
    #[error("cannot parse the price catalogue: {0}")]
    Shape(String),
    /// It says what cannot be right.
    #[error("the price catalogue is invalid at {path}: {what}")]
    Content {
        /// Where, such as `resources.aws_instance.parts[0].price`.
        path: String,
        /// What is wrong there.
        what: String,
    },
}

/// Prices of resource types.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Catalogue {
    format: u32,
    currency: String,
    taken_at: NaiveDate,
    /// Where they were looked up, in words.
    note: Option<String>,
    /// The region whose prices these are, where a price does not depend on it.
    pub(super) region: Option<String>,
    #[serde(default)]
    free: Vec<String>,
    #[serde(default)]
    billed_by_use: Vec<String>,
    #[serde(deserialize_with = "unique")]
    resources: BTreeMap<String, ResourcePrices>,
}

/// What a resource of one type costs: the sum of its parts.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ResourcePrices {
    /// Taken for attributes that are not set, or known only after the apply.
    #[serde(default, deserialize_with = "unique")]
    pub(super) defaults: BTreeMap<String, String>,
    pub(super) parts: Vec<Part>,
}

/// One line of the bill.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Part {
    pub(super) name: String,
    pub(super) per: Period,
    /// The attributes that the price depends on: the levels of `price`.
    #[serde(default)]
    pub(super) by: Vec<String>,
    pub(super) price: PriceList,
    /// The attributes that the price is multiplied by.
    #[serde(default)]
    pub(super) times: Vec<String>,
}

/// What a price is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Period {
    Hour,
    Month,
}

/// A price, or prices by the value of an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PriceList {
    One(Decimal),
    By(BTreeMap<String, PriceList>),
}

impl Catalogue {
    /// The few prices that come with Plumbline, to start from. They say that they are examples.
    pub fn example() -> Self {
        Self::parse(include_bytes!("../../../../../docs/examples/prices.json")).expect("a test reads it")
    }

    /// Reads a catalogue.
    pub fn parse(json: &[u8]) -> Result<Self, CatalogueError> {
        if json.len() > BYTES_MAX {
            return Err(CatalogueError::Shape(format!("the file exceeds {} MiB", BYTES_MAX >> 20)));
        }
        let text = text_files::decode(json).map_err(|error| CatalogueError::Shape(error.to_string()))?;
        let catalogue: Self =
            serde_json::from_str(&text).map_err(|error| CatalogueError::Shape(error.to_string()))?;
        catalogue.check()?;
        Ok(catalogue)
    }

    /// The currency of its prices.
    pub fn currency(&self) -> &str {
        &self.currency
    }

    /// What people are told about its prices.
    pub(super) fn source(&self) -> String {
        let note = self.note.as_deref().map(|note| format!(": {note}")).unwrap_or_default();
        format!("price catalogue of {}{note}", self.taken_at)
    }

    /// The prices of a type.
    pub(super) fn prices_of(&self, kind: &str) -> Option<&ResourcePrices> {
        self.resources.get(kind)
    }

    /// Whether nobody is billed for a type.
    pub(super) fn is_free(&self, kind: &str) -> bool {
        self.free.iter().any(|pattern| matches(pattern, kind))
    }

    /// Whether the bill for a type depends on use alone.
    pub(super) fn is_billed_by_use(&self, kind: &str) -> bool {
        self.billed_by_use.iter().any(|pattern| matches(pattern, kind))
    }

    fn check(&self) -> Result<(), CatalogueError> {
        if self.format != FORMAT {
            return wrong("format", format!("unsupported format {}; expected {FORMAT}", self.format));
        }
        if self.currency.len() != 3 || !self.currency.bytes().all(|byte| byte.is_ascii_uppercase()) {
            return wrong("currency", "expected three capital letters, such as USD".into());
        }
        for (list, patterns) in [("free", &self.free), ("billed_by_use", &self.billed_by_use)] {
            for (index, pattern) in patterns.iter().enumerate() {
                let path = format!("{list}[{index}]");
                let name = pattern.strip_suffix('*').unwrap_or(pattern);
                if name.is_empty() || name.contains('*') {
                    return wrong(path, "expected a resource type, or a prefix followed by *".into());
                }
                if let Some(kind) = self.resources.keys().find(|kind| matches(pattern, kind)) {
                    return wrong(path, format!("{kind} is also listed with prices"));
                }
            }
        }
        self.resources.iter().try_for_each(|(kind, prices)| prices.check(&format!("resources.{kind}")))
    }
}

impl ResourcePrices {
    fn check(&self, path: &str) -> Result<(), CatalogueError> {
        if self.parts.is_empty() {
            return wrong(format!("{path}.parts"), "must contain at least one part".into());
        }
        for (index, part) in self.parts.iter().enumerate() {
            let path = format!("{path}.parts[{index}]");
            if part.name.trim().is_empty() {
                return wrong(format!("{path}.name"), "must not be empty".into());
            }
            part.price.check(&part.by, &format!("{path}.price"))?;
        }
        let is_used =
            |attribute| self.parts.iter().any(|part| part.attributes().any(|used| used == attribute));
        match self.defaults.keys().find(|attribute| !is_used(*attribute)) {
            Some(attribute) => {
                wrong(format!("{path}.defaults.{attribute}"), "no price depends on this attribute".into())
            }
            None => Ok(()),
        }
    }
}

impl Part {
    fn attributes(&self) -> impl Iterator<Item = &String> {
        self.by.iter().chain(&self.times)
    }
}

impl PriceList {
    /// Whether it has one level for each attribute, and no price below zero.
    fn check(&self, by: &[String], path: &str) -> Result<(), CatalogueError> {
        match (self, by) {
            (Self::One(price), []) if *price < Decimal::ZERO => wrong(path, "must not be negative".into()),
            (Self::One(_), []) => Ok(()),
            (Self::One(_), [attribute, ..]) => {
                wrong(path, format!("expected an object keyed by {attribute}"))
            }
            (Self::By(_), []) => wrong(path, "expected a price: nested deeper than `by`".into()),
            (Self::By(prices), [attribute, ..]) if prices.is_empty() => {
                wrong(path, format!("expected a price for at least one {attribute}"))
            }
            (Self::By(prices), [_, rest @ ..]) => {
                prices.iter().try_for_each(|(value, price)| price.check(rest, &format!("{path}.{value}")))
            }
        }
    }
}

fn wrong<T>(path: impl Into<String>, what: String) -> Result<T, CatalogueError> {
    Err(CatalogueError::Content { path: path.into(), what })
}

pub(super) fn matches(pattern: &str, kind: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(beginning) => kind.starts_with(beginning),
        None => pattern == kind,
    }
}

/// An object whose keys all differ. The parser would keep the last of two prices for one thing.
fn unique<'de, D, V>(deserializer: D) -> Result<BTreeMap<String, V>, D::Error>
where
    D: Deserializer<'de>,
    V: Deserialize<'de>,
{
    struct Object<V>(std::marker::PhantomData<V>);

    impl<'de, V: Deserialize<'de>> Visitor<'de> for Object<V> {
        type Value = BTreeMap<String, V>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<Self::Value, A::Error> {
            collect(object)
        }
    }

    deserializer.deserialize_map(Object(std::marker::PhantomData))
}

fn collect<'de, A: MapAccess<'de>, V: Deserialize<'de>>(
    mut object: A,
) -> Result<BTreeMap<String, V>, A::Error> {
    let mut entries = BTreeMap::new();
    while let Some((key, value)) = object.next_entry::<String, V>()? {
        if let Some(twice) = entries.insert(key.clone(), value).map(|_| key) {
            return Err(A::Error::custom(format_args!("duplicate key `{twice}`")));
        }
    }
    Ok(entries)
}

impl<'de> Deserialize<'de> for PriceList {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Prices;

        impl<'de> Visitor<'de> for Prices {
            type Value = PriceList;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a price string, such as \"0.0104\", or an object of prices")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<PriceList, E> {
                text.parse().map(PriceList::One).map_err(E::custom)
            }

            fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<PriceList, A::Error> {
                collect(object).map(PriceList::By)
            }
        }

        deserializer.deserialize_any(Prices)
    }
}
