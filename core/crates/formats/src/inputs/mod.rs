//! The files of a repository that a workspace depends on, and their fingerprint.
//!
//! A [`Resolver`] works on a [`Tree`] and requests file contents in batches, so the server and the executor share it.
//!
//! Invariants: a workspace's inputs depend only on the tree and its own [`InputSpec`]. If a file that can refer to other
//! files cannot be read, the input is the whole repository.

mod checkouts;
mod contents;
mod expressions;
mod globs;
mod reads;
mod references;
mod resolved;
mod resolver;
mod sources;
mod spec;
#[cfg(test)]
mod tests;
mod tree;
mod units;

pub use checkouts::files_read;
pub use contents::{Contents, FILE_BYTES_MAX, Request};
pub use globs::check_trigger_paths;
pub use resolved::Inputs;
pub use resolver::Reach;
pub use resolver::{Progress, Resolver};
pub use spec::InputSpec;
pub use tree::{Entry, Tree};
