//! How far an apply is with each planned resource change.
//!
//! The executor reports the operations that the tool prints, and `rules::derive` matches them with the plan. Invariant: a
//! change is `done` or `not_started` only with evidence. Anything else that remains after an apply is `unknown`.

#[cfg(feature = "store")]
mod index;
mod model;
#[cfg_attr(not(feature = "store"), allow(dead_code))]
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

pub(super) use model::PlannedChange;
pub use model::{ChangeProgress, ChangeStatus, ProgressCounts, RunProgress};
