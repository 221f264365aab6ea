//! Serves signed URLs for a store that has none of its own: a directory, Azure or GCS. Objects are streamed in both directions.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, RawQuery, State};
use axum::handler::Handler as _;
use axum::http::{StatusCode, header};
use axum::middleware::from_fn;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures::StreamExt as _;
use plumbline_api::problem::Problem;
use plumbline_core::formats::digest::Sha256Hasher;
use plumbline_core::platform::adapters::{DirectoryStore, Grant, GrantError};
use plumbline_core::platform::ports::{BlobError, BlobStore};

use crate::refusals::{malformed, read_whole_upload};

/// The path below which objects are served.
pub(crate) const PATH: &str = "/blobs";

/// Each chunk is one request to a remote store.
const CHUNK_BYTES: u64 = 2 << 20;
/// A client that sends nothing for this long loses its upload, and the temporary file is deleted.
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

/// Signs URLs below `base_url`. It never reads its directory.
pub(crate) fn signer(base_url: &str, key: [u8; 32]) -> DirectoryStore {
    DirectoryStore::new("", base_url, key)
}

/// Accepts URLs that any of `keys` signed, because replicas use different root keys during a rotation.
pub(crate) fn router<'a>(objects: Arc<dyn BlobStore>, keys: impl Iterator<Item = &'a [u8; 32]>) -> Router {
    let signers = keys.map(|key| signer("", *key)).collect();
    Router::new()
        .route(&format!("{PATH}/{{*key}}"), get(download).put(upload.layer(from_fn(read_whole_upload))))
        .with_state(Arc::new(Served { objects, signers }))
}

struct Served {
    objects: Arc<dyn BlobStore>,
    signers: Vec<DirectoryStore>,
}

impl Served {
    fn verify(&self, method: &str, key: &str, query: Option<&str>) -> Result<Grant, GrantError> {
        let now = chrono::Utc::now().timestamp();
        let mut results =
            self.signers.iter().map(|one| one.verify(method, key, query.unwrap_or_default(), now));
        results
            .find(|result| !matches!(result, Err(GrantError::BadSignature)))
            .unwrap_or(Err(GrantError::BadSignature))
    }
}

