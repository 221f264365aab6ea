//! Unmanaged additions: access that was added outside Terraform, and that no apply would remove.
//!
//! Executors report what their own workspace does not explain, and this module subtracts what other states manage.
//! Invariants: only a plan creates an addition. It stays until a complete plan no longer finds it or a state manages it.
//! One that is not accepted makes its workspace drifted. Rows change only under the workspace's lock.

mod model;

#[cfg(feature = "store")]
pub mod acceptances;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

pub use model::{DriftAcceptance, NewDriftAcceptance, UnmanagedAddition, WorkspaceAdditions};
