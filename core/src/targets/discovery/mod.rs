//! Finds the directories of a repository that can become workspaces, and imports them.
//!
//! The analysis is pure: the files of one commit in, candidates and skipped paths out. Invariants: every directory with
//! code is a candidate or is listed with a reason. An environment that the path does not state is flagged as a guess. A
//! credential that comes with a request is encrypted into its task and never reaches a log, URL or command line.

mod directories;
#[cfg(feature = "store")]
mod entries;
mod environments;
mod model;
mod names;
mod places;
mod releases;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
mod tree;
mod var_files;

#[doc(hidden)]
pub use model::ImportOutcome;
pub use model::{
    Candidate, DeclaredBackend, DiscoverRequest, Discovered, ImportEntry, ImportRequest, ImportResult,
    ImportedWorkspace, Oddity, SkippedEntry,
};
#[allow(deprecated)]
pub use rules::candidate_at;
pub use rules::{CANDIDATES_MAX, Found, discover, repository_name};
