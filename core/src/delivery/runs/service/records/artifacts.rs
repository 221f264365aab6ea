//! Named outputs of runs: executors upload large ones straight to the object store. People download them: `downloads`.

use std::time::Duration;

use crate::Deps;
pub(crate) use crate::delivery::runs::store::artifacts::find;
use crate::delivery::runs::store::artifacts::{NewArtifact, Upload};
use crate::delivery::runs::{RunError, store};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BlobId, RunId};
use crate::formats::protocol::batches::InlineArtifact;
use crate::formats::protocol::{ArtifactKind, Presigned, RunPhase, UploadBegin};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query};
use crate::platform::ports::{self, UploadTerms};
use crate::state_backend::tfstates::service::{StrayFile, quarantine_stray};

const ARTIFACT_BYTES_MAX: u64 = 1 << 30;
/// Below the time limit of a request.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Which phase may upload a kind.
fn belongs_to(kind: ArtifactKind) -> RunPhase {
    match kind {
        ArtifactKind::PlanFile
        | ArtifactKind::PlanText
        | ArtifactKind::PlanJson
        | ArtifactKind::PlanJsonRedacted
        | ArtifactKind::PlanViews
        | ArtifactKind::LockFile
        | ArtifactKind::GateResults
        | ArtifactKind::Costs
        | ArtifactKind::WorkingDirectory => RunPhase::Plan,
        ArtifactKind::Outputs | ArtifactKind::ErroredState => RunPhase::Apply,
    }
}

fn content_type(kind: ArtifactKind) -> &'static str {
    match kind {
        ArtifactKind::PlanFile => "application/octet-stream",
        ArtifactKind::WorkingDirectory => "application/gzip",
        ArtifactKind::PlanText | ArtifactKind::LockFile => "text/plain; charset=utf-8",
        ArtifactKind::PlanJson
        | ArtifactKind::PlanJsonRedacted
        | ArtifactKind::Outputs
        | ArtifactKind::ErroredState
        | ArtifactKind::GateResults
        | ArtifactKind::Costs => "application/json",
        ArtifactKind::PlanViews => "application/x-ndjson",
    }
}

/// Asks for a URL to upload an artifact. The same request again gives a fresh URL; other content is refused.
pub async fn begin(
    deps: &Deps,
    caller: &ExecutorCaller,
    upload: &UploadBegin,
) -> Result<Presigned, RunError> {
    let new = [describe(deps, caller, upload)?];
    let declared = declare(deps, caller, &new).await?;
    Ok(deps.blobs.presign_put(&declared[0].key, &new[0].terms, deps.limits.upload_url_age).await?)
}

/// Stores and commits artifacts that came with a request. The same content again is accepted.
pub(crate) async fn put_all(
    deps: &Deps,
    caller: &ExecutorCaller,
    files: Vec<InlineArtifact>,
) -> Result<(), RunError> {
    if files.is_empty() {
        return Ok(());
    }
    let mut new: Vec<NewArtifact> = Vec::new();
    for InlineArtifact { kind, bytes } in &files {
        if new.iter().any(|earlier| earlier.kind == *kind) {
            return Err(RunError::Artifact { kind: kind.as_str(), reason: "occurs twice in the request" });
        }
        let upload =
            UploadBegin { kind: *kind, size_bytes: bytes.len() as u64, sha256: Sha256Digest::of(bytes) };
        new.push(describe(deps, caller, &upload)?);
    }
    // Before the writes, so that a crash after them leaves no unknown object.
    let declared = declare(deps, caller, &new).await?;
    let mut writes = Vec::new();
    for (file, upload) in files.into_iter().zip(&declared) {
        writes.push(write(deps, &upload.key, file));
    }
    futures::future::try_join_all(writes).await?;
    store::artifacts::commit(&deps.db.conn().await?, &declared).await?;
    for (artifact, upload) in new.iter().zip(&declared) {
        quarantine_errored(deps, caller, artifact.kind, &upload.key).await;
    }
    Ok(())
}

