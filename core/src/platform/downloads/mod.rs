//! The download cache: providers and tools that executors keep in the object store, per business unit.
//!
//! Invariants:
//!
//! - An object is named by its SHA-256, and its upload URL accepts no other content. Concurrent uploads therefore agree.
//! - Objects are never overwritten: a corrupt one is deleted and uploaded again.
//! - Nothing depends on an object. A missing one is a cache miss, so backups and restores can ignore the cache.
//! - A row is written before its object, and deleting the row records the object for removal.

pub mod service;
mod store;

use crate::platform::db::DbError;
use crate::platform::ports::BlobError;

/// Why the cache could not be used.
#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    /// The upload exceeds the size limit.
    #[error("the download is too large to cache")]
    TooLarge,
    /// The object store.
    #[error(transparent)]
    Blob(#[from] BlobError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
