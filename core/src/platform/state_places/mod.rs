//! Buckets and containers that hold Terraform state, and the cache of open ones.

mod model;
#[cfg(feature = "store")]
mod open;

pub use model::{StateAccess, StateBackend, StatePlace, StoreAccount};
#[cfg(feature = "store")]
pub use open::OpenStores;
