//! The four listing APIs on one loopback server, written from their vendors' API descriptions. The Azure and Google token
//! endpoints are in `fake_services`.

mod aws;
mod azure;
mod gcp;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use aws_credential_types::Credentials;
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router};
use http::{HeaderMap, Method, StatusCode, Uri};
use plumbline_core::formats::assets::ListedAsset;
use serde_json::Value;
use tokio::sync::watch;

pub use gcp::PROJECT_NUMBER;

/// In the message of every error. It must not reach a user.
pub const ERROR_MESSAGE: &str = "planted-error-message";

/// How a request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    ExpiredCredentials,
    Denied,
    Throttled,
    Unavailable,
    ExpiredToken,
    InvalidInput,
    /// No assets, and a new token for the same position.
    EmptyPage,
    /// No assets, and the token of the request.
    RepeatedToken,
    /// Status 200 with JSON that is not a listing.
    ProxyPage,
    Redirect,
    /// No response.
    Hangs,
}

/// Settings that a test changes with [`FakeClouds::configure`].
#[derive(Default)]
pub struct Settings {
    /// Pages are at most this long, whatever was requested.
    pub page_size_max: Option<usize>,
    /// The Tagging API denies every request in this region.
    pub denied_region: Option<&'static str>,
    /// Signatures by these keys are verified. Other keys are accepted as they are.
    pub aws_keys: Vec<Credentials>,
    pub view_omits_tags: bool,
    /// Every Azure response reports that no queries are left for a minute.
    pub azure_quota_is_used_up: bool,
    /// Azure sets `resultTruncated` instead of returning a page token.
    pub azure_truncates: bool,
    pub gcp_api_is_disabled: bool,
}

#[derive(Default)]
struct Clouds {
    settings: Settings,
    aws: BTreeMap<String, Vec<ListedAsset>>,
    azure: Vec<ListedAsset>,
    gcp: Vec<ListedAsset>,
    /// With the number of times that it affects each listing.
    fault: Option<(Fault, usize)>,
    failures: BTreeMap<String, usize>,
    /// The listing and offset of each page token.
    tokens: BTreeMap<String, (String, usize)>,
    operations: BTreeSet<String>,
    authorizations: Vec<String>,
}

struct Request {
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
}

struct Page {
    assets: Vec<ListedAsset>,
    next: Option<String>,
}

/// A running server.
#[derive(Clone)]
pub struct FakeClouds {
    url: String,
    clouds: Arc<Mutex<Clouds>>,
    hanging: watch::Sender<usize>,
}

impl FakeClouds {
    pub async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let fake = Self { url, clouds: Arc::default(), hanging: watch::Sender::new(0) };
        let router = Router::new().fallback(serve).with_state(fake.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        fake
    }

    /// The base URL of every API. Azure's is also served below any path.
    pub fn url(&self) -> String {
        self.url.clone()
    }

    /// The Tagging API lists these in their region. Resource Explorer lists those of all regions.
    pub fn set_aws(&self, region: &str, assets: Vec<ListedAsset>) {
        self.clouds().aws.insert(region.to_owned(), assets);
    }

    pub fn set_azure(&self, assets: Vec<ListedAsset>) {
        self.clouds().azure = assets;
    }

    pub fn set_gcp(&self, assets: Vec<ListedAsset>) {
        self.clouds().gcp = assets;
    }

    pub fn configure(&self, change: impl FnOnce(&mut Settings)) {
        change(&mut self.clouds().settings);
    }

    /// In each listing, the next `times` requests for a page after the first fail.
    pub fn inject(&self, fault: Fault, times: usize) {
        let mut clouds = self.clouds();
        clouds.fault = Some((fault, times));
        clouds.failures.clear();
    }

    pub fn clear_fault(&self) {
        self.clouds().fault = None;
    }

    /// Returns once this many requests have met [`Fault::Hangs`].
    pub async fn until_hanging(&self, requests: usize) {
        self.hanging.subscribe().wait_for(|hanging| *hanging >= requests).await.unwrap();
    }

    /// The `Authorization` header of each request, in order.
    pub fn authorizations(&self) -> Vec<String> {
        self.clouds().authorizations.clone()
    }

    /// The distinct operations that were called, sorted. An unknown one is recorded by its method and path.
    pub fn operations(&self) -> Vec<String> {
        self.clouds().operations.iter().cloned().collect()
    }

