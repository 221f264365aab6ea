//! Policies in Rego that a business unit writes itself, with their unit tests and every version of both.
//!
//! Saving creates a version, which a short task validates, because nothing here may run tenants' code. Invariants: runs
//! evaluate the newest version that passed validation or, until one has, the newest pending version; only a fault of the
//! policy fails its validation; a version never changes; a deleted policy keeps its versions and can be restored.

#[cfg(feature = "store")]
pub(crate) mod context;
#[cfg(feature = "store")]
pub mod enforcement;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
mod inputs;
mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub(crate) mod sweeps;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
#[cfg(feature = "store")]
pub mod trials;

#[cfg(feature = "store")]
pub use error::PolicyError;
#[cfg(feature = "store")]
pub use inputs::TestInput;
pub use model::{
    Candidate, CheckStatus, NewPolicy, Policy, PolicyChange, PolicyCheck, PolicySource, PolicyVersion,
    PolicyVersionSource, PolicyWithSource, TestPolicies, VerifyPolicy,
};
pub(crate) use rules::required_tags;
