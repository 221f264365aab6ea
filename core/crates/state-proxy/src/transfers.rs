//! Files on their way to and from signed URLs of the object store, piece by piece.

use std::path::Path;
use std::time::Duration;

use plumbline_formats::protocol::Presigned;
use reqwest::{Client, Method, RequestBuilder, Response, StatusCode};
use tokio::io::AsyncWriteExt as _;
use tokio_util::io::ReaderStream;

use crate::refusals;

/// One transfer of a large body.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(900);
const PIECE_BYTES: usize = 256 << 10;

/// Sends a file to a signed URL.
pub async fn put(http: &Client, to: &Presigned, path: &Path, size_bytes: u64) -> Result<(), String> {
    let file = tokio::fs::File::open(path).await.map_err(|error| error.to_string())?;
    put_file(http, to, file, size_bytes).await
}

/// [`put`] for an open file.
pub async fn put_file(
    http: &Client,
    to: &Presigned,
    file: tokio::fs::File,
    size_bytes: u64,
) -> Result<(), String> {
    let mut request = signed(http, to)?.body(reqwest::Body::wrap_stream(pieces(file)));
    if !to.headers.keys().any(|name| name.eq_ignore_ascii_case("content-length")) {
        request = request.header("content-length", size_bytes);
    }
    send(request, to, |status| status.is_success()).await.map(drop)
}

/// Reads a signed URL into a file.
pub async fn get(http: &Client, from: &Presigned, to: &Path) -> Result<(), String> {
    save(send(signed(http, from)?, from, |status| status == StatusCode::OK).await?, to).await
}

/// The error names the host, because a proxy may respond instead of the object store. The rest of the URL is secret.
async fn send(
    request: RequestBuilder,
    to: &Presigned,
    is_good: fn(StatusCode) -> bool,
) -> Result<Response, String> {
    let url = url::Url::parse(&to.url).ok();
    let host = url.as_ref().and_then(url::Url::host_str).unwrap_or("an invalid URL");
    match refusals::send(request).await {
        Ok(response) if is_good(response.status()) => Ok(response),
        Ok(response) => Err(format!("{host} returned {}", refusals::describe(response).await)),
        Err(cause) => Err(format!("the request to {host} failed: {cause}")),
    }
}

/// Writes a body to a file that only its owner can read.
pub async fn save(mut response: Response, to: &Path) -> Result<(), String> {
    let mut file = create_private(to).await.map_err(|error| error.to_string())?;
    while let Some(chunk) = response.chunk().await.map_err(|error| error.without_url().to_string())? {
        file.write_all(&chunk).await.map_err(|error| error.to_string())?;
    }
    file.flush().await.map_err(|error| error.to_string())
}

/// States hold secrets.
pub(crate) async fn create_private(path: &Path) -> std::io::Result<tokio::fs::File> {
    tokio::fs::OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path).await
}

/// A file as a request or response body.
pub fn pieces(file: tokio::fs::File) -> ReaderStream<tokio::fs::File> {
    ReaderStream::with_capacity(file, PIECE_BYTES)
}

/// The request that a presigned URL allows.
pub fn signed(http: &Client, request: &Presigned) -> Result<RequestBuilder, String> {
    let method = Method::from_bytes(request.method.as_bytes())
        .map_err(|_| "the presigned request has an invalid HTTP method".to_owned())?;
    let mut builder = http.request(method, &request.url).timeout(TRANSFER_TIMEOUT);
    for (name, value) in &request.headers {
        builder = builder.header(name, value);
    }
    Ok(builder)
}
