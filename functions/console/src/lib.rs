//! Serves the web console: the static files that `ui/` builds, with their security and cache headers.
//!
//! It has no database, no keys and no settings. The console itself uses only the public API.

mod files;
mod responses;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;

pub use files::Files;

/// First path segments of the other functions and the object stores.
/// A new one needs a route in `infra/aws/gateway.tf`.
const RESERVED: [&str; 6] = ["api", "executor", ".well-known", "metrics", "blobs", "objects"];
const INDEX: &str = "index.html";
/// The build writes the policy, because it contains the hashes of inline styles.
const POLICY: &str = "csp.txt";
const POLICY_WITHOUT_CONSOLE: &str = "default-src 'none'; frame-ancestors 'none'";
const NOT_BUILT: &str = "Plumbline is running, but it was built without the web console.

To get the console, run `make up` in a checkout, use a release tarball or image,
or install Node.js 26 or newer with npm and repeat `cargo install` with --force.

The API and the plumb command work without it.
";

/// Whether this function serves the path.
pub fn serves(path: &str) -> bool {
    path.split('/').nth(1).is_some_and(|first| !RESERVED.contains(&first))
}

/// Serves `files` for GET and HEAD. Every path that is not a file's is a page, and gets `index.html`.
pub fn router(files: Files) -> Router {
    Router::new().route("/", get(serve)).route("/{*path}", get(serve)).with_state(files)
}

async fn serve(State(files): State<Files>, uri: Uri, request: HeaderMap) -> Response {
    let policy = files.find(POLICY).and_then(|text| HeaderValue::from_bytes(text.trim_ascii()).ok());
    let name = file_name(uri.path());
    let found = name.filter(|_| policy.is_some()).and_then(|name| responses::file(&files, name, &request));
    let uncached = [(header::CACHE_CONTROL, "no-store")];
    let mut response = match found {
        Some(response) => response,
        None if name == Some(INDEX) => (uncached, NOT_BUILT).into_response(),
        None => (StatusCode::NOT_FOUND, uncached, "Not found\n").into_response(),
    };
    let headers = response.headers_mut();
    let policy = policy.unwrap_or(HeaderValue::from_static(POLICY_WITHOUT_CONSOLE));
    headers.insert(header::CONTENT_SECURITY_POLICY, policy);
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    response
}

/// The file for a path, or `None` if the path must not be served.
fn file_name(path: &str) -> Option<&str> {
    let name = path.strip_prefix('/').filter(|_| serves(path))?;
    let first = name.split('/').next()?;
    // A missing script or /favicon.ico must be a 404, not HTML. Deeper segments of a page can contain dots.
    if first == "assets" || first.contains('.') {
        (name != POLICY && !name.ends_with(".gz")).then_some(name)
    } else {
        Some(INDEX)
    }
}

#[cfg(test)]
mod tests;
