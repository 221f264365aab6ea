//! Lets a client read the response to an upload that failed before all of it was sent.
//!
//! Closing a connection with unread data resets it. The client would then report a broken pipe, and a proxy a 502.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::Response;
use futures::StreamExt as _;
use plumbline_api::problem::Problem;

/// How long the rest of an upload is read and discarded.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_BYTES_MAX: usize = 64 << 10;

pub(crate) fn malformed(detail: String) -> Problem {
    Problem::new(StatusCode::BAD_REQUEST, "malformed-request", "The upload is invalid", detail)
}

/// Responds only after the request's body has ended.
pub(crate) async fn read_whole_upload(request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let mut chunks = body.into_data_stream().fuse();
    let (sender, receiver) = futures::channel::mpsc::channel(0);
    let pass_on = async {
        // It fails if the handler drops the body.
        let _ = chunks.by_ref().map(Ok).forward(sender).await;
        std::future::pending().await
    };
    // The response is read first, because a relayed one can end with the request that it belongs to.
    let respond = async {
        let response = next.run(Request::from_parts(parts, Body::from_stream(receiver))).await;
        let (mut parts, body) = response.into_parts();
        parts.headers.remove(header::CONTENT_LENGTH);
        Response::from_parts(parts, Body::from(to_bytes(body, RESPONSE_BYTES_MAX).await.unwrap_or_default()))
    };
    let response = tokio::select! {
        response = respond => response,
        never = pass_on => never,
    };
    let discard = async { while let Some(Ok(_)) = chunks.next().await {} };
    let _ = tokio::time::timeout(DISCARD_TIMEOUT, discard).await;
    response
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;
    use std::sync::Arc;

    use axum::Router;
    use plumbline_core::platform::ports::BlobStore as _;
    use plumbline_s3::{Keys, RelayKey, S3Store};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::{TcpListener, TcpSocket, TcpStream};

    use super::*;
    use crate::{directory, objects, signed_urls};

    /// More than the buffers of two sockets hold.
    const UPLOAD_BYTES: usize = 32 << 20;

    async fn serve(router: Router) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async { axum::serve(listener, router).await });
        address
    }

    /// Returns the relay's address, and the path of an upload that it has issued.
    async fn relay_to(store: SocketAddr) -> (SocketAddr, String) {
        let (endpoint, key) = (format!("http://{store}"), RelayKey::new("secret"));
        let relay = serve(objects::router(format!("{endpoint}/bucket"), key.clone()).unwrap()).await;
        let keys = Keys {
            endpoint,
            region: "us-east-1".into(),
            bucket: "bucket".into(),
            access_key_id: "id".into(),
            secret_access_key: "secret".into(),
        };
        let store = S3Store::with_keys(&keys).relayed_by(objects::PATH, key);
        (relay, store.presign_staging_put("staging/a", Duration::from_secs(60)).await.unwrap().url)
    }

    /// Sends the whole body before it reads, so a reset always fails it.
    async fn expect_refusal(server: SocketAddr, path: &str, status: u16, cause: &str) {
        let mut stream = TcpStream::connect(server).await.unwrap();
        let head = format!(
            "PUT {path} HTTP/1.1\r\nHost: {server}\r\nConnection: close\r\nContent-Length: {UPLOAD_BYTES}\r\n\r\n"
        );
        stream.write_all(head.as_bytes()).await.unwrap();
        stream.write_all(&vec![0; UPLOAD_BYTES]).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        assert!(
            response.starts_with(&format!("HTTP/1.1 {status} ")) && response.contains(cause),
            "{response}"
        );
    }

    #[tokio::test]
    async fn a_large_upload_that_the_server_refuses_gets_the_status_and_the_cause() {
        // It has a port, but does not listen.
        let store = TcpSocket::new_v4().unwrap();
        store.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let (relay, path) = relay_to(store.local_addr().unwrap()).await;
        expect_refusal(relay, &path, 503, "Connection refused").await;
        expect_refusal(relay, &path.replace("staging/a", "staging/b"), 404, "not-found").await;

        let root = tempfile::tempdir().unwrap();
        let server =
            serve(signed_urls::router(Arc::new(directory::without_urls(root.path())), [[1; 32]].iter()));
        expect_refusal(server.await, "/blobs/a", 403, "signature").await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_large_upload_that_the_store_refuses_without_reading_it_gets_the_stores_response() {
        let store = serve(Router::new().fallback(async || (StatusCode::FORBIDDEN, "AccessDenied"))).await;
        let (relay, path) = relay_to(store).await;
        // The store's response and its reset reach the relay in either order.
        for _ in 0..5 {
            expect_refusal(relay, &path, 403, "AccessDenied").await;
        }
    }
}
