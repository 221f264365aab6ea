//! Delivers the state that executors left on this host, or in its Docker containers, into their workspaces' quarantine.

mod docker;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, anyhow, bail};
use plumbline_containers::DockerLauncher;
use plumbline_core::formats::protocol::agents::{ERRORED_STATE, Origin, UnsavedReceipt, UnsavedState};
use plumbline_core::formats::protocol::{Presigned, StateUploadBegin};
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_state_proxy::{check_file, digests, spooled, transfers};
use serde_json::json;
use tokio::task::JoinHandle;

use crate::Transport;
use crate::transport::{UNSAVED_STATE, call};
use docker::Containers;

/// Syncs between two searches, for retries and for executors that the agent does not track.
const SEARCH_SYNCS: u32 = 20;

pub(crate) struct Deliveries {
    attempts: LocalLauncher,
    containers: Option<Arc<Containers>>,
    /// The tracked executors at the previous sync.
    tracked: Vec<String>,
    syncs_until_search: u32,
    /// In the background, because an agent that does not sync during a long upload counts as offline.
    running: Option<JoinHandle<()>>,
}

impl Deliveries {
    pub(crate) fn new(attempts: LocalLauncher) -> Self {
        Self { attempts, containers: None, tracked: Vec::new(), syncs_until_search: 0, running: None }
    }

    /// Also searches this launcher's containers. `copy` is a private path for their files.
    pub(crate) fn watch(&mut self, docker: Arc<DockerLauncher>, copy: PathBuf) {
        self.containers = Some(Arc::new(Containers::new(docker, copy)));
    }

    /// As of the last sync.
    pub(crate) fn are_idle(&self) -> bool {
        self.running.is_none()
    }

    /// Call it after each sync. The state of a tracked executor waits, so that its run ends first and names the block.
    pub(crate) fn start_due(&mut self, transport: &Arc<dyn Transport>, secret: &str, tracked: Vec<String>) {
        let has_ended = self.tracked.iter().any(|handle| !tracked.contains(handle));
        self.syncs_until_search = if has_ended { 0 } else { self.syncs_until_search.saturating_sub(1) };
        self.tracked = tracked;
        self.running.take_if(|running| running.is_finished());
        if self.syncs_until_search > 0 || self.running.is_some() {
            return;
        }
        self.syncs_until_search = SEARCH_SYNCS;
        let spools = self.attempts.unsaved_states(&self.tracked);
        if spools.is_empty() && self.containers.is_none() {
            return;
        }
        let (transport, secret) = (Arc::clone(transport), secret.to_owned());
        let (containers, tracked) = (self.containers.clone(), self.tracked.clone());
        self.running = Some(tokio::spawn(async move {
            for spool in spools {
                log(&spool.display().to_string(), deliver(&*transport, &secret, &spool).await);
            }
            if let Some(containers) = containers {
                containers.deliver_all(&*transport, &secret, &tracked).await;
            }
        }));
    }
}

fn log(place: &str, result: anyhow::Result<()>) {
    match result {
        Ok(()) => tracing::info!(place, "the server has the unsaved state"),
        Err(error) => tracing::error!(place, "cannot deliver unsaved state: {error:#}"),
    }
}

/// The newest whole state of a spool.
struct Found {
    state: UnsavedState,
    path: PathBuf,
    /// False if a fragment is newer, which may still name resources.
    is_newest: bool,
}

/// Removes the directory once the server has all that it holds.
async fn deliver(transport: &dyn Transport, secret: &str, spool: &Path) -> anyhow::Result<()> {
    let directory = spool.to_owned();
    let Found { state, path, is_newest } = tokio::task::spawn_blocking(move || find(&directory)).await??;
    let offer = async || {
        let receipt = call::<UnsavedReceipt>(transport, UNSAVED_STATE, secret, json!(state)).await?;
        receipt.map(|receipt| receipt.upload).context("the agent's registration is no longer valid")
    };
    if let Some(request) = offer().await? {
        upload(&request, &path, state.file.size_bytes).await?;
        if offer().await?.is_some() {
            bail!("the object store does not have the upload");
        }
    }
    if is_newest {
        tokio::fs::remove_dir_all(spool).await?;
    }
    Ok(())
}

fn find(spool: &Path) -> anyhow::Result<Found> {
    let origin =
        std::fs::read(spool.join(Origin::FILE)).context("its executor did not name the workspace")?;
    let origin = serde_json::from_slice(&origin)?;
    let errored = Some(spool.join(ERRORED_STATE)).filter(|path| path.exists());
    let newest_first = errored.into_iter().chain(spooled(spool)?.into_iter().rev().map(|body| body.path));
    for (newer, path) in newest_first.enumerate() {
        let Ok(facts) = check_file(&path)? else { continue };
        let digests = digests(&path)?;
        let file = StateUploadBegin {
            lock_id: None,
            serial: facts.serial,
            lineage: facts.lineage,
            size_bytes: digests.size_bytes,
            md5: hex::encode(digests.md5),
            sha256: digests.sha256,
            terraform_version: facts.terraform_version,
        };
        return Ok(Found { state: UnsavedState { origin, file }, path, is_newest: newer == 0 });
    }
    bail!("it is incomplete")
}

async fn upload(request: &Presigned, path: &Path, size_bytes: u64) -> anyhow::Result<()> {
    let mut http = plumbline_http::lazy_builder().redirect(reqwest::redirect::Policy::none());
    if plumbline_http::proxy_for(&request.url.parse()?).is_none() {
        http = http.no_proxy();
    }
    transfers::put(&http.build()?, request, path, size_bytes)
        .await
        .map_err(|why| anyhow!("the upload failed: {why}"))
}
