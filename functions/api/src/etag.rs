//! Validators: `ETag` with `If-None-Match` where people poll, `If-Match` where they edit.
//!
//! Something with a version has the strong tag `"v<version>"`; anything else has a weak tag made of its content.

use axum::body::{Bytes, to_bytes};
use axum::extract::{FromRequestParts, MatchedPath, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::formats::digest::Sha256Digest;
use serde::Serialize;

use crate::problem::Problem;

/// The paths that clients poll. [`revalidate`] tags their GET responses.
pub(crate) const POLLED: [&str; 4] =
    ["/api/v1/instances/{id}", "/api/v1/runs/{id}", "/api/v1/runs/{id}/steps", "/api/v1/tasks/{id}"];

/// The tag of a version.
pub fn of_version(version: i32) -> String {
    format!("\"v{version}\"")
}

/// The body with its tag, or 304 if the caller has it. Without a version the tag is made of the body.
pub fn respond<T: Serialize>(
    headers: &HeaderMap,
    body: &T,
    version: Option<i32>,
) -> Result<Response, Problem> {
    let bytes = serde_json::to_vec(body).map_err(|error| Problem::internal(&error))?;
    let tag = version.map_or_else(|| of_content(&bytes), of_version);
    Ok(tagged(headers, bytes.into(), &tag))
}

/// Middleware for the [`POLLED`] paths: tags a successful JSON response by its content, and replaces it with 304 if the
/// caller has it. The handler always runs, so a 304 is authorized like a 200.
pub(crate) async fn revalidate(request: Request, next: Next) -> Result<Response, Problem> {
    let path = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    if request.method() != Method::GET || !path.is_some_and(|path| POLLED.contains(&path)) {
        return Ok(next.run(request).await);
    }
    let headers = request.headers().clone();
    let response = next.run(request).await;
    if response.status() != StatusCode::OK || response.headers().contains_key(header::ETAG) {
        return Ok(response);
    }
    // No limit is needed: the handler has already built the body in memory.
    let bytes =
        to_bytes(response.into_body(), usize::MAX).await.map_err(|error| Problem::internal(&error))?;
    let tag = of_content(&bytes);
    Ok(([(header::CACHE_CONTROL, "private, no-cache")], tagged(&headers, bytes, &tag)).into_response())
}

fn of_content(bytes: &[u8]) -> String {
    format!("W/\"{}\"", &Sha256Digest::of(bytes).to_string()[..32])
}

fn tagged(headers: &HeaderMap, json: Bytes, tag: &str) -> Response {
    let value = HeaderValue::from_str(tag).expect("digits and hex are visible ASCII");
    let response = if has(headers, header::IF_NONE_MATCH, tag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        ([(header::CONTENT_TYPE, "application/json")], json).into_response()
    };
    ([(header::ETAG, value)], response).into_response()
}

/// Whether a header lists the tag, or anything (`*`). Compared weakly: `W/` does not count.
fn has(headers: &HeaderMap, name: HeaderName, tag: &str) -> bool {
    let strong = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    headers
        .get_all(name)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .any(|listed| listed.trim() == "*" || strong(listed) == strong(tag))
}

/// The version that an edit was made against. Without `If-Match` an edit is refused: it could undo another's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IfMatch {
    /// `None` is `*`: whatever it is now.
    pub version: Option<i32>,
}

impl FromRequestParts<Deps> for IfMatch {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _deps: &Deps) -> Result<Self, Problem> {
        let Some(value) = parts.headers.get(header::IF_MATCH) else {
            return Err(Problem::new(
                StatusCode::PRECONDITION_REQUIRED,
                "precondition-required",
                "The If-Match header is required",
                "Fetch the resource and send its ETag in the If-Match header to avoid overwriting concurrent changes.",
            ));
        };
        let text = value.to_str().unwrap_or_default().trim();
        if text == "*" {
            return Ok(Self { version: None });
        }
        let version = text.strip_prefix("\"v").and_then(|text| text.strip_suffix('"')?.parse().ok());
        // A tag that we never gave out matches nothing.
        version.map(|version| Self { version: Some(version) }).ok_or_else(changed)
    }
}

impl IfMatch {
    /// Refuses unless the thing still has the version.
    pub fn check(self, current: i32) -> Result<(), Problem> {
        match self.version {
            Some(version) if version != current => Err(changed_to(current)),
            _ => Ok(()),
        }
    }
}

/// Somebody else changed it since it was read.
pub fn changed() -> Problem {
    Problem::new(
        StatusCode::PRECONDITION_FAILED,
        "changed-meanwhile",
        "The resource was modified concurrently",
        "Fetch the resource again, review the changes, and retry with the new ETag.",
    )
}

/// Like [`changed`], and reports the current version's tag.
pub(crate) fn changed_to(version: i32) -> Problem {
    changed().with("current_etag", of_version(version))
}
