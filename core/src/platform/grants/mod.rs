//! Grants give a team or a user rights beyond their role, on the workspaces that a selector matches.
//!
//! [`Held::decide`] is the one decision for the API, the state backend, comment commands and API keys. Invariants: grants
//! only add, and give no more than the operator role has. An API key has its owner's grants, within its capability and
//! workspaces. Nothing is cached between requests.

#[cfg(feature = "store")]
pub mod administration;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod explanations;
mod model;
mod refusals;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

#[cfg(feature = "store")]
pub use error::GrantError;
pub use model::{Grant, GrantChange, GrantView, Grantees, NewGrant, Operation, Right};
pub use refusals::{ROLE_REFUSAL, missing_rights};
pub(crate) use rules::HeldGrant;
pub use rules::{Held, Source};
