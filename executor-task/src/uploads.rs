//! Artifacts on their way to and from the object store: begin, send to the signed URL, commit.

use std::path::Path;
use std::time::Duration;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::protocol::batches::{BatchedReport, InlineArtifact};
use plumbline_formats::protocol::{ArtifactKind, UploadAnswer, UploadBegin};
use plumbline_state_proxy::{Digests, Pauses, digests, transfers};
use reqwest::Method;

use crate::callback::Callback;
use crate::error::StepError;

/// Signed URLs live for a minute: each try asks for a fresh one.
const TRIES: u32 = 8;
const UPLOAD_PAUSE_MAX: Duration = Duration::from_secs(10);
const DOWNLOAD_PAUSE_MAX: Duration = Duration::from_secs(1);

/// Uploads a file of ours and commits it. A plan's small file is queued with its reports instead.
pub(crate) async fn upload(
    callback: &Callback,
    kind: ArtifactKind,
    path: &Path,
) -> Result<Digests, StepError> {
    let found = digests(path).map_err(StepError::machine("failed to read an artifact"))?;
    if callback.backlog.takes_artifact(found.size_bytes) {
        let bytes = std::fs::read(path).map_err(StepError::machine("failed to read an artifact"))?;
        callback.backlog.report(BatchedReport::Artifact(InlineArtifact { kind, bytes })).await?;
    } else {
        let begin = UploadBegin { kind, size_bytes: found.size_bytes, sha256: found.sha256 };
        Box::pin(put(&callback.direct(), begin, path)).await?;
    }
    Ok(found)
}

/// Uploads an artifact of a rejected batch. Its original file may be gone.
pub(crate) async fn upload_bytes(callback: &Callback, artifact: &InlineArtifact) -> Result<(), StepError> {
    let InlineArtifact { kind, bytes } = artifact;
    let file = tempfile::NamedTempFile::new()
        .and_then(|file| std::fs::write(file.path(), bytes).map(|()| file))
        .map_err(StepError::machine("failed to save an artifact"))?;
    let begin = UploadBegin { kind: *kind, size_bytes: bytes.len() as u64, sha256: Sha256Digest::of(bytes) };
    put(callback, begin, file.path()).await
}

async fn put(callback: &Callback, begin: UploadBegin, path: &Path) -> Result<(), StepError> {
    let name = begin.kind.as_str();
    let send = || async {
        let answer: UploadAnswer = callback.post("artifacts", &begin).await?;
        Ok(transfers::put(callback.http(), &answer.request, path, begin.size_bytes).await)
    };
    retry(&format!("upload the {name} artifact"), UPLOAD_PAUSE_MAX, send).await?;
    callback.tell(Method::POST, &format!("artifacts/{name}/commit"), &serde_json::json!({})).await
}

/// Downloads an artifact and checks its digest.
pub(crate) async fn download(
    callback: &Callback,
    kind: ArtifactKind,
    to: &Path,
    sha256: Sha256Digest,
) -> Result<(), StepError> {
    let name = kind.as_str();
    let fetch = || async {
        let answer: Option<UploadAnswer> = callback.find(&format!("artifacts/{name}")).await?;
        let answer = answer.ok_or_else(|| {
            StepError::Permanent(format!("the plan's {name} artifact is missing; start a new run"))
        })?;
        Ok(transfers::get(callback.http(), &answer.request, to).await)
    };
    retry(&format!("download the {name} artifact"), DOWNLOAD_PAUSE_MAX, fetch).await?;
    if digests(to).map_err(StepError::machine("failed to read an artifact"))?.sha256 == sha256 {
        return Ok(());
    }
    Err(StepError::Permanent(format!(
        "the {name} differs from the approved artifact: it was corrupted or replaced in the object store. Nothing was \
         applied; start a new run"
    )))
}

/// Repeats a transfer while it returns the inner error, and fails with the last one.
async fn retry<F>(what: &str, pause_max: Duration, transfer: impl Fn() -> F) -> Result<(), StepError>
where
    F: Future<Output = Result<Result<(), String>, StepError>>,
{
    let (mut pauses, mut attempt) = (Pauses::up_to(pause_max), 1);
    while let Err(reason) = transfer().await? {
        if attempt == TRIES {
            return Err(StepError::Transient(format!("failed to {what}: {reason}")));
        }
        tracing::warn!(attempt, %reason, "failed to {what}; retrying");
        pauses.pause().await;
        attempt += 1;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use plumbline_formats::protocol::Presigned;

    use super::*;

    #[tokio::test]
    async fn a_transfer_that_keeps_failing_names_the_host_and_the_status_but_no_signature() {
        let proxy = axum::Router::new().fallback(async |_: bytes::Bytes| http::StatusCode::PAYLOAD_TOO_LARGE);
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/plan?signature=secret", listener.local_addr().unwrap());
        tokio::spawn(async { axum::serve(listener, proxy).await });
        let (http, file) = (crate::callback::client(&url).unwrap(), tempfile::NamedTempFile::new().unwrap());
        let to = Presigned { method: "PUT".into(), url, headers: std::collections::BTreeMap::new() };
        let send = || async { Ok(transfers::put(&http, &to, file.path(), 0).await) };

        let error = retry("upload it", Duration::ZERO, send).await.unwrap_err();

        assert_eq!(error.to_string(), "failed to upload it: 127.0.0.1 returned 413 Payload Too Large");
    }
}
