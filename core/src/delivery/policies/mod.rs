//! Policies in Rego that a business unit writes itself, with their unit tests and every version of both.
//!
//! Saving makes a new version; a short task then looks at it, because nothing here may run tenants' code. Invariants: runs
//! evaluate the newest version that passed its check, and none that did not; a version is never changed; deleting a policy
//! keeps its versions, and restoring one brings it back.

#[cfg(feature = "store")]
mod error;
mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
#[cfg(feature = "store")]
pub mod trials;

#[cfg(feature = "store")]
pub use error::PolicyError;
pub use model::{
    Candidate, CheckStatus, NewPolicy, Policy, PolicyChange, PolicyCheck, PolicySource, PolicyVersion,
    PolicyVersionSource, PolicyWithSource, TestPolicies, VerifyPolicy,
};
pub use rules::required_tags;