    fn clouds(&self) -> MutexGuard<'_, Clouds> {
        self.clouds.lock().unwrap()
    }
}

async fn serve(
    State(fake): State<FakeClouds>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let response = fake.clouds().respond(&Request { method, uri, headers, body });
    if let Some(response) = response {
        return response;
    }
    fake.hanging.send_modify(|hanging| *hanging += 1);
    std::future::pending().await
}

type Handler = fn(&mut Clouds, &Request) -> Result<Response, Fault>;
type ErrorWriter = fn(Fault) -> Response;

impl Clouds {
    /// `None` if the request hangs.
    fn respond(&mut self, request: &Request) -> Option<Response> {
        self.authorizations.push(request.header("authorization").to_owned());
        let (operation, handler, error): (&str, Handler, ErrorWriter) =
            match (request.method.as_str(), request.uri.path()) {
                ("POST", "/") if request.header("x-amz-target") == aws::GET_RESOURCES => {
                    ("aws:GetResources", aws::get_resources, aws::tagging_error)
                }
                ("POST", "/GetView") => ("aws:GetView", aws::get_view, aws::explorer_error),
                ("POST", "/ListResources") => ("aws:ListResources", aws::list_resources, aws::explorer_error),
                ("POST", path) if path.ends_with(azure::PATH) => {
                    ("azure:Resources", azure::resources, azure::error)
                }
                ("GET", path) if gcp::is_search(path) => ("gcp:searchAllResources", gcp::search, gcp::error),
                (method, path) => {
                    self.operations.insert(format!("{method} {path}"));
                    return Some(StatusCode::NOT_FOUND.into_response());
                }
            };
        self.operations.insert(operation.to_owned());
        Some(match handler(self, request) {
            Ok(response) => response,
            Err(Fault::Hangs) => return None,
            Err(Fault::ProxyPage) => json(200, serde_json::json!({ "message": ERROR_MESSAGE })),
            Err(Fault::Redirect) => (StatusCode::FOUND, [("location", "/elsewhere")]).into_response(),
            Err(fault) => error(fault),
        })
    }

    fn page(
        &mut self,
        listing: &str,
        all: Vec<ListedAsset>,
        token: Option<&str>,
        size: usize,
    ) -> Result<Page, Fault> {
        let mut size = size.min(self.settings.page_size_max.unwrap_or(size));
        let mut offset = 0;
        if let Some(token) = token {
            offset =
                self.tokens.get(token).filter(|(issuer, _)| issuer == listing).ok_or(Fault::ExpiredToken)?.1;
            match self.next_fault(listing) {
                None => {}
                Some(Fault::EmptyPage) => size = 0,
                Some(Fault::RepeatedToken) => {
                    return Ok(Page { assets: Vec::new(), next: Some(token.to_owned()) });
                }
                Some(fault) => return Err(fault),
            }
        }
        // Real tokens are Base64, which must be escaped in a query.
        let next = (offset + size < all.len()).then(|| format!("page+{}/==", self.tokens.len()));
        self.tokens.extend(next.clone().map(|token| (token, (listing.to_owned(), offset + size))));
        Ok(Page { assets: all.into_iter().skip(offset).take(size).collect(), next })
    }

    fn next_fault(&mut self, listing: &str) -> Option<Fault> {
        let (fault, times) = self.fault?;
        let failures = self.failures.entry(listing.to_owned()).or_default();
        *failures += 1;
        (*failures <= times).then_some(fault)
    }
}

impl Request {
    /// Empty if it is absent.
    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    fn json(&self) -> Result<Value, Fault> {
        serde_json::from_str(&self.body).map_err(|_| Fault::InvalidInput)
    }

    fn query(&self, name: &str) -> Option<String> {
        let mut pairs = url::form_urlencoded::parse(self.uri.query()?.as_bytes());
        pairs.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
    }

    fn require_bearer(&self) -> Result<(), Fault> {
        self.header("authorization").strip_prefix("Bearer ").map(drop).ok_or(Fault::ExpiredCredentials)
    }
}

/// A requested page size, which must be from 1 to `max`.
fn page_size(requested: &Value, default: usize, max: usize) -> Result<usize, Fault> {
    let size = requested.as_u64().map_or(default, |size| usize::try_from(size).unwrap());
    (1..=max).contains(&size).then_some(size).ok_or(Fault::InvalidInput)
}

fn json(status: u16, body: Value) -> Response {
    (StatusCode::from_u16(status).unwrap(), Json(body)).into_response()
}
