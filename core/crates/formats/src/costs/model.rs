//! What things cost, as plain data.

use serde::{Deserialize, Serialize};

use super::decimal::Decimal;
use crate::plans::PlanUnreadable;

/// Estimated change in monthly cost. The totals exclude resources that lack a price before or after the apply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CostReport {
    /// Currency of all amounts, such as `USD`.
    pub currency: String,
    /// Description of the price source.
    pub source: String,
    /// Monthly cost before the apply.
    pub before: Decimal,
    /// Monthly cost after the apply.
    pub after: Decimal,
    /// `after` minus `before`.
    pub delta: Decimal,
    /// Number of resources without a price.
    pub unpriced: usize,
    /// Managed resources that are not free, in plan order.
    pub resources: Vec<ResourceCost>,
}

/// Monthly cost of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ResourceCost {
    /// Terraform address.
    pub address: String,
    /// Monthly cost before the apply; absent if the price is unknown.
    pub before: Option<Decimal>,
    /// Monthly cost after the apply; absent if the price is unknown.
    pub after: Option<Decimal>,
    /// `after` minus `before`. Zero for an unchanged resource, even if its price is unknown.
    pub delta: Option<Decimal>,
    /// Reason that the price is unknown.
    pub reason: Option<String>,
    /// Assumptions and exclusions of the estimate.
    pub remarks: Vec<String>,
}

/// Why there is no report. It is shown, and never fails a run by itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CostError {
    /// The plan cannot be read.
    #[error(transparent)]
    Plan(#[from] PlanUnreadable),
    /// Infracost failed, or answered what cannot be read.
    #[error("the Infracost estimate failed: {0}")]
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
pub(super) const BILLED_BY_USE: &str = "usage-based charges are not included in the estimate";
