//! From prices to a report, wherever the prices come from.

use super::catalogue::Catalogue;
use super::decimal::Decimal;
use super::model::{CostError, CostReport, Price, ResourceCost};
use super::plan::{Fate, Planned, read_resources};

/// Which of a resource's two shapes is priced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Before,
    After,
}

/// Estimates what a plan does to the monthly bill, with the prices of a catalogue. The plan is that of
/// `terraform show -json`.
pub fn estimate(plan: &[u8], catalogue: &Catalogue) -> Result<CostReport, CostError> {
    let mut resources = read_resources(plan)?;
    for resource in &mut resources {
        // Whoever writes a price for it means it.
        resource.is_without_bills &= catalogue.prices_of(&resource.kind).is_none();
    }
    Ok(assemble(catalogue.currency(), catalogue.source(), &resources, |resource, side| {
        let values = match side {
            Side::Before => &resource.before,
            Side::After => &resource.after,
        };
        catalogue.price(&resource.kind, resource.region.as_deref(), values)
    }))
}

/// Adds up what resources cost.
pub(super) fn assemble(
    currency: &str,
    source: String,
    resources: &[Planned],
    price: impl Fn(&Planned, Side) -> Price,
) -> CostReport {
    let billed = resources.iter().filter(|resource| !resource.is_without_bills);
    let resources: Vec<ResourceCost> = billed.filter_map(|resource| cost(resource, &price)).collect();
    let known = resources.iter().filter_map(|resource| resource.before.zip(resource.after));
    let (before, after) = known.fold((Decimal::ZERO, Decimal::ZERO), |(before, after), resource| {
        (before + resource.0, after + resource.1)
    });
    let unpriced = resources.iter().filter(|resource| resource.reason.is_some()).count();
    let delta = after - before;
    CostReport { currency: currency.to_owned(), source, before, after, delta, unpriced, resources }
}

/// `None` if the resource is free.
fn cost(resource: &Planned, price: &impl Fn(&Planned, Side) -> Price) -> Option<ResourceCost> {
    let (before, after) = match resource.fate {
        Fate::Stays | Fate::IsForgotten => {
            let price = price(resource, Side::Before);
            (price.clone(), price)
        }
        Fate::Appears => (Price::Free, price(resource, Side::After)),
        Fate::Goes => (price(resource, Side::Before), Price::Free),
        Fate::Changes => (price(resource, Side::Before), price(resource, Side::After)),
        Fate::IsForgottenAndMadeAnew => {
            let old = price(resource, Side::Before);
            let both = old.clone().plus(price(resource, Side::After));
            (old, both)
        }
        Fate::Open => match price(resource, Side::Before) {
            Price::Free => (Price::Free, Price::Free),
            Price::Monthly(..) | Price::Missing(_) => {
                let missing = Price::Missing("the planned action is deferred or unknown".into());
                (missing.clone(), missing)
            }
        },
    };
    if before == Price::Free && after == Price::Free {
        return None;
    }
    let mut cost = ResourceCost {
        address: resource.address.clone(),
        before: None,
        after: None,
        delta: None,
        reason: None,
        remarks: Vec::new(),
    };
    cost.before = cost.take(before);
    cost.after = cost.take(after);
    cost.delta = match resource.fate {
        Fate::Stays | Fate::IsForgotten => Some(Decimal::ZERO),
        _ => cost.before.zip(cost.after).map(|(before, after)| after - before),
    };
    if matches!(resource.fate, Fate::IsForgotten | Fate::IsForgottenAndMadeAnew) {
        cost.remarks.push("removed from the state but not destroyed, so it is still billed".into());
    }
    Some(cost)
}

impl ResourceCost {
    /// The amount of a price; the rest of what it says is kept.
    fn take(&mut self, price: Price) -> Option<Decimal> {
        match price {
            Price::Free => Some(Decimal::ZERO),
            Price::Monthly(amount, remarks) => {
                for remark in remarks {
                    if !self.remarks.contains(&remark) {
                        self.remarks.push(remark);
                    }
                }
                Some(amount)
            }
            Price::Missing(reason) => {
                self.reason = Some(reason);
                None
            }
        }
    }
}
