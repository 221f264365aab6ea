//! Who may ask, and where requests go.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::rejection::BytesRejection;
use axum::extract::{DefaultBodyLimit, Query as QueryOf, Request as HttpRequest, State};
use axum::http::{HeaderMap, Method, Uri, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use chrono::Utc;
use subtle::ConstantTimeEq as _;
use tokio_util::sync::CancellationToken;

use crate::failure::Failure;
use crate::objects::{self, Request};
use crate::requests::{RequestRecord, Requests};
use crate::store::Store;
use crate::target::{Query, Target};
use crate::{discovery, eks_tokens};

/// Largest body, as in a real cluster.
const BODY_BYTES_MAX: usize = 3 << 20;

/// What requests work with. Clones are the same cluster.
#[derive(Clone)]
pub(crate) struct Cluster {
    pub store: Arc<Store>,
    pub requests: Requests,
    /// Ends watches.
    pub closing: CancellationToken,
    pub token: Arc<str>,
    /// `None` takes no tokens of EKS.
    pub eks_token_age_max: Option<Duration>,
}

/// Answers requests that carry the token.
pub(crate) fn router(cluster: Cluster) -> Router {
    Router::new()
        .route("/plumbline/requests", get(list_requests))
        .fallback(answer)
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(from_fn_with_state(cluster.clone(), admit))
        .with_state(cluster)
}

/// Notes the request and turns away who does not know the token.
async fn admit(State(cluster): State<Cluster>, request: HttpRequest, next: Next) -> Response {
    let (is_known, number) = look_at(&cluster, &request);
    let response = if is_known { next.run(request).await } else { Failure::unauthorized().into_response() };
    if let Some(number) = number {
        cluster.requests.end(number, response.status().as_u16());
    }
    response
}

/// Whether the token is right, and the request's number if it is one of the API.
fn look_at(cluster: &Cluster, request: &HttpRequest) -> (bool, Option<u64>) {
    let text = |name| request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let path = request.uri().path_and_query().map_or("", |path| path.as_str());
    let token = text(header::AUTHORIZATION).strip_prefix("Bearer ").unwrap_or_default();
    let is_ours: bool = token.as_bytes().ct_eq(cluster.token.as_bytes()).into();
    let is_fresh = |age_max| eks_tokens::age(token, Utc::now()).is_some_and(|age| age <= age_max);
    let is_known = is_ours || cluster.eks_token_age_max.is_some_and(is_fresh);
    let is_of_api = !path.starts_with("/plumbline/");
    let impersonates = text(header::HeaderName::from_static("impersonate-user"));
    let begin =
        || cluster.requests.begin(request.method().as_str(), path, text(header::USER_AGENT), impersonates);
    (is_known, is_of_api.then(begin))
}

async fn list_requests(State(cluster): State<Cluster>) -> Json<Vec<RequestRecord>> {
    Json(cluster.requests.all())
}

async fn answer(
    State(cluster): State<Cluster>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Result<Bytes, BytesRejection>,
) -> Result<Response, Failure> {
    if matches!(uri.path(), "/healthz" | "/livez" | "/readyz") {
        return Ok("ok".into_response());
    }
    let found = cluster.store.with(|contents| match discovery::answer(uri.path(), &headers, contents) {
        Some(document) if method == Method::GET => Ok(Err(document)),
        _ => Target::parse(uri.path(), contents).map(Ok),
    })?;
    let target = match found {
        Ok(target) => target,
        Err(document) => return Ok(document),
    };
    let QueryOf(query) =
        QueryOf::try_from_uri(&uri).map_err(|error| Failure::bad_request(error.to_string()))?;
    let body = body.map_err(|_| Failure::too_large())?;
    objects::answer(&cluster, &method, &Request { target, query: Query(query), headers, body })
}
