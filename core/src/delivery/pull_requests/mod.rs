//! Pull requests: their plans, comment commands, comment and commit statuses.
//!
//! A sync reads the pull request from the forge in `outbound` (`observation`) and acts on it in the worker (`sync`). `landing` is
//! the part of a repository sync that concerns pull requests, and `publishing` writes to the forge. Invariants: code from a fork
//! runs only after a user who may plan has named its commit; a comment is executed once, as the user linked to its author; a pull request
//! has one summary comment per business unit; a commit's status is the worst of the open pull requests with that head; no run
//! waits for the forge to accept a report. Its list of runs only grows, and both commands and reports read it through `standing`.

mod actions;
mod auto_merge;
pub mod carry_over;
mod commands;
mod comment;
mod deferrals;
mod dependents;
mod directories;
mod dropped_approvals;
mod failures;
mod heads;
pub mod identities;
pub(crate) mod landing;
mod model;
pub mod observation;
mod permits;
pub(crate) mod proposals;
pub mod publishing;
mod removed_outputs;
pub(crate) mod replans;
mod replies;
mod reports;
pub(crate) mod requests;
mod reverts;
mod reviews;
mod revocation;
mod rules;
mod run_list;
mod selection;
pub mod service;
mod showings;
mod standing;
mod statuses;
mod store;
pub mod sync;
#[cfg(test)]
mod tests;
mod turns;

#[doc(hidden)]
pub use model::{DirectoryKind, PullRequestRun, PullRequestRunRole, PullRequestView, UnplannedDirectory};
pub use model::{ForgeIdentity, ForgeLinkCode, NewForgeIdentity, PullRequest, PullRequestWorkspace};
