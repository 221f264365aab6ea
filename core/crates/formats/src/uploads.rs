//! Uploaded code: a gzipped tar file whose root is the root of the repository.

use std::cell::Cell;
use std::io::{self, Read};

use crate::text::words;

/// The `branch` of a run of uploaded code. Git allows no `~` in a reference, so no branch can have this name.
pub const BRANCH: &str = "~upload";
/// The largest archive.
pub const ARCHIVE_BYTES_MAX: u64 = 100 << 20;
/// The most that an archive may unpack to.
pub const CONTENT_BYTES_MAX: u64 = 512 << 20;
/// The most files, directories and symlinks in an archive.
pub const ENTRIES_MAX: u64 = 100_000;
/// The most that can precede an entry's content or follow the last one. The tar reader keeps extended headers in memory.
pub const HEADER_BYTES_MAX: u64 = 1 << 20;

words! {
    /// What a workspace does with uploaded code, which can read its secrets without leaving a commit.
    #[derive(Default)]
    UploadMode {
        /// Uploads are refused.
        #[default]
        Off => "off",
        /// Uploaded code can be planned.
        Plan => "plan",
        /// Uploaded code can be planned, and applied after approval.
        Apply => "apply",
    }
}

/// Counts the bytes that a tar reader reads, and fails once they exceed a limit that the caller moves.
pub struct Metered<'a, R> {
    /// The decompressed archive.
    pub inner: R,
    /// The bytes read so far.
    pub position: &'a Cell<u64>,
    /// The most bytes that may be read in total.
    pub limit: &'a Cell<u64>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.inner.read(buffer)?;
        self.position.set(self.position.get() + length as u64);
        if self.position.get() > self.limit.get() {
            return Err(io::Error::other("a tar header is too large"));
        }
        Ok(length)
    }
}
