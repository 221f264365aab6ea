//! A file that needs no disk space.

use std::io;
use std::os::fd::{AsRawFd as _, OwnedFd};
use std::path::PathBuf;

/// An anonymous file that exists until it is dropped.
#[derive(Debug)]
pub struct MemoryFile(OwnedFd);

impl MemoryFile {
    /// Fails on systems other than Linux.
    pub fn create() -> io::Result<Self> {
        #[cfg(target_os = "linux")]
        let descriptor = nix::sys::memfd::memfd_create("state", nix::sys::memfd::MFdFlags::MFD_CLOEXEC);
        #[cfg(not(target_os = "linux"))]
        let descriptor = Err::<OwnedFd, _>(nix::Error::ENOSYS);
        Ok(Self(descriptor?))
    }

    /// Valid only in this process.
    pub fn path(&self) -> PathBuf {
        format!("/proc/self/fd/{}", self.0.as_raw_fd()).into()
    }
}
