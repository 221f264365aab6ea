//! Promotions: what was applied in one environment is planned in the next one.
//!
//! Invariants: source and target never share a state, because a state belongs to a workspace, nor a release of a chart,
//! because they may not share a cluster. What is planned is the commit that the source's last apply left, unless somebody
//! names a branch. A workspace has one target, however many promote it at once, and keeps it until an admin names
//! another. No copy gets a directory or var file that names the source's environment.

mod counterparts;
mod model;
mod rules;

#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

pub use crate::formats::workspaces::Chain;
#[cfg(feature = "store")]
pub use error::PromotionError;
pub use model::{NewPromotion, Promotion};
