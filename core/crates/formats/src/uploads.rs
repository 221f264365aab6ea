//! Uploaded code: a gzipped tar file whose root is the root of the repository.

use crate::text::words;

/// The `branch` of a run of uploaded code. Git allows no `~` in a reference, so no branch can have this name.
pub const BRANCH: &str = "~upload";
/// The largest archive.
pub const ARCHIVE_BYTES_MAX: u64 = 100 << 20;
/// The most that an archive may unpack to.
pub const CONTENT_BYTES_MAX: u64 = 512 << 20;
/// The most files, directories and symlinks in an archive.
pub const ENTRIES_MAX: u64 = 100_000;

words! {
    /// What a workspace does with uploaded code, which can read its secrets without leaving a commit.
    UploadMode {
        /// Uploads are refused.
        Off => "off",
        /// Uploaded code can be planned.
        Plan => "plan",
        /// Uploaded code can be planned, and applied after approval.
        Apply => "apply",
    }
}
