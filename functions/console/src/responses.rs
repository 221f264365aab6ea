//! One file as a response: its type, compression and caching.

use std::hash::{DefaultHasher, Hasher as _};

use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};

use crate::Files;

/// The names below `assets/` contain a hash of the content.
const IMMUTABLE: &str = "public, max-age=31536000, immutable";

/// `None` if there is no such file.
pub(crate) fn file(files: &Files, name: &str, request: &HeaderMap) -> Option<Response> {
    let mut body = files.find(name)?;
    let mut headers = HeaderMap::new();
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    if name.starts_with("assets/") {
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(IMMUTABLE));
    } else {
        let mut hasher = DefaultHasher::new();
        hasher.write(&body);
        let tag = format!("\"{:016x}\"", hasher.finish());
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
        // Weak, because both encodings share it.
        headers.insert(header::ETAG, format!("W/{tag}").parse().expect("the tag is ASCII"));
        if items(request, header::IF_NONE_MATCH).any(|known| known.trim_start_matches("W/") == tag) {
            return Some((StatusCode::NOT_MODIFIED, headers).into_response());
        }
    }
    if accepts_gzip(request)
        && let Some(compressed) = files.find(&format!("{name}.gz"))
    {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        body = compressed;
    }
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type(name)));
    Some((headers, body).into_response())
}

fn accepts_gzip(request: &HeaderMap) -> bool {
    items(request, header::ACCEPT_ENCODING).any(|item| {
        let (coding, weight) = item.split_once(';').unwrap_or((item, "q=1"));
        let weight = weight.split_once('=').and_then(|(_, value)| value.parse::<f32>().ok());
        coding.trim().eq_ignore_ascii_case("gzip") && weight.is_some_and(|weight| weight > 0.0)
    })
}

/// The items of a comma-separated header.
fn items(request: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let values = request.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("txt") => "text/plain; charset=utf-8",
        Some("json") => "application/json",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("woff") => "font/woff",
        Some("woff2") => "font/woff2",
        _ => "application/octet-stream",
    }
}
