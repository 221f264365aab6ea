//! Lambda's limit on a response. Exceeding it fails the invocation, and the client gets a 500 without a reason.

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use lambda_http::request::RequestContext;

use crate::problem::Problem;

/// 6 MiB, less room for the headers.
const ENCODED_BYTES_MAX: usize = (6 << 20) - (4 << 10);

/// Whether the request arrived as a Lambda event.
pub(crate) fn is_event(request: &Request) -> bool {
    request.extensions().get::<RequestContext>().is_some()
}

/// Marks a response that has been measured.
#[derive(Clone)]
struct Measured;

/// The response, or a problem if Lambda cannot return it.
pub(crate) async fn require_fit(mut response: Response) -> Result<Response, Problem> {
    if response.extensions_mut().insert(Measured).is_some() {
        return Ok(response);
    }
    let (parts, body) = response.into_parts();
    match Limited::new(body, ENCODED_BYTES_MAX).collect().await.map(http_body_util::Collected::to_bytes) {
        Ok(body) if encoded_bytes(&parts.headers, &body) <= ENCODED_BYTES_MAX => {
            Ok(Response::from_parts(parts, Body::from(body)))
        }
        Err(error) if !error.is::<LengthLimitError>() => Err(Problem::internal(&*error)),
        // Not a 5xx, which clients retry.
        Ok(_) | Err(_) => Err(Problem::new(
            StatusCode::PAYLOAD_TOO_LARGE,
            "response-too-large",
            "The response is too large",
            "Once encoded, the response exceeds the 6 MiB that AWS Lambda can return. Request a smaller page, make \
             the workspace's outputs smaller, or download the state or plan with plumb.",
        )),
    }
}

/// Text is returned as a JSON string, and anything else in base64.
fn encoded_bytes(headers: &HeaderMap, body: &[u8]) -> usize {
    let kind = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let is_text =
        kind.is_none_or(|kind| kind.starts_with("text/") || kind.contains("/json") || kind.contains("+json"));
    if !is_text || headers.contains_key(header::CONTENT_ENCODING) {
        return body.len().div_ceil(3) * 4;
    }
    let escaped = body.iter().map(|byte| match *byte {
        b'"' | b'\\' | b'\n' | b'\r' | b'\t' => 2_usize,
        other if other < b' ' => 6,
        _ => 1,
    });
    escaped.sum()
}
