//! Selectors: which workspaces a grant or an automation rule covers, by name, environment and tags.
//!
//! Invariants: only what an admin has set can select a workspace, so a guessed environment matches no condition. A
//! selector without a condition matches nothing. Matching never backtracks, and a selector's size is bounded.
//! Approval rules match through a [`Restriction`], which resolves every doubt the other way.

mod model;
mod restriction;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub mod store;
#[cfg(test)]
mod tests;

pub use model::{Candidate, Coverage, Selector, Subject};
pub use restriction::Restriction;
pub(crate) use rules::Miss;
