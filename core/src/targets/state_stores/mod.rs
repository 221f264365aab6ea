//! Where states lie: in the platform's own store, or in a bucket or container of one of the unit's accounts.
//!
//! Invariants: a row of `state_stores` names one place for ever, and every version names the row of the place where its body
//! is; an account that is edited moves only what is written from then on. A place is reached with the credentials of its own
//! account and of no other, and an account of another unit is not found. A place that cannot be used is an error with a
//! reason: never "no state", and never the platform's store instead.

mod rules;
#[cfg(test)]
mod tests;

#[cfg(feature = "store")]
mod described;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

#[cfg(feature = "store")]
pub use crate::platform::state_places::OpenStores;
pub(crate) use crate::platform::state_places::StoreAccount;
pub use crate::platform::state_places::{StateAccess, StateBackend, StatePlace};
#[cfg(feature = "store")]
pub(crate) use error::StateStoreError;
pub use rules::Offer;
pub(crate) use rules::{Chosen, Offers, choose};
