//! Buckets and containers that hold Terraform state, and the cache of open ones.

mod model;
#[cfg(feature = "store")]
mod open;

pub use crate::formats::workspaces::StateBackend;
pub(crate) use model::StoreAccount;
pub use model::{StateAccess, StatePlace};
#[cfg(feature = "store")]
pub use open::OpenStores;
