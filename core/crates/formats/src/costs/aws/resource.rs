//! Reads a resource before or after the apply, finds the resources that it refers to, and collects its bill.

use std::cell::RefCell;
use std::collections::BTreeMap;

use chrono::NaiveDate;
use serde_json::Value;

use super::products::Product;
use super::table::GLOBAL;
use crate::costs::estimate::Side;
use crate::costs::model::BILLED_BY_USE;
use crate::costs::plan::{Fate, Planned};
use crate::costs::providers::is_input;

pub(super) const HOURS_PER_MONTH: i64 = 730;
const NUMBER_MAX: i64 = 1_000_000_000;

/// The resources of a plan by type.
pub(super) type ByKind<'a> = BTreeMap<&'a str, Vec<&'a Planned>>;

/// A quantity of one product in a month.
#[derive(Clone, Debug)]
pub struct Part {
    pub(super) product: &'static Product,
    /// An AWS region, or [`GLOBAL`].
    pub region: String,
    /// Of the product in its table.
    pub key: String,
    /// The quantity is this number, divided by `divisor`.
    pub units: i64,
    pub divisor: i64,
}

/// What a resource is charged for.
#[derive(Clone, Debug, Default)]
pub struct Bill {
    pub parts: Vec<Part>,
    /// What was assumed or left out.
    pub remarks: Vec<String>,
    /// Why the parts are incomplete.
    pub fault: Option<String>,
}

impl Bill {
    pub(super) fn charges_like(&self, other: &Self) -> bool {
        fn charges(bill: &Bill) -> impl Iterator<Item = (&String, &String, i64)> {
            bill.parts.iter().map(|part| (&part.region, &part.key, part.units))
        }
        self.fault == other.fault && charges(self).eq(charges(other))
    }
}

/// A resource on one side of the apply. Everything that is read through it adds to the same bill.
#[derive(Clone, Copy)]
pub(super) struct Resource<'a> {
    pub(super) planned: &'a Planned,
    pub(super) side: Side,
    pub(super) all: &'a ByKind<'a>,
    pub(super) today: NaiveDate,
    pub(super) bill: &'a RefCell<Bill>,
}

/// An attribute or a block, which may be absent.
#[derive(Clone, Copy)]
pub(super) struct Field<'a> {
    name: &'static str,
    value: &'a Value,
    unknown: &'a Value,
    expression: &'a Value,
    /// Whether its resource is updated in place, so that the provider fills in no default.
    is_update: bool,
    bill: &'a RefCell<Bill>,
}

