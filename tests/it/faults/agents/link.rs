//! The network between a pool and `callback`. It injects faults, and records what the server has acknowledged.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::{Method, StatusCode};
use plumbline_runtime::Function;
use plumbline_test_support::faults::gate;
use plumbline_test_support::faults::stage::RunFaultFixture;
use serde_json::{Value, json};

const SYNC: &str = "/agents/sync";

#[derive(Clone, Default)]
pub struct Link(Arc<Mutex<Traffic>>);

#[derive(Default)]
pub struct Traffic {
    /// Set while the link is cut.
    pub cut: Option<Cut>,
    /// Set while responses with a ticket are dropped, with their number.
    pub lost_launches: Option<usize>,
    /// Cleared once the response has been repeated.
    pub repeats_launch: bool,
    last_launch: Value,
    /// The credentials of each executor that was allowed to begin an apply.
    pub begun_by: BTreeSet<Vec<u8>>,
    /// Every state whose write succeeded.
    pub acknowledged: Vec<Value>,
}

#[derive(Clone, Copy, Default)]
pub struct Cut {
    pub has_hit_agent: bool,
    pub has_hit_executor: bool,
}

impl Link {
    /// Returns the server's URL for the agent.
    pub async fn serve(&self, stage: &RunFaultFixture) -> String {
        // On both sides of the gate, so that a cut loses a held request as well as a held response.
        let router = plumbline_callback::router(stage.plane.as_function(Function::Callback))
            .layer(from_fn_with_state(self.clone(), observe))
            .layer(from_fn_with_state(self.clone(), unless_cut))
            .layer(from_fn_with_state(stage.gate.clone(), gate::pass))
            .layer(from_fn_with_state(self.clone(), unless_cut));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            let service = router.into_make_service_with_connect_info::<SocketAddr>();
            axum::serve(listener, service).await.unwrap();
        });
        url
    }

    pub fn traffic(&self) -> MutexGuard<'_, Traffic> {
        self.0.lock().unwrap()
    }

    fn drops(&self, is_sync: bool) -> bool {
        let mut traffic = self.traffic();
        let Some(cut) = &mut traffic.cut else { return false };
        cut.has_hit_agent |= is_sync;
        cut.has_hit_executor |= !is_sync;
        true
    }

    fn deliver_sync(&self, mut body: Value) -> Response {
        let mut traffic = self.traffic();
        // The agent then polls at its shortest interval.
        body["poll_milliseconds"] = json!(0);
        if body["executors"].as_array().unwrap().iter().any(|one| one["ticket"].is_string()) {
            if let Some(count) = &mut traffic.lost_launches {
                *count += 1;
                return broken();
            }
            traffic.last_launch = body.clone();
        }
        if std::mem::take(&mut traffic.repeats_launch) {
            body = traffic.last_launch.clone();
        }
        axum::Json(body).into_response()
    }
}

async fn unless_cut(State(link): State<Link>, request: Request, next: Next) -> Response {
    let is_sync = request.uri().path().ends_with(SYNC);
    if link.drops(is_sync) {
        return broken();
    }
    let response = next.run(request).await;
    if link.drops(is_sync) { broken() } else { response }
}

async fn observe(State(link): State<Link>, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let (path, is_put) = (parts.uri.path().to_owned(), parts.method == Method::PUT);
    let credentials = parts.headers.get("authorization").map(|value| value.as_bytes().to_vec());
    let body = to_bytes(body, usize::MAX).await.unwrap();
    let response = next.run(Request::from_parts(parts, Body::from(body.clone()))).await;
    if !response.status().is_success() {
        return response;
    }
    if path.ends_with(SYNC) {
        let bytes = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        return link.deliver_sync(serde_json::from_slice(&bytes).unwrap());
    }
    if path.ends_with("/apply/begin") {
        link.traffic().begun_by.extend(credentials);
    } else if is_put && path.ends_with("/state") {
        link.traffic().acknowledged.push(serde_json::from_slice(&body).unwrap());
    }
    response
}

/// A body that fails makes the server abort the connection.
fn broken() -> Response {
    let failure = futures::stream::iter([Err::<Bytes, _>(std::io::Error::other("the link is cut"))]);
    (StatusCode::BAD_GATEWAY, Body::from_stream(failure)).into_response()
}
