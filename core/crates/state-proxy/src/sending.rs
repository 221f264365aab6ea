//! One body on its way to the control plane: in the request if it is small, else begin, upload, commit.

use std::path::Path;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use plumbline_formats::ids::StateUploadId;
use plumbline_formats::protocol::{StateUploadAnswer, StateUploadBegin, StateUploadCommit};
use reqwest::{Method, StatusCode};
use serde::Serialize;

use crate::digests::Digests;
use crate::facts;
use crate::pauses::Pauses;
use crate::transfers;
use crate::upstream::{Away, Call, Refusal, Upstream};

/// Larger bodies go through the object store.
const INLINE_BYTES_MAX: u64 = 1 << 20;
/// How often a body is sent to the object store, with a fresh URL each time, before it counts as away.
const TRIES: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// Why a body is not the newest version.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unsent {
    /// For good.
    #[error("{0}")]
    Refused(String),
    /// It is not the newest version, and the control plane keeps it all the same.
    #[error("{0}")]
    Quarantined(String),
    /// There was no answer.
    #[error("{0}")]
    Away(String),
}

impl From<Away> for Unsent {
    fn from(away: Away) -> Self {
        Self::Away(away.0)
    }
}

/// Sends a state of any size, under a lock or, where that is allowed, without one.
pub async fn send_file(
    upstream: &dyn Upstream,
    path: &Path,
    found: &Digests,
    lock_id: Option<&str>,
) -> Result<(), Unsent> {
    if found.size_bytes <= INLINE_BYTES_MAX {
        send_inline(upstream, path, found, lock_id).await
    } else {
        send_large(upstream, path, found, lock_id).await
    }
}

async fn send_inline(
    upstream: &dyn Upstream,
    path: &Path,
    found: &Digests,
    lock_id: Option<&str>,
) -> Result<(), Unsent> {
    let bytes = Bytes::from(std::fs::read(path).map_err(unreadable)?);
    let query = lock_id.map(|id| {
        let id: String = url::form_urlencoded::byte_serialize(id.as_bytes()).collect();
        format!("?ID={id}")
    });
    let call = Call::new(Method::PUT, query.unwrap_or_default());
    let call = call.body(bytes).content_md5(STANDARD.encode(found.md5));
    upstream.send(&call).await?.map(drop).map_err(|refusal| refused(&refusal))
}

async fn send_large(
    upstream: &dyn Upstream,
    path: &Path,
    found: &Digests,
    lock_id: Option<&str>,
) -> Result<(), Unsent> {
    let call = Call::new(Method::POST, "/uploads").body(json(&announce(path, found, lock_id).await?));
    let first = begin(upstream, &call).await?;
    commit(upstream, upload(upstream, (path, found), first, || begin(upstream, &call)).await?).await
}

/// What the control plane needs to know about a state before it is uploaded.
pub(crate) async fn announce(
    path: &Path,
    found: &Digests,
    lock_id: Option<&str>,
) -> Result<StateUploadBegin, Unsent> {
    let owned = path.to_owned();
    let facts = tokio::task::spawn_blocking(move || facts::read_written(&owned))
        .await
        .map_err(|error| Unsent::Refused(error.to_string()))?
        .map_err(unreadable)?;
    Ok(StateUploadBegin {
        lock_id: lock_id.map(str::to_owned),
        serial: facts.serial,
        lineage: facts.lineage,
        size_bytes: found.size_bytes,
        md5: hex::encode(found.md5),
        sha256: found.sha256,
        terraform_version: facts.terraform_version,
    })
}

async fn begin(upstream: &dyn Upstream, call: &Call) -> Result<StateUploadAnswer, Unsent> {
    let answer = upstream.send(call).await?.map_err(|refusal| refused(&refusal))?;
    answer.json().await.map_err(|error| Unsent::Away(error.without_url().to_string()))
}

/// Sends the file to the object store. Each retry gets a fresh presigned URL from `begin_again`.
pub(crate) async fn upload<F: Future<Output = Result<StateUploadAnswer, Unsent>>>(
    upstream: &dyn Upstream,
    (path, found): (&Path, &Digests),
    mut place: StateUploadAnswer,
    begin_again: impl Fn() -> F,
) -> Result<StateUploadId, Unsent> {
    let mut pauses = Pauses::up_to(PAUSE_MAX);
    let mut attempt = 1;
    loop {
        if !upstream.trusts(&place.request.url) {
            return Err(Unsent::Refused("the object store's upload URL does not use HTTPS".into()));
        }
        match transfers::put(upstream.http(), &place.request, path, found.size_bytes).await {
            Ok(()) => return Ok(place.upload_id),
            Err(reason) if attempt == TRIES => return Err(Unsent::Away(reason)),
            Err(reason) => {
                tracing::warn!(%reason, "object store upload failed; retrying")
            }
        }
        pauses.pause().await;
        // The URL may have expired while the store was away.
        place = begin_again().await?;
        attempt += 1;
    }
}

async fn commit(upstream: &dyn Upstream, upload_id: StateUploadId) -> Result<(), Unsent> {
    let path = format!("/uploads/{upload_id}/commit");
    let call = Call::new(Method::POST, path).body(Bytes::from_static(b"{}"));
    let answer = upstream.send(&call).await?.map_err(|refusal| refused(&refusal))?;
    match answer.json().await {
        Ok(StateUploadCommit::Accepted) => Ok(()),
        Ok(StateUploadCommit::Quarantined) => Err(Unsent::Quarantined(
            "the lock was lost or the stored state has changed; the uploaded state was quarantined".into(),
        )),
        // The same commit once more answers the same.
        Err(error) => Err(Unsent::Away(error.without_url().to_string())),
    }
}

pub(crate) fn json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("plain data is JSON").into()
}

fn unreadable(error: std::io::Error) -> Unsent {
    Unsent::Refused(format!("failed to read the state file: {error}"))
}

fn refused(refusal: &Refusal) -> Unsent {
    let text = refusal.reason();
    if refusal.is_quarantine() {
        return Unsent::Quarantined(text);
    }
    Unsent::Refused(match refusal.status {
        StatusCode::LOCKED => format!("the state was rejected: another client holds the lock: {text}"),
        StatusCode::CONFLICT => format!("the state was rejected: {text}"),
        status => format!("the state was rejected with {status}: {text}"),
    })
}
