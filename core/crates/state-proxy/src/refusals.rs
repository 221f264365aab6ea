//! Why a store, proxy or relay refused a request. No text from here contains its URL, which may be signed.

use std::time::Duration;

use plumbline_formats::text::truncate;
use reqwest::header::CONTENT_LENGTH;
use reqwest::{Body, Request, RequestBuilder, Response};
use serde_json::Value;

/// A smaller body is written at once, before any response.
const STREAMED_BYTES_MIN: usize = 64 << 10;
/// How long the receiver has to repeat a refusal, or to send its body.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(3);
const BODY_BYTES_MAX: usize = 64 << 10;
const CAUSE_CHARS_MAX: usize = 300;

/// Sends a request. The error is the reason why it got no response.
///
/// A receiver that refuses a large body without reading it resets the connection, which can lose its response. It repeats that
/// response for the headers alone, and stores nothing.
pub async fn send(request: RequestBuilder) -> Result<Response, String> {
    let (http, request) = request.build_split();
    let request = request.map_err(|error| plumbline_http::root_cause(&error))?;
    let headers_only = without_body(&request);
    let error = match http.execute(request).await {
        Ok(response) => return Ok(response),
        Err(error) => error,
    };
    if error.is_connect() {
        if let Some(url) = error.url().cloned()
            && let Some(proxy) = plumbline_http::proxy_for(&url)
            && let Ok(Some(status)) =
                tokio::task::spawn_blocking(move || plumbline_http::tunnel_refusal(proxy, &url)).await
        {
            return Err(format!("the proxy in HTTPS_PROXY returned {status}"));
        }
    } else if let Some(request) = headers_only.filter(|_| !error.is_timeout())
        && let Ok(response) = http.execute(request).await
        && !response.status().is_success()
    {
        return Ok(response);
    }
    Err(plumbline_http::root_cause(&error))
}

/// The status of a refusal, with the error code of a store or the detail of a Plumbline server. Any other text can quote the URL.
pub(crate) async fn describe(mut response: Response) -> String {
    let body =
        tokio::time::timeout(REFUSAL_TIMEOUT, plumbline_http::read_body(&mut response, BODY_BYTES_MAX)).await;
    let body = body.ok().and_then(Result::ok).flatten().unwrap_or_default();
    match cause(&String::from_utf8_lossy(&body)) {
        Some(cause) => format!("{}: {}", response.status(), truncate(&cause, CAUSE_CHARS_MAX)),
        None => response.status().to_string(),
    }
}

fn cause(body: &str) -> Option<String> {
    if let Ok(problem) = serde_json::from_str::<Value>(body) {
        let is_ours = problem["type"].as_str()?.starts_with("urn:plumbline:problem:");
        return problem["detail"]
            .as_str()
            .filter(|_| is_ours)
            .map(|detail| detail.trim_end_matches('.').to_owned());
    }
    let code = body.split_once("<Code>")?.1.split_once("</Code>")?.0;
    code.chars().all(|c| c.is_ascii_alphanumeric()).then(|| code.to_owned())
}

/// The request with a body that never arrives. `None` unless its own body is large.
fn without_body(request: &Request) -> Option<Request> {
    let declared = || request.headers().get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok();
    let length: usize = request.body()?.as_bytes().map(<[u8]>::len).or_else(declared)?;
    (length >= STREAMED_BYTES_MIN).then(|| {
        let mut copy = Request::new(request.method().clone(), request.url().clone());
        copy.headers_mut().clone_from(request.headers());
        copy.headers_mut().insert(CONTENT_LENGTH, length.into());
        *copy.body_mut() = Some(Body::wrap_stream(futures::stream::pending::<std::io::Result<Vec<u8>>>()));
        *copy.timeout_mut() = Some(REFUSAL_TIMEOUT);
        copy
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use plumbline_formats::protocol::Presigned;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use crate::transfers;

    /// Responds after the first bytes of each request, and closes the connection without reading the rest.
    async fn refuse(status: &'static str, body: &'static str) -> String {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let _ = stream.read(&mut [0; 4096]).await;
                let response = format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                let _ = stream.write_all(response.as_bytes()).await;
            }
        });
        url
    }

    #[tokio::test]
    async fn an_upload_that_is_refused_unread_reports_the_status_and_cause_but_not_the_url() {
        let (file, size_bytes) = (tempfile::NamedTempFile::new().unwrap(), 32 << 20);
        file.as_file().set_len(size_bytes).unwrap();
        let http = reqwest::Client::builder().no_proxy().build().unwrap();
        let of_store =
            "<Error><Code>SignatureDoesNotMatch</Code><SignatureProvided>secret</SignatureProvided></Error>";
        let of_relay = r#"{"type": "urn:plumbline:problem:unavailable", "detail": "The store is down."}"#;
        for (status, body, cause) in [
            ("403 Forbidden", "<html>Access to /plan?signature=secret is denied</html>", ""),
            ("403 Forbidden", of_store, ": SignatureDoesNotMatch"),
            ("503 Service Unavailable", of_relay, ": The store is down"),
        ] {
            let url = format!("{}/plan?signature=secret", refuse(status, body).await);
            let to = Presigned { method: "PUT".into(), url, headers: BTreeMap::new() };

            let error = transfers::put(&http, &to, file.path(), size_bytes).await.unwrap_err();

            assert_eq!(error, format!("127.0.0.1 returned {status}{cause}"));
        }
    }

    #[tokio::test]
    async fn a_proxy_that_refuses_a_tunnel_is_asked_for_its_status() {
        for (status, expected) in [("403 Forbidden", Some(403)), ("200 OK", None)] {
            let (proxy, url) = (refuse(status, "").await, "https://store.test/plan".parse().unwrap());
            let refusal = tokio::task::spawn_blocking(move || plumbline_http::tunnel_refusal(proxy, &url));
            assert_eq!(refusal.await.unwrap().map(|status| status.as_u16()), expected);
        }
    }
}