/// A failure is a rejection, after which the executor uploads the file itself, with limited retries. It would retry a server
/// error until its time limit, and could report nothing else meanwhile.
async fn write(deps: &Deps, key: &str, file: InlineArtifact) -> Result<(), RunError> {
    let kind = file.kind.as_str();
    let put = deps.blobs.put(key, file.bytes.into(), content_type(file.kind));
    let error = match tokio::time::timeout(WRITE_TIMEOUT, put).await {
        Ok(Ok(())) => return Ok(()),
        Ok(Err(error)) => error.to_string(),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::warn!(artifact = kind, %error, "failed to store an artifact");
    Err(RunError::Artifact { kind, reason: "could not be written to the object store" })
}

fn describe(deps: &Deps, caller: &ExecutorCaller, upload: &UploadBegin) -> Result<NewArtifact, RunError> {
    let kind = upload.kind.as_str();
    if belongs_to(upload.kind) != caller.phase {
        return Err(RunError::Artifact { kind, reason: "cannot be uploaded in this phase" });
    }
    if upload.size_bytes > ARTIFACT_BYTES_MAX {
        return Err(RunError::Artifact { kind, reason: "exceeds the 1 GiB size limit" });
    }
    // Not the lease token, which a restored database can issue again.
    let blob_id: BlobId = deps.ids.mint();
    let key = format!("runs/{}/{}/{blob_id}/{kind}", caller.business_unit_id, caller.run_id);
    let terms = UploadTerms {
        size_bytes: upload.size_bytes,
        sha256: upload.sha256,
        content_type: content_type(upload.kind).into(),
    };
    Ok(NewArtifact { blob_id, id: deps.ids.mint(), kind: upload.kind, key, terms })
}

/// Returns one upload for each artifact, in order.
async fn declare(deps: &Deps, caller: &ExecutorCaller, new: &[NewArtifact]) -> Result<Vec<Upload>, RunError> {
    let conn = deps.db.conn().await?;
    let declared = store::artifacts::begin(&conn, caller, new, deps.limits.upload_url_age).await?;
    if declared.len() != new.len() {
        return Err(RunError::LeaseLost);
    }
    for (first, now) in declared.iter().zip(new) {
        if (first.size_bytes, first.sha256) != (now.terms.size_bytes, now.terms.sha256) {
            let kind = now.kind.as_str();
            return Err(RunError::Artifact {
                kind,
                reason: "this attempt already declared different content",
            });
        }
    }
    Ok(declared)
}

/// The bytes are uploaded: the object store confirms it.
pub async fn commit(deps: &Deps, caller: &ExecutorCaller, kind: ArtifactKind) -> Result<(), RunError> {
    let missing = RunError::Artifact { kind: kind.as_str(), reason: "has not been uploaded" };
    let upload = store::artifacts::find_upload(&deps.db.conn().await?, caller, kind).await?;
    let Some(upload) = upload else { return Err(missing) };
    if !ports::holds(&*deps.blobs, &upload.key, upload.size_bytes, upload.sha256).await? {
        return Err(missing);
    }
    store::artifacts::commit(&deps.db.conn().await?, std::slice::from_ref(&upload)).await?;
    quarantine_errored(deps, caller, kind, &upload.key).await;
    Ok(())
}

async fn quarantine_errored(deps: &Deps, caller: &ExecutorCaller, kind: ArtifactKind, key: &str) {
    // Without the copy, the file is still an artifact of the run, whose failure blocks the workspace.
    if kind == ArtifactKind::ErroredState
        && let Err(error) =
            quarantine_stray(deps, caller.workspace_id, StrayFile::Errored(caller.run_id, key)).await
    {
        tracing::warn!(run.id = %caller.run_id, %error, "failed to quarantine the errored state");
    }
}

/// Refuses unless this attempt has uploaded each kind, with the given digest if one is given.
pub(crate) async fn require_committed(
    query: &impl Query,
    caller: &ExecutorCaller,
    wanted: &[(ArtifactKind, Option<Sha256Digest>)],
) -> Result<(), RunError> {
    let committed = store::artifacts::committed(query, caller).await?;
    for (kind, digest) in wanted {
        let kind = kind.as_str();
        let Some((_, uploaded)) = committed.iter().find(|(found, _)| found == kind) else {
            return Err(RunError::Artifact { kind, reason: "has not been uploaded" });
        };
        if digest.is_some() && digest != uploaded {
            return Err(RunError::Artifact { kind, reason: "does not match the reported checksum" });
        }
    }
    Ok(())
}

pub(crate) async fn has(query: &impl Query, run: RunId, kind: ArtifactKind) -> Result<bool, DbError> {
    Ok(find(query, run, kind).await?.is_some())
}

/// A URL for an apply to read the approved plan, its lock file or its working directory.
pub async fn for_apply(
    deps: &Deps,
    caller: &ExecutorCaller,
    kind: ArtifactKind,
) -> Result<Presigned, RunError> {
    if caller.phase != RunPhase::Apply {
        return Err(RunError::NotFound("artifact for this run phase"));
    }
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, Some(caller.business_unit_id), caller.run_id).await?;
    let run = run.ok_or(RunError::NotFound("run"))?;
    let wanted = match kind {
        ArtifactKind::PlanFile => run.plan_sha256,
        ArtifactKind::LockFile => run.lock_file_sha256,
        ArtifactKind::WorkingDirectory => run.working_directory_sha256,
        _ => return Err(RunError::NotFound("artifact for this run phase")),
    };
    let found = find(&conn, caller.run_id, kind).await?.filter(|found| found.sha256 == wanted);
    drop(conn);
    let found = found.ok_or(RunError::NotFound("artifact"))?;
    Ok(deps.blobs.presign_get(&found.key, deps.limits.download_url_age).await?)
}