async fn download(
    State(served): State<Arc<Served>>,
    Path(key): Path<String>,
    RawQuery(query): RawQuery,
) -> Result<Response, Rejection> {
    served.verify("GET", &key, query.as_deref())?;
    let size_bytes = served.objects.size(&key).await?.ok_or_else(|| BlobError::NotFound(key.clone()))?;
    let length = size_bytes.to_string();
    // Objects contain users' text, and share their origin with the API.
    let headers = [
        (header::CONTENT_LENGTH, length.as_str()),
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CONTENT_DISPOSITION, "attachment"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CONTENT_SECURITY_POLICY, "sandbox"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    let chunks = futures::stream::iter(0..size_bytes.div_ceil(CHUNK_BYTES)).then(move |number| {
        let (objects, key, start) = (Arc::clone(&served.objects), key.clone(), number * CHUNK_BYTES);
        async move { objects.get_part(&key, start..size_bytes.min(start + CHUNK_BYTES)).await }
    });
    Ok((headers, Body::from_stream(chunks)).into_response())
}

async fn upload(
    State(served): State<Arc<Served>>,
    Path(key): Path<String>,
    RawQuery(query): RawQuery,
    body: Body,
) -> Result<(), Rejection> {
    let grant = served.verify("PUT", &key, query.as_deref())?;
    // A writer that is dropped leaves no object.
    let mut writer = served.objects.begin_parts(&key, "application/octet-stream").await?;
    let (mut chunks, mut hasher, mut size_bytes) = (body.into_data_stream(), Sha256Hasher::default(), 0);
    while let Some(chunk) =
        tokio::time::timeout(IDLE_TIMEOUT, chunks.next()).await.map_err(|_| Rejection::Interrupted)?
    {
        let chunk = chunk.map_err(|_| Rejection::Interrupted)?;
        size_bytes += chunk.len() as u64;
        if size_bytes > grant.size_bytes {
            return Err(GrantError::OtherBytes.into());
        }
        hasher.update(&chunk);
        writer.write(chunk).await?;
    }
    if !grant.accepts(size_bytes, hasher.finish()) {
        return Err(GrantError::OtherBytes.into());
    }
    Ok(writer.finish().await?)
}

enum Rejection {
    Grant(GrantError),
    Interrupted,
}

impl<E: Into<GrantError>> From<E> for Rejection {
    fn from(error: E) -> Self {
        Self::Grant(error.into())
    }
}

impl IntoResponse for Rejection {
    fn into_response(self) -> Response {
        let Self::Grant(error) = self else {
            return (StatusCode::REQUEST_TIMEOUT, "the upload was interrupted").into_response();
        };
        let detail = error.to_string();
        let problem = match error {
            GrantError::BadSignature | GrantError::Expired => {
                Problem::new(StatusCode::FORBIDDEN, "forbidden", "Permission denied", detail)
            }
            GrantError::OtherBytes => malformed(detail),
            GrantError::Store(BlobError::NotFound(_)) => Problem::not_found("object"),
            GrantError::Store(BlobError::Conflict(_)) => {
                Problem::new(StatusCode::CONFLICT, "artifact-refused", "The artifact was rejected", detail)
            }
            GrantError::Store(_) => {
                tracing::warn!(%error, "failed to serve a signed URL");
                Problem::unavailable("The object store failed. The server's log has the cause.")
            }
        };
        problem.into_response()
    }
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use axum::http::Request;
    use plumbline_core::formats::digest::Sha256Digest;
    use plumbline_core::platform::ports::UploadTerms;
    use tower::ServiceExt as _;

    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn a_signed_url_transfers_only_its_object_until_it_expires_even_with_a_previous_key() {
        let root = tempfile::tempdir().unwrap();
        let router = router(Arc::new(crate::directory::without_urls(root.path())), [[1; 32], [2; 32]].iter());
        let send = async |method: &str, url: &str, chunks: &'static [&'static str]| {
            let body =
                Body::from_stream(futures::stream::iter(chunks).map(|chunk| Ok::<_, std::io::Error>(*chunk)));
            let request = Request::builder().method(method).uri(url).body(body).unwrap();
            let response = router.clone().oneshot(request).await.unwrap();
            (response.status().as_u16(), to_bytes(response.into_body(), 1024).await.unwrap())
        };
        let store = DirectoryStore::new(root.path(), PATH, [2; 32]);
        let terms = UploadTerms {
            size_bytes: 4,
            sha256: Sha256Digest::of(b"abcd"),
            content_type: "text/plain".into(),
        };
        let put = store.presign_put("a/b", &terms, MINUTE).await.unwrap().url;
        let get = store.presign_get("a/b", MINUTE).await.unwrap().url;

        assert_eq!(send("PUT", &put, &["ab"]).await.0, 400);
        assert_eq!(send("PUT", &put, &["ab", "cx"]).await.0, 400);
        assert_eq!(send("PUT", &put, &["abcd", "e"]).await.0, 400);
        assert_eq!(send("GET", &get, &[]).await.0, 404);
        assert_eq!(std::fs::read_dir(root.path().join("~incoming")).unwrap().count(), 0);
        for _ in 0..2 {
            assert_eq!(send("PUT", &put, &["ab", "cd"]).await.0, 200);
        }
        assert_eq!(send("GET", &get, &[]).await, (200, "abcd".into()));

        let expired = store.presign_get("a/b", Duration::ZERO).await.unwrap().url;
        let foreign =
            DirectoryStore::new(root.path(), PATH, [3; 32]).presign_get("a/b", MINUTE).await.unwrap().url;
        for url in [expired, foreign, put, get.replace("a/b", "a/c"), format!("{PATH}/a/b")] {
            assert_eq!(send("GET", &url, &[]).await.0, 403, "{url}");
        }
        assert_eq!(send("PUT", &get, &[]).await.0, 403);

        let staging = store.presign_staging_put("staging/a", MINUTE).await.unwrap().url;
        assert_eq!(send("PUT", &staging.replace("size=", "size=9"), &["any"]).await.0, 403);
        assert_eq!(send("GET", &staging, &[]).await.0, 403);
        assert_eq!(send("PUT", &staging, &["any", "thing"]).await.0, 200);
        assert_eq!(store.get("staging/a").await.unwrap(), "anything");
    }
}
