//! Unsaved state in the volumes of finished containers.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use plumbline_containers::DockerLauncher;
use plumbline_core::formats::protocol::agents::ERRORED_STATE;
use plumbline_state_proxy::spooled;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::Mutex;

use super::{deliver, log};
use crate::Transport;

const ARCHIVE: &str = "spool.tar";

pub(super) struct Containers {
    docker: Arc<DockerLauncher>,
    /// Holds the files of one container at a time.
    copy: PathBuf,
    /// The finished containers that are known to hold no state.
    empty: Mutex<BTreeSet<String>>,
}

impl Containers {
    pub(super) fn new(docker: Arc<DockerLauncher>, copy: PathBuf) -> Self {
        Self { docker, copy, empty: Mutex::default() }
    }

    pub(super) async fn deliver_all(&self, transport: &dyn Transport, secret: &str, except: &[String]) {
        let finished = match self.docker.finished().await {
            Ok(finished) => finished,
            Err(error) => return tracing::warn!(%error, "cannot search containers for unsaved state"),
        };
        let mut empty = self.empty.lock().await;
        empty.retain(|name| finished.contains(name));
        for name in finished {
            if except.contains(&name) || empty.contains(&name) {
                continue;
            }
            match self.copy_state(&name).await {
                Ok(true) => log(&name, self.deliver(transport, secret, &name).await),
                Ok(false) => drop(empty.insert(name)),
                Err(error) => log(&name, Err(error)),
            }
            let _ = tokio::fs::remove_dir_all(&self.copy).await;
        }
    }

    async fn deliver(&self, transport: &dyn Transport, secret: &str, name: &str) -> anyhow::Result<()> {
        deliver(transport, secret, &self.copy).await?;
        if !self.copy.exists() {
            self.docker.remove(name).await?;
        }
        Ok(())
    }

    /// Returns whether the container holds state.
    async fn copy_state(&self, name: &str) -> anyhow::Result<bool> {
        let Some(mut response) = self.docker.download_spool(name).await? else { return Ok(false) };
        // A crash may have left another container's files.
        let _ = tokio::fs::remove_dir_all(&self.copy).await;
        tokio::fs::create_dir(&self.copy).await?;
        let mut archive = tokio::fs::File::create(self.copy.join(ARCHIVE)).await?;
        while let Some(chunk) = response.chunk().await? {
            archive.write_all(&chunk).await?;
        }
        archive.flush().await?;
        let copy = self.copy.clone();
        tokio::task::spawn_blocking(move || unpack(&copy)).await??;
        Ok(self.copy.join(ERRORED_STATE).exists() || !spooled(&self.copy)?.is_empty())
    }
}

/// Takes only regular files, and only their base names, so that no entry leads out of the directory.
fn unpack(directory: &Path) -> io::Result<()> {
    for entry in tar::Archive::new(File::open(directory.join(ARCHIVE))?).entries()? {
        let mut entry = entry?;
        let name = entry.path()?.file_name().map(|name| directory.join(name));
        if let Some(name) = name.filter(|_| entry.header().entry_type().is_file()) {
            io::copy(&mut entry, &mut File::create_new(name)?)?;
        }
    }
    Ok(())
}
