//! Pull requests: their plans, comment commands, comment and commit statuses.
//!
//! A sync reads the pull request from the forge in `outbound` (`observation`) and acts on it in the worker (`sync`). `landing` is
//! the part of a repository sync that concerns pull requests, and `publishing` writes to the forge. Invariants: code from a fork
//! runs only after an operator has named its commit; a comment is executed once, as the user linked to its author; a pull request
//! has one comment per business unit; no run waits for the forge to accept a report.

mod actions;
pub mod carry_over;
mod commands;
mod comment;
pub mod identities;
pub(crate) mod landing;
mod model;
pub mod observation;
pub mod publishing;
mod reports;
pub(crate) mod requests;
mod rules;
pub mod service;
mod statuses;
mod store;
pub mod sync;
#[cfg(test)]
mod tests;

pub use model::{ForgeIdentity, ForgeLinkCode, NewForgeIdentity, PullRequest, PullRequestWorkspace};
