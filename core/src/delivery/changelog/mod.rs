//! The changelog of a business unit: merged pull requests and manual entries.
//!
//! Invariants: a pull request has at most one entry, which does not come back once it is deleted; every link is an HTTP(S) URL.

mod model;
mod rules;
pub mod service;
mod store;
pub mod tasks;

pub use model::{ChangelogEntry, ChangelogSource, NewChangelogEntry, SyncChangelog};
pub(crate) use rules::truncated_body;
