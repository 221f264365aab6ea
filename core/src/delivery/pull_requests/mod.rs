//! Pull requests: their plans, comment commands, comment and commit statuses.
//!
//! A sync reads the pull request from the forge in `outbound` and acts on it in the worker. `service` has the stages and
//! `store` the SQL; the other files are pure.
//!
//! Invariants: code from a fork runs only after a user who may plan has named its commit; a comment is executed once, as the
//! user linked to its author; a pull request has one summary comment per business unit; a commit's status is the worst of the
//! open pull requests with that head; no run waits for the forge to accept a report. Its list of runs only grows, and both
//! commands and reports read it through `Snapshot`.
//!
//! A change and its revert have separate plan codes, so that one approval never covers both. Outdated plans are repeated
//! for only 14 days, or an abandoned pull request would run with credentials forever.

mod additions;
mod auto_merge;
mod commands;
mod comment;
mod deferrals;
mod directories;
mod freshness;
mod model;
mod omissions;
mod rules;
mod selection;
pub mod service;
mod statuses;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use model::ListedPull;
pub use model::{
    DirectoryKind, ProposalKind, PullRequestRun, PullRequestRunRole, PullRequestView, RemovalChoice,
    StackProposal, UnplannedDirectory,
};
pub use model::{ForgeIdentity, ForgeLinkCode, NewForgeIdentity, PullRequest, PullRequestWorkspace};
pub use service::commands::identities;
pub(crate) use service::merge;
pub use service::merge::carry_over;
pub(crate) use service::observe::polling;
pub(crate) use service::plan::replans;
pub(crate) use service::shared::requests;

/// The first half of a pull request sync, in `outbound`.
pub mod observation {
    pub use super::service::observe::observe;
}

/// The second half of a pull request sync, in the worker.
pub mod sync {
    pub use super::service::sync::complete;
}

/// The `forge_report` task, in `outbound`.
pub mod publishing {
    pub use super::service::report::publish;
}
