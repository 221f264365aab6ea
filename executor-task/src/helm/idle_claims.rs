//! Keeps Helm from waiting for a claim that only CronJobs or hooks mount. Under `WaitForFirstConsumer`, such a claim stays
//! `Pending` until one of them runs.
//!
//! Helm cannot exempt an object from `--wait`, and without `--wait` it neither rolls back nor delays its post-install hooks.
//! So Helm reaches the cluster through a relay on loopback, whose responses show these claims as bound.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::response::Response;
use axum::serve::ListenerExt as _;
use futures::TryStreamExt as _;
use http::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_LENGTH, HOST, TRANSFER_ENCODING};
use http::{HeaderValue, Method, StatusCode};
use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::releases::{ClaimUse, Manifest, Object, ObjectKey, Part};
use serde_json::Value;
use tokio::net::TcpListener;

use super::api::{Api, PROXY_URL, lines};
use super::client::{Client, Reach};
use super::compare::Compared;
use crate::error::StepError;
use crate::logs::Log;

/// Above the API server's own limit.
const REQUEST_BYTES_MAX: usize = 16 << 20;

struct Relay {
    http: reqwest::Client,
    /// Of the first path segment, which authenticates Helm: Kubernetes clients send no credentials without TLS.
    token: Sha256Digest,
    claims: BTreeSet<ObjectKey>,
}

/// The idle claims that are not bound yet. Those of the last manifest count too, because a rollback waits for them.
pub(super) fn find(compared: &Compared) -> BTreeSet<ObjectKey> {
    let bound = compared.live.iter().filter(|object| object["status"]["phase"] == "Bound");
    let bound = BTreeSet::from_iter(bound.filter_map(|object| ObjectKey::of(object, "")));
    let idle = compared.rendered.iter().chain([&compared.last[0]]).flat_map(idle_in);
    idle.filter(|key| !bound.contains(key)).collect()
}

/// Runs `helm` with access to the cluster, which is direct if there are no idle claims.
pub(super) async fn exempt(
    client: &Client<'_>,
    claims: &BTreeSet<ObjectKey>,
    log: &Log,
    helm: impl AsyncFnOnce(Reach<'_>) -> Result<(), StepError>,
) -> Result<(), StepError> {
    if claims.is_empty() {
        return helm(Reach::Cluster).await;
    }
    for key in claims {
        log.line(&format!("Not waiting for {key}, which only CronJobs or hooks mount"));
    }
    let failed = || StepError::machine("failed to start the relay for Helm");
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(failed())?;
    let token = hex::encode(rand::random::<[u8; 16]>());
    client.session.secrets.add([token.as_str()]);
    let url = format!("http://{}/{token}", listener.local_addr().map_err(failed())?);
    // A socket that keeps its delay is only slower.
    let listener = listener.tap_io(|socket| drop(socket.set_nodelay(true)));
    let relayed = async |api: &Api<'_>| {
        let token = Sha256Digest::of(token.as_bytes());
        let relay = Relay { http: api.http.clone(), token, claims: claims.clone() };
        let router = Router::new().fallback(forward).with_state(Arc::new(relay));
        tokio::select! {
            result = helm(Reach::Relay(&url)) => result,
            Err(error) = axum::serve(listener, router).into_future() => Err(failed()(error)),
        }
    };
    Box::pin(client.with_api(log, relayed)).await
}

fn idle_in(manifest: &Manifest) -> Vec<ObjectKey> {
    let runs_later = |object: &&Object| object.part != Part::Resource || object.key.kind == "CronJob";
    let (later, now): (Vec<_>, Vec<_>) = manifest.objects().iter().partition(runs_later);
    let [later, now] = [later, now].map(|users| {
        let claims = users.into_iter().flat_map(ClaimUse::declared_claims);
        BTreeSet::from_iter(claims.filter_map(|claim| ObjectKey::of(&claim, "")))
    });
    let keys = manifest.resources().map(|object| &object.key);
    keys.filter(|key| later.contains(key) && !now.contains(key)).cloned().collect()
}

async fn forward(State(relay): State<Arc<Relay>>, request: Request) -> Result<Response, StatusCode> {
    let (mut parts, body) = request.into_parts();
    let (_, path) = (parts.uri.path_and_query())
        .and_then(|target| target.as_str().strip_prefix('/')?.split_once('/'))
        .filter(|(token, _)| Sha256Digest::of(token.as_bytes()) == relay.token)
        .ok_or(StatusCode::UNAUTHORIZED)?;
    let reads_claims = parts.method == Method::GET && path.contains("/persistentvolumeclaims");
    parts.headers.remove(HOST);
    if reads_claims {
        parts.headers.remove(ACCEPT_ENCODING);
        parts.headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
    }
    let body = to_bytes(body, REQUEST_BYTES_MAX).await.map_err(|_| StatusCode::PAYLOAD_TOO_LARGE)?;
    let request = relay.http.request(parts.method, format!("{PROXY_URL}/{path}")).headers(parts.headers);
    let upstream = request.body(body).send().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
    let (status, mut headers) = (upstream.status(), upstream.headers().clone());
    headers.remove(CONTENT_LENGTH);
    headers.remove(TRANSFER_ENCODING);
    let mut response = Response::new(if reads_claims {
        Body::from_stream(lines(upstream).map_ok(move |line| show_as_bound(&relay.claims, line)))
    } else {
        Body::from_stream(upstream.bytes_stream())
    });
    (*response.status_mut(), *response.headers_mut()) = (status, headers);
    Ok(response)
}

/// `line` is a claim, a list of claims or a watch event.
fn show_as_bound(claims: &BTreeSet<ObjectKey>, line: Vec<u8>) -> Vec<u8> {
    let Ok(mut body) = serde_json::from_slice::<Value>(&line) else { return line };
    let bind = |claim: &mut Value| {
        let (name, namespace) = (&claim["metadata"]["name"], claim["metadata"]["namespace"].as_str());
        let is_idle = claims.iter().any(|key| *name == key.name && namespace == key.namespace.as_deref());
        if is_idle && claim["status"]["phase"] == "Pending" {
            claim["status"]["phase"] = "Bound".into();
        }
    };
    bind(&mut body);
    body.get_mut("object").into_iter().for_each(bind);
    body.get_mut("items").and_then(Value::as_array_mut).into_iter().flatten().for_each(bind);
    format!("{body}\n").into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_request_without_the_token_is_not_forwarded() {
        let directory = tempfile::tempdir().unwrap();
        let http = crate::callback::client_builder(PROXY_URL).unix_socket(directory.path().join("closed"));
        let (http, token) = (http.build().unwrap(), Sha256Digest::of(b"token"));
        let relay = Arc::new(Relay { http, token, claims: BTreeSet::new() });
        for (path, status) in [("/api/v1", 401), ("//api", 401), ("/tokens/api", 401), ("/token/api", 502)] {
            let request = Request::get(path).body(Body::empty()).unwrap();
            assert_eq!(forward(State(Arc::clone(&relay)), request).await.unwrap_err(), status, "{path}");
        }
    }
}
