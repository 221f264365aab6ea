//! What things cost, as plain data.

use serde::{Deserialize, Serialize};

use super::decimal::Decimal;
use crate::formats::plans::PlanUnreadable;

/// What a plan does to the monthly bill.
///
/// `delta` is `after - before`. A resource whose price before or after is missing is in none of the three.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CostReport {
    /// The currency of every amount here, such as `USD`.
    pub currency: String,
    /// Where the prices come from, in words.
    pub source: String,
    /// What the resources cost in a month before the plan is applied.
    pub before: Decimal,
    /// What they cost afterwards.
    pub after: Decimal,
    /// The difference.
    pub delta: Decimal,
    /// How many resources have no price.
    pub unpriced: usize,
    /// Every managed resource that is not free, in the plan's order.
    pub resources: Vec<ResourceCost>,
}

/// What one resource costs in a month.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ResourceCost {
    /// Terraform address.
    pub address: String,
    /// Its cost before the plan is applied; absent if it has no price.
    pub before: Option<Decimal>,
    /// Its cost afterwards; absent if it has no price.
    pub after: Option<Decimal>,
    /// The difference. It is known without a price, too, for what stays as it is.
    pub delta: Option<Decimal>,
    /// Why a price is missing.
    pub reason: Option<String>,
    /// What was assumed, and what the amounts leave out.
    pub remarks: Vec<String>,
}

/// Why there is no report. It is shown, and never fails a run by itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CostError {
    /// The plan cannot be read.
    #[error(transparent)]
    Plan(#[from] PlanUnreadable),
    /// Infracost failed, or answered what cannot be read.
    #[error("infracost gave no estimate: {0}")]
    Infracost(String),
}

/// The monthly price of a resource in one of its shapes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Price {
    /// Nobody is billed for it.
    Free,
    /// What it costs, and what is to be said about that.
    Monthly(Decimal, Vec<String>),
    /// It costs something, and nobody can say how much.
    Missing(String),
}

impl Price {
    /// The price of both. Without one of the two there is none.
    pub(super) fn plus(self, other: Self) -> Self {
        match (self, other) {
            (Self::Free, price) | (price, Self::Free) => price,
            (Self::Monthly(one, mut remarks), Self::Monthly(two, more)) => {
                remarks.extend(more);
                Self::Monthly(one + two, remarks)
            }
            (Self::Missing(reason), _) | (_, Self::Missing(reason)) => Self::Missing(reason),
        }
    }
}

/// What is said about a price that depends on use.
pub(super) const BILLED_BY_USE: &str = "billed by use, which a plan does not tell: counted as nothing";
