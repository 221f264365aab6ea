//! The cloud inventory: which of the assets that the clouds list are managed by Terraform.
//!
//! A scan stores the pages of one scope's listing and publishes them when the last page arrives. The classification then
//! compares all published listings of a business unit with its resource index, without calling a cloud.
//!
//! Invariants: a failed or partial scan leaves the published listing unchanged and marks it stale. Absence from a listing
//! proves nothing; only a plan makes a resource `drifted` or `ghost`. An asset that might belong to a state that cannot
//! be read is `undetermined`, never `unmanaged`.
//!
//! Keys are computed during the classification, so a changed state, ignore rule or matching rule needs no new scan. A
//! refusal by the cloud is a scan result and not a dead letter, because a denied region would add one at every scan.

mod model;
#[cfg(feature = "store")]
mod rules;

#[cfg(feature = "store")]
pub mod breakdown;
#[cfg(feature = "store")]
pub mod classification;
#[cfg(feature = "store")]
mod classifier;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod ignore_rules;
#[cfg(feature = "store")]
pub mod scans;
#[cfg(feature = "store")]
pub mod scopes;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(all(test, feature = "store"))]
mod tests;

#[cfg(feature = "store")]
pub use error::InventoryError;
pub use model::{
    AssetFilter, CloudAsset, IacCounts, IacStatus, IgnoreMatch, IgnoreRule, IgnoreRuleDryRun,
    ImportSelection, InventoryFacets, InventoryScanRequest, InventoryScope, InventorySummary, NewIgnoreRule,
    UnreadableState,
};
