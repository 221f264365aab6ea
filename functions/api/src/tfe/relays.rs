//! Transfers for clients that would send their API token to a presigned URL, which Amazon S3 rejects.
//!
//! An upload that starts a run is relayed too, because the object store would not report its arrival.
//! Other clients get presigned URLs, because on Lambda a relayed body must fit one event or response.

use std::time::Duration;

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use futures::StreamExt as _;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::RunError;
use plumbline_core::orchestration::remote_requests;
use plumbline_core::platform::ports::{BlobError, PartWriter, STAGED_BYTES_MAX};
use plumbline_core::platform::secrets::SealError;
use plumbline_core::platform::staging_tokens;

use super::requests::is_client;
use super::{Access, PREFIX, Route, Subject, handler};
use crate::body::{Path, invalid_field};
use crate::problem::Problem;

const IDLE_TIMEOUT: Duration = Duration::from_secs(300);
const PIECE_BYTES: u64 = 2 << 20;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("PUT", "/uploads/{id}", Access::Open, Subject::Listed, handler!(upload))]
}

/// terrasnek and Terraform before 1.6 send their token when they upload code.
pub(super) fn sends_token_with_code(headers: &HeaderMap) -> bool {
    let version = headers.get("terraform-version").and_then(|value| value.to_str().ok());
    let mut numbers = version.unwrap_or_default().split('.').map_while(|part| part.parse::<u32>().ok());
    numbers.next().zip(numbers.next()).is_some_and(|version| version < (1, 6))
        || is_client(headers, "terrasnek")
}

/// pytfe sends its token when it uploads a state, and when it follows the redirect to a plan.
pub(super) fn is_pytfe(headers: &HeaderMap) -> bool {
    is_client(headers, "pytfe/")
}

pub(super) fn upload_url(deps: &Deps, token: Result<String, SealError>) -> Result<String, Problem> {
    let token = token.map_err(|error| Problem::internal(&error))?;
    Ok(format!("{}{PREFIX}/uploads/{token}", deps.public_url.trim_end_matches('/')))
}

/// Streams an object. It does not authorize. The first piece is read before the response starts, so that a missing
/// object is an error document and not an aborted body.
pub(super) async fn download(deps: &Deps, key: String) -> Result<Body, RunError> {
    let first = deps.blobs.get_part(&key, 0..PIECE_BYTES).await?;
    let start = (deps.blobs.clone(), key, first.len() as u64);
    let rest = futures::stream::try_unfold(start, |(blobs, key, offset)| async move {
        let piece = blobs.get_part(&key, offset..offset + PIECE_BYTES).await?;
        let end = offset + piece.len() as u64;
        Ok::<_, BlobError>((end > offset).then_some((piece, (blobs, key, end))))
    });
    Ok(Body::from_stream(futures::stream::iter([Ok(first)]).chain(rest)))
}

async fn upload(State(deps): State<Deps>, Path(token): Path<String>, body: Body) -> Result<(), Problem> {
    let key = staging_tokens::verify(&deps.keys, &token).ok_or_else(|| Problem::not_found("upload"))?;
    let mut writer = deps.blobs.begin_parts(&key, "application/octet-stream").await.map_err(not_stored)?;
    if let Err(problem) = copy(body, &mut *writer).await {
        if let Err(error) = writer.abort().await {
            tracing::warn!(%error, "failed to abort a relayed upload");
        }
        return Err(problem);
    }
    writer.finish().await.map_err(not_stored)?;
    Ok(remote_requests::queue_run(&deps, &key).await?)
}

async fn copy(body: Body, writer: &mut dyn PartWriter) -> Result<(), Problem> {
    let interrupted = || invalid_field("upload", "was interrupted; run the command again");
    let (mut chunks, mut size_bytes) = (body.into_data_stream(), 0);
    while let Some(chunk) =
        tokio::time::timeout(IDLE_TIMEOUT, chunks.next()).await.map_err(|_| interrupted())?
    {
        let chunk = chunk.map_err(|_| interrupted())?;
        size_bytes += chunk.len() as u64;
        if size_bytes > STAGED_BYTES_MAX {
            let detail = format!("An upload can have at most {} MiB.", STAGED_BYTES_MAX >> 20);
            let problem = Problem::new(
                StatusCode::PAYLOAD_TOO_LARGE,
                "body-too-large",
                "The body is too large",
                detail,
            );
            return Err(problem.with("bytes_max", STAGED_BYTES_MAX));
        }
        writer.write(chunk).await.map_err(not_stored)?;
    }
    Ok(())
}

fn not_stored(error: BlobError) -> Problem {
    match error {
        BlobError::Conflict(_) => invalid_field("upload", "was already sent with different content"),
        other => RunError::from(other).into(),
    }
}
