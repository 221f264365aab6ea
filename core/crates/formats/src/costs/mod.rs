//! What a plan does to the monthly bill, and whether that is within a budget.
//!
//! Prices come from Infracost, a team's own catalog, or AWS's price lists. Invariants: an estimate never fails a run; only
//! the budget gate can end one. A resource without a price is named with the reason, and is in no sum. Amounts are exact
//! decimals, never floats.

pub mod aws;
mod catalogue;
mod coverage;
mod decimal;
mod estimate;
mod free;
pub mod infracost;
mod model;
mod plan;
mod prices;
mod providers;
mod regions;
mod rules;
#[cfg(test)]
mod tests;

pub use catalogue::{Catalogue, CatalogueError};
pub use coverage::count_unpriced_changes;
pub use decimal::{Decimal, NotADecimal};
pub use estimate::estimate;
pub use model::{CostError, CostReport, ResourceCost};
pub use regions::{PricedPlan, RunRegions};
pub use rules::findings;
