//! The files of a repository that a workspace depends on, and their fingerprint.

mod spec;

pub use spec::{InputSpec, check_trigger_paths};
