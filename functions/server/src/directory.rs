//! The directory store of a server.

use std::path::{Path, PathBuf};

use plumbline_core::platform::adapters::DirectoryStore;
use plumbline_runtime::Environment;

/// The directory in `PLUMBLINE_BLOBS`, unless the store is a bucket.
pub(crate) fn root(environment: &Environment) -> Option<PathBuf> {
    environment.find("PLUMBLINE_BLOBS")?.strip_prefix("file://").map(PathBuf::from)
}

/// A store for a process that neither signs nor serves URLs.
pub(crate) fn without_urls(root: &Path) -> DirectoryStore {
    DirectoryStore::new(root, "", [0; 32])
}
