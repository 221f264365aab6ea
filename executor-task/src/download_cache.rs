//! The business unit's cache of providers and tools in the object store, by SHA-256.
//!
//! The cache never fails a run, and is never trusted: every object is hashed as it arrives.

use std::io::{self, Read as _, Seek as _};
use std::path::Path;
use std::time::Duration;

use plumbline_formats::digest::{Sha256Digest, Sha256Hasher};
use plumbline_formats::protocol::{
    DOWNLOAD_BYTES_MAX, DownloadLookup, DownloadUpload, Presigned, UploadAnswer,
};
use plumbline_state_proxy::transfers;
use reqwest::StatusCode;
use serde::Serialize;
use tokio::io::{AsyncWriteExt as _, BufWriter};
use tokio::sync::RwLock;
use tokio::time::timeout;

use crate::callback::Callback;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// How long the control plane or the object store may be silent before the origin is used.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// How long an executor that has reported its result stays for its uploads.
const LINGER_MAX: Duration = Duration::from_secs(60);
const BUFFER_BYTES: usize = 1 << 20;

/// Every running upload holds a read lock. A process runs one attempt, and uploads outlive its session.
static UPLOADS: RwLock<()> = RwLock::const_new(());

/// What a file is, for the log.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Kind {
    Provider,
    Tool,
}

/// The cache of one attempt. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Cache {
    callback: Callback,
}

enum Lookup {
    Hit,
    Miss,
    /// The object is corrupt or unreadable, for this reason.
    Unusable(String),
    /// The control plane has no cache, or did not respond.
    Unavailable,
}

/// Leaves a file with this digest at `into`: from the cache, or else from `origin`, which writes the file. A file from the
/// origin is uploaded in the background; the caller may move or delete it, but must not modify it.
pub(crate) async fn fetch(
    cache: &Cache,
    log: &Log,
    kind: Kind,
    digest: Sha256Digest,
    into: &Path,
    origin: impl AsyncFn(&Path) -> Result<(), StepError>,
) -> Result<(), StepError> {
    let name = match kind {
        Kind::Provider => "provider",
        Kind::Tool => "tool",
    };
    let lookup = cache.read(digest, into).await;
    match &lookup {
        Lookup::Hit => {
            log.line(&format!("plumbline: using the {name} from the download cache"));
            return Ok(());
        }
        Lookup::Unusable(reason) => {
            log.line(&format!("plumbline: replacing the cached {name}: {reason}"));
            // The origin starts without a file, as it does after a miss.
            let _ = tokio::fs::remove_file(into).await;
        }
        Lookup::Miss | Lookup::Unavailable => {}
    }
    origin(into).await?;
    let (file, size_bytes, sha256) =
        hash(into).await.map_err(StepError::machine("failed to read the downloaded file"))?;
    if sha256 != digest {
        return Err(StepError::Permanent(format!(
            "the downloaded {name} does not match its checksum: expected SHA-256 {digest}, got {sha256}"
        )));
    }
    if !matches!(lookup, Lookup::Unavailable) {
        let is_replacement = matches!(lookup, Lookup::Unusable(_));
        cache.start_upload(file, DownloadUpload { sha256, size_bytes, is_replacement }).await;
    }
    Ok(())
}

/// Adds a download to the host cache without delaying the run. The executor stays for it, as for an upload.
pub(crate) async fn keep_on_host(add: impl FnOnce() -> io::Result<()> + Send + 'static) {
    let running = UPLOADS.read().await;
    tokio::task::spawn_blocking(move || {
        if let Err(error) = add() {
            tracing::warn!(%error, "failed to add a download to the host cache");
        }
        drop(running);
    });
}

/// Waits for the uploads that [`fetch`] started. It is called after the attempt's last report, so it delays no run.
pub(crate) async fn finish_uploads() {
    if timeout(LINGER_MAX, UPLOADS.write()).await.is_err() {
        tracing::warn!("abandoned an upload to the download cache");
    }
}

impl Cache {
    /// The cache of the session's business unit.
    pub(crate) fn of(session: &Session) -> Self {
        Self { callback: session.callback.direct() }
    }

    async fn read(&self, sha256: Sha256Digest, into: &Path) -> Lookup {
        let Some(request) = self.presign("downloads", &DownloadLookup { sha256 }).await else {
            return Lookup::Unavailable;
        };
        match self.download(&request, into).await {
            Ok(Some(found)) if found == sha256 => Lookup::Hit,
            Ok(Some(_)) => Lookup::Unusable("its checksum does not match".into()),
            Ok(None) => Lookup::Miss,
            Err(error) => Lookup::Unusable(format!("it cannot be read: {error}")),
        }
    }

    /// Returns the digest of the object, or `None` if there is no object.
    async fn download(&self, request: &Presigned, into: &Path) -> io::Result<Option<Sha256Digest>> {
        let failed = |error: reqwest::Error| io::Error::other(error.without_url());
        let request = transfers::signed(self.callback.http(), request).map_err(io::Error::other)?;
        let mut response = timeout(SILENCE_MAX, request.send()).await?.map_err(failed)?;
        match response.status() {
            StatusCode::OK => {}
            StatusCode::NOT_FOUND => return Ok(None),
            status => return Err(io::Error::other(format!("the object store returned {status}"))),
        }
        let mut file = BufWriter::with_capacity(BUFFER_BYTES, tokio::fs::File::create(into).await?);
        let (mut hasher, mut size_bytes) = (Sha256Hasher::default(), 0);
        while let Some(chunk) = timeout(SILENCE_MAX, response.chunk()).await?.map_err(failed)? {
            size_bytes += chunk.len() as u64;
            if size_bytes > DOWNLOAD_BYTES_MAX {
                return Err(io::ErrorKind::FileTooLarge.into());
            }
            hasher.update(&chunk);
            file.write_all(&chunk).await?;
        }
        file.flush().await?;
        Ok(Some(hasher.finish()))
    }

    /// The URL is requested at once, because that needs the lease. A failed upload is left to the next run.
    async fn start_upload(&self, file: std::fs::File, upload: DownloadUpload) {
        let Some(request) = self.presign("downloads/uploads", &upload).await else { return };
        let (http, running) = (self.callback.http().clone(), UPLOADS.read().await);
        tokio::spawn(async move {
            if let Err(reason) = transfers::put_file(&http, &request, file.into(), upload.size_bytes).await {
                tracing::warn!(%reason, "failed to upload to the download cache");
            }
            drop(running);
        });
    }

    /// `None` after any error.
    async fn presign(&self, path: &str, body: &impl Serialize) -> Option<Presigned> {
        let answer = timeout(SILENCE_MAX, self.callback.post::<_, UploadAnswer>(path, body)).await;
        let reason = match answer {
            Ok(Ok(answer)) => return Some(answer.request),
            Ok(Err(error)) => error.to_string(),
            Err(elapsed) => elapsed.to_string(),
        };
        tracing::warn!(%reason, "the download cache is unavailable");
        None
    }
}

/// Returns the file, open at its start, with its size and digest.
async fn hash(path: &Path) -> io::Result<(std::fs::File, u64, Sha256Digest)> {
    let mut file = std::fs::File::open(path)?;
    let work = move || {
        let (mut hasher, mut buffer) = (Sha256Hasher::default(), vec![0; BUFFER_BYTES]);
        loop {
            match file.read(&mut buffer)? {
                0 => break,
                length => hasher.update(&buffer[..length]),
            }
        }
        let size_bytes = file.stream_position()?;
        file.rewind()?;
        Ok((file, size_bytes, hasher.finish()))
    };
    tokio::task::spawn_blocking(work).await?
}
