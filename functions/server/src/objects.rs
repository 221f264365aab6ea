//! Relays presigned requests to an S3-compatible store, which then needs no address that clients can reach.
//!
//! The relay forwards only URLs that a server issued, with only their signed headers. The store checks expiry and content.

use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::handler::Handler as _;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, header};
use axum::middleware::from_fn;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use plumbline_api::problem::Problem;
use plumbline_core::platform::ports::STAGED_BYTES_MAX;
use plumbline_s3::RelayKey;

use crate::refusals::{malformed, read_whole_upload};

/// The path below which objects are served.
pub(crate) const PATH: &str = "/objects";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Bounds a whole transfer, so that a stalled client does not hold a connection to the store forever.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);
const RETURNED_HEADERS: [HeaderName; 5] = [
    header::CONTENT_TYPE,
    header::CONTENT_DISPOSITION,
    header::CONTENT_LENGTH,
    header::CONTENT_RANGE,
    header::ETAG,
];

#[derive(Clone)]
struct Relay {
    http: reqwest::Client,
    bucket_url: String,
    key: RelayKey,
}

pub(crate) fn router(bucket_url: String, key: RelayKey) -> reqwest::Result<Router> {
    let mut http = reqwest::Client::builder().no_proxy();
    // As in the store's own client, only HTTPS uses the proxy.
    if let Some(proxy) = bucket_url.parse().ok().as_ref().and_then(plumbline_http::proxy_for) {
        http = http.proxy(reqwest::Proxy::https(proxy)?);
    }
    let http = http
        .redirect(reqwest::redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(TRANSFER_TIMEOUT)
        .build()?;
    Ok(Router::new()
        .route(
            &format!("{PATH}/{{tag}}/{{*key}}"),
            get(forward).put(forward.layer(from_fn(read_whole_upload))),
        )
        .with_state(Relay { http, bucket_url, key }))
}

async fn forward(
    State(relay): State<Relay>,
    Path((tag, key)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let query = parts.uri.query().unwrap_or_default();
    // The URL is signed for GET. The router drops the body of the response to HEAD.
    let method = if parts.method == Method::HEAD { Method::GET } else { parts.method.clone() };
    if !relay.key.has_issued(&tag, method.as_str(), &key, query) {
        return Err(Problem::not_found("object"));
    }
    let signed =
        url::form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "X-Amz-SignedHeaders");
    let signed = signed.unwrap_or_default().1;
    // A staging URL does not sign the length, which the store needs and cannot limit.
    let is_staging = parts.method == Method::PUT && !signed.split(';').any(|name| name == "content-length");
    let length = parts.headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok());
    let length = length.and_then(|text| text.parse::<u64>().ok());
    if is_staging && length.is_none_or(|length| length > STAGED_BYTES_MAX) {
        let reason = format!("an upload needs a Content-Length of at most {} MiB", STAGED_BYTES_MAX >> 20);
        return Err(malformed(reason));
    }
    // Not Authorization, which Terraform keeps when it follows a redirect to the same host.
    let is_forwarded = |name: &HeaderName| {
        name == header::RANGE
            || (is_staging && name == header::CONTENT_LENGTH)
            || name != header::HOST && signed.split(';').any(|signed| name == signed)
    };
    let url = format!("{}/{key}?{query}", relay.bucket_url);
    let mut request = relay.http.request(method, url).headers(only(&parts.headers, is_forwarded));
    if parts.method == Method::PUT {
        request = request.body(reqwest::Body::wrap_stream(body.into_data_stream()));
    }
    let response = plumbline_state_proxy::refusals::send(request).await.map_err(|cause| {
        tracing::warn!(cause, "failed to relay a request to the object store");
        Problem::unavailable(format!("The object store cannot be reached: {cause}."))
    })?;
    let mut headers = only(response.headers(), |name| RETURNED_HEADERS.contains(name));
    // Objects contain users' text, and share their origin with the API.
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static("sandbox"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok((response.status(), headers, Body::from_stream(response.bytes_stream())).into_response())
}

fn only(headers: &HeaderMap, is_kept: impl Fn(&HeaderName) -> bool) -> HeaderMap {
    headers
        .iter()
        .filter(|(name, _)| is_kept(name))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}
