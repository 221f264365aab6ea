//! Uploads of uncommitted code, which a run uses instead of a commit.
//!
//! Invariants: a client writes only to a staging key. A run gets only the immutable copy, whose bytes were hashed and
//! checked while they were copied. An upload can read what a plan can read, so creating or running one takes the right to
//! apply, and the workspace's `uploads` setting must allow it. The archive of the last apply is never deleted.

mod archive;
pub mod configuration_versions;
pub(crate) mod declarations;
mod model;
pub mod service;
mod staging;
mod store;
pub(crate) mod sweeps;
#[cfg(test)]
mod tests;

pub use model::{SourceUpload, UploadStatus};
