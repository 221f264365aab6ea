//! Infrastructure that every feature uses: the database, ports, secrets, access rules, audit and the task queue.

pub mod access;
pub mod audit;
pub mod business_units;
pub mod config;
pub mod grants;
pub mod idempotency;
pub mod limits;
pub mod metrics;
pub mod page;
pub mod profiles;
pub mod rekeys;
pub mod secrets;
pub mod selectors;
pub mod state_places;
pub mod tasks;

#[cfg(feature = "store")]
pub mod adapters;
#[cfg(feature = "store")]
pub mod attempts;
#[cfg(feature = "store")]
pub mod db;
#[cfg(feature = "store")]
pub mod deps;
#[cfg(feature = "store")]
pub mod downloads;
#[cfg(feature = "store")]
pub mod ports;
#[cfg(feature = "store")]
pub mod rate_limits;
#[cfg(feature = "store")]
pub mod staging_tokens;
#[cfg(feature = "store")]
pub(crate) mod sweep_failures;
#[cfg(feature = "store")]
pub mod teams;

#[cfg(feature = "git-client")]
pub use crate::formats::git_access::ssh;