impl<'a> Resource<'a> {
    pub(super) fn root(self) -> Field<'a> {
        let Planned { fate, before, after, expressions, .. } = self.planned;
        let values = if self.side == Side::Before || after.attributes.is_null() || *fate == Fate::Stays {
            before
        } else {
            after
        };
        Field {
            name: "",
            value: &values.attributes,
            unknown: &values.unknown,
            expression: expressions,
            is_update: *fate == Fate::Changes && after.attributes["id"].is_string(),
            bill: self.bill,
        }
    }

    pub(super) fn get(self, name: &'static str) -> Field<'a> {
        self.root().get(name)
    }

    pub(super) fn remark(self, remark: impl Into<String>) {
        self.root().remark(remark.into());
    }

    pub(super) fn note_usage(self) {
        self.remark(BILLED_BY_USE);
    }

    /// Adds a monthly quantity of the product with these values in its key.
    pub(super) fn monthly(self, product: &'static Product, values: &[&str], units: i64) {
        self.charge(product, None, values, (units, 1));
    }

    pub(super) fn hourly(self, product: &'static Product, values: &[&str], count: i64) {
        self.monthly(product, values, count.saturating_mul(HOURS_PER_MONTH));
    }

    /// [`Self::monthly`] for a fraction, or for another region than the resource's own.
    pub(super) fn charge(
        self,
        product: &'static Product,
        region: Option<&str>,
        values: &[&str],
        (units, divisor): (i64, i64),
    ) {
        if units <= 0 {
            return;
        }
        let own = crate::costs::regions::own_region(self.root().value).or(self.planned.region.as_deref());
        let mut bill = self.bill.borrow_mut();
        match if product.is_global { Some(GLOBAL) } else { region.or(own) } {
            Some(region) => {
                let key = product.key(values.iter().copied());
                bill.parts.push(Part { product, region: region.into(), key, units, divisor });
            }
            None => bill.fault = Some("the plan does not name its region".into()),
        }
    }

    /// The resources of a type that exist on this side.
    pub(super) fn others(self, kind: &str) -> impl Iterator<Item = Self> + use<'a> {
        let absent = if self.side == Side::Before { Fate::Appears } else { Fate::Goes };
        let all = self.all.get(kind).into_iter().flatten();
        all.filter(move |one| one.fate != absent).map(move |planned| Self { planned, ..self })
    }

    /// The minimum of the Application Auto Scaling target whose resource ID ends with this attribute.
    pub(super) fn scaling_minimum(self, dimension: &str, name: &'static str) -> Option<i64> {
        let own = self.get(name).known_text()?;
        let end = format!("/{own}");
        let target = self.others("aws_appautoscaling_target").find(|target| {
            let id = target.get("resource_id");
            // Resources in different regions or clusters can share a name.
            let scaled = || target.find_by(&self.planned.kind, &[id], Some(own), &[name]);
            target.get("scalable_dimension").known_text() == Some(dimension)
                && id.known_text().is_some_and(|id| id.ends_with(&end))
                && scaled().is_none_or(|scaled| scaled.planned.address == self.planned.address)
        })?;
        self.remark("it can scale, and further capacity is not included");
        target.get("min_capacity").number()
    }

    /// The resource that one of the `links` names by one of its `attributes`.
    pub(super) fn find(self, kind: &str, links: &[Field<'a>], attributes: &[&'static str]) -> Option<Self> {
        let name = links.iter().find_map(|link| link.known_text());
        self.find_by(kind, links, name, attributes)
    }

    /// The same for a `name` that was derived from the links, and is `None` until the apply.
    pub(super) fn find_by(
        self,
        kind: &str,
        links: &[Field<'a>],
        name: Option<&str>,
        attributes: &[&'static str],
    ) -> Option<Self> {
        let is_named = |other: &Self| attributes.iter().any(|one| other.get(one).known_text() == name);
        let candidates = Vec::from_iter(self.others(kind).filter(|other| name.is_none() || is_named(other)));
        let only = |is_wanted: &dyn Fn(&str) -> bool| {
            let mut wanted = candidates.iter().filter(|one| is_wanted(&one.planned.address));
            wanted.next().filter(|_| wanted.next().is_none()).copied()
        };
        if name.is_some() && candidates.len() < 2 {
            return candidates.first().copied();
        }
        let (module, index) = (module_of(self.planned), index_of(&self.planned.address));
        let references =
            links.iter().flat_map(|link| link.expression["references"].as_array().into_iter().flatten());
        let references =
            Vec::from_iter(references.filter_map(Value::as_str).map(|one| format!("{module}{one}")));
        let is_referenced = |address: &str| references.iter().any(|one| one == address);
        let is_in_block = |address: &str| is_referenced(&address[..address.len() - index_of(address).len()]);
        let referenced = only(&is_referenced).or_else(|| only(&is_in_block));
        if referenced.is_some() || name.is_some() || !links.iter().any(|link| link.is_unknown()) {
            return referenced;
        }
        // The plan omits index expressions, locals and dynamic blocks, but an unknown name comes from one of its own resources.
        let beside = format!("{module}{kind}.");
        let uses = |names: &[&str]| names.iter().any(|name| is_referenced(&format!("{module}{name}")));
        let shares_index = |address: &str| match is_in_block(address) {
            true => uses(&["count.index", "each.key"]),
            false => {
                address.starts_with(&beside) && uses(&["each.value.id", "each.value.name", "each.value.arn"])
            }
        };
        let assumed = only(&|address| shares_index(address) && index_of(address) == index)
            .or_else(|| only(&|address| address.starts_with(&beside)))
            .or_else(|| only(&|_| true))?;
        self.remark(format!("it is assumed to use {}", assumed.planned.address));
        Some(assumed)
    }
}

/// The beginning of the address, such as `module.web["a"].`.
fn module_of(resource: &Planned) -> &str {
    let at = resource.address.find(&format!(".{}.", resource.kind));
    &resource.address[..at.filter(|_| resource.address.starts_with("module.")).map_or(0, |at| at + 1)]
}

/// The end of the address, such as `[0]`.
fn index_of(address: &str) -> &str {
    address.rfind('[').filter(|_| address.ends_with(']')).map_or("", |at| &address[at..])
}

impl<'a> Field<'a> {
    pub(super) fn get(self, name: &'static str) -> Self {
        let unknown = if self.is_unknown() { self.unknown } else { &self.unknown[name] };
        Self { name, value: &self.value[name], unknown, expression: &self.expression[name], ..self }
    }

    /// The first block with this name.
    pub(super) fn block(self, name: &'static str) -> Self {
        self.get(name).item(0)
    }

    fn item(self, at: usize) -> Self {
        if self.value.is_string() {
            self.refuse();
        }
        let unknown = if self.is_unknown() { self.unknown } else { &self.unknown[at] };
        Self { value: &self.value[at], unknown, expression: &self.expression[at], ..self }
    }

    pub(super) fn items(self) -> Vec<Self> {
        // A plan does not tell a `dynamic` block over unknown values from blocks that the provider fills in.
        if self.is_unknown() && !self.is_written() {
            self.remark(format!("it is assumed to have no {}", self.name));
        }
        let count = self.read(|value| value.as_array().map(Vec::len));
        (0..count.unwrap_or(0)).map(|at| self.item(at)).collect()
    }

    pub(super) fn is_set(self) -> bool {
        !self.value.is_null() && self.value != ""
    }

    /// A number with at most one decimal place, in tenths.
    pub(super) fn tenths(self) -> Option<i64> {
        let is_valid = |tenths: &i64| (0..=NUMBER_MAX).contains(tenths);
        self.read(|value| value.as_f64().map(|number| (number * 10.0).round() as i64).filter(is_valid))
    }

    /// Whether it is known only after the apply. So is an optional attribute that the provider fills in.
    pub(super) fn is_unknown(self) -> bool {
        *self.unknown == true
    }

    /// Whether the code has this argument.
    pub(super) fn is_written(self) -> bool {
        !self.expression.is_null()
    }

    /// Whether the code sets it, also to an unknown value.
    pub(super) fn is_given(self) -> bool {
        self.is_set() || (self.is_unknown() && self.is_written())
    }

    /// How many resources with this beginning its expression names.
    pub(super) fn count_references(self, beginning: &str) -> usize {
        let references =
            self.expression["references"].as_array().into_iter().flatten().filter_map(Value::as_str);
        references.filter(|one| one.starts_with(beginning) && one.ends_with(".id")).count()
    }

    /// This field if it is set, and otherwise the other one.
    pub(super) fn or(self, other: Option<Self>) -> Self {
        other.filter(|_| !self.is_given()).unwrap_or(self)
    }

    pub(super) fn known_text(self) -> Option<&'a str> {
        self.value.as_str().filter(|text| !text.is_empty())
    }

    pub(super) fn text(self) -> Option<&'a str> {
        self.read(Value::as_str)
    }

    pub(super) fn number(self) -> Option<i64> {
        let number = |value: &Value| value.as_i64().or_else(|| value.as_str()?.parse().ok());
        self.read(|value| number(value).filter(|number| (0..=NUMBER_MAX).contains(number)))
    }

    /// Providers store 0 for many numbers that are not set.
    pub(super) fn positive(self) -> Option<i64> {
        self.number().filter(|number| *number > 0)
    }

    pub(super) fn is_true(self) -> bool {
        self.read(|value| value.as_bool().or_else(|| value.as_str()?.parse().ok())) == Some(true)
    }

    pub(super) fn required_text(self) -> Result<&'a str, String> {
        self.known_text().ok_or_else(|| self.lack())
    }

    pub(super) fn required_number(self) -> Result<i64, String> {
        self.is_set().then(|| self.number()).flatten().ok_or_else(|| self.lack())
    }

    fn lack(self) -> String {
        format!(
            "{} is {}",
            self.name,
            if self.is_unknown() { "known only after the apply" } else { "not set" }
        )
    }

    /// `None` if the caller should use a default.
    fn read<T>(self, convert: impl FnOnce(&'a Value) -> Option<T>) -> Option<T> {
        if !self.is_set() {
            let references = self.expression["references"].as_array().filter(|_| self.is_unknown())?;
            // A variable can be null, and then the provider fills in its default.
            if self.is_update || !references.iter().all(is_input) {
                self.bill.borrow_mut().fault = Some(self.lack());
            } else {
                self.remark(format!(
                    "{} is known only after the apply, so its default is assumed",
                    self.name
                ));
            }
            return None;
        }
        let converted = convert(self.value);
        if converted.is_none() {
            self.refuse();
        }
        converted
    }

    /// The mask of a sensitive value must not pass for an absent one.
    fn refuse(self) {
        self.bill.borrow_mut().fault = Some(format!("{} is sensitive or invalid", self.name));
    }

    fn remark(self, remark: String) {
        let remarks = &mut self.bill.borrow_mut().remarks;
        if !remarks.contains(&remark) {
            remarks.push(remark);
        }
    }
}
