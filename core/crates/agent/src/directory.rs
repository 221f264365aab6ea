//! The agent's lock and identity on disk.

use std::fs::{File, Permissions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::agents::Registered;
use serde::{Deserialize, Serialize};

/// The subdirectory that runs cannot enter.
const PRIVATE: &str = "private";
/// The directory of the local launcher.
pub(crate) const EXECUTORS: &str = "private/executors";
pub(crate) const CONTAINER_COPY: &str = "private/container-state";
const IDENTITY: &str = "identity.json";

#[derive(Deserialize, Serialize)]
pub(crate) struct Identity {
    pub(crate) agent: Registered,
    /// The pool token that it was registered with.
    pub(crate) token_hash: Sha256Digest,
    pub(crate) machine_id: Option<String>,
}

impl Identity {
    /// Needs no lock.
    pub(crate) fn find(root: &Path) -> anyhow::Result<Option<Self>> {
        let path = root.join(PRIVATE).join(IDENTITY);
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.with_context(|| format!("cannot read {}", path.display()))?,
        };
        // The parser's message could quote the secret.
        let Ok(identity) = serde_json::from_slice::<Self>(&bytes) else {
            bail!("{} is corrupted; delete it to register a new agent", path.display());
        };
        Ok(Some(identity))
    }
}

/// Locked until it is dropped or the process ends. Executors do not inherit the lock.
pub(crate) struct Directory {
    path: PathBuf,
    lock: File,
}

impl Directory {
    pub(crate) fn lock(root: &Path) -> anyhow::Result<Self> {
        let failed = || format!("cannot use {} (--directory)", root.display());
        let path = create(root).with_context(failed)?;
        let lock = File::create(path.join("lock")).with_context(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path, lock }),
            Err(TryLockError::WouldBlock) => {
                bail!("another agent is using {}; give each agent its own --directory", root.display())
            }
            Err(TryLockError::Error(error)) => Err(error).with_context(failed),
        }
    }

    /// Atomic and durable. A temporary file has mode 0600.
    pub(crate) fn save(&self, identity: &Identity) -> anyhow::Result<()> {
        let write = || -> io::Result<()> {
            let mut file = tempfile::NamedTempFile::new_in(&self.path)?;
            file.write_all(&serde_json::to_vec(identity)?)?;
            file.as_file().sync_all()?;
            file.persist(self.path.join(IDENTITY))?;
            File::open(&self.path)?.sync_all()
        };
        write().with_context(|| format!("cannot save the agent's identity in {}", self.path.display()))
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // Closing is not enough while a child that another thread has forked still has the descriptor.
        let _ = self.lock.unlock();
    }
}

fn create(root: &Path) -> io::Result<PathBuf> {
    if !root.exists() {
        std::fs::create_dir_all(root)?;
        // Runs pass through it to the host cache.
        std::fs::set_permissions(root, Permissions::from_mode(0o711))?;
    }
    let path = root.join(PRIVATE);
    std::fs::create_dir_all(&path)?;
    if path.symlink_metadata()?.uid() != nix::unistd::geteuid().as_raw() {
        return Err(io::Error::other("it belongs to another user"));
    }
    std::fs::set_permissions(&path, Permissions::from_mode(0o700))?;
    Ok(path)
}
