//! The part of Forgejo's API that a pull request sync needs. The fakes of `tests/support` would add their dependencies
//! to the release build.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{any, get};
use axum::serve::ListenerExt as _;
use axum::{Json, Router};
use bytes::Bytes;
use http::request::Parts;
use http::{StatusCode, header};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

use super::repository::{NAME, Repository};

/// Has pull requests without comments or reviews, and discards what is written to it.
pub(super) struct Forge {
    shared: Arc<Shared>,
    server: JoinHandle<std::io::Result<()>>,
}

struct Shared {
    pulls: Mutex<BTreeMap<usize, Value>>,
    git_origin: String,
    http: reqwest::Client,
}

impl Forge {
    /// Becomes the repository's origin, because a forge serves Git and its API on one port.
    pub(super) async fn host(repository: &mut Repository) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let origin = format!("http://{}", listener.local_addr()?);
        let git_origin = std::mem::replace(&mut repository.origin, origin);
        let http = reqwest::Client::builder().build()?;
        let shared = Arc::new(Shared { pulls: Mutex::default(), git_origin, http });
        let object = || async { Json(json!({ "id": 1, "full_name": NAME, "private": true })) };
        let list = || async { Json(json!([])) };
        let api = format!("/api/v1/repos/{NAME}");
        let router = Router::new()
            .route(&format!("/{NAME}.git/{{*path}}"), any(git))
            .route(&format!("{api}/pulls"), get(list))
            .route(&format!("{api}/pulls/{{number}}"), get(pull))
            .route(&format!("{api}/pulls/{{number}}/reviews"), get(list))
            .route(&format!("{api}/issues/{{number}}/comments"), get(list).post(object))
            .fallback(object)
            .with_state(Arc::clone(&shared));
        let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
        Ok(Self { shared, server: tokio::spawn(async move { axum::serve(listener, router).await }) })
    }

    /// `state` is `open` or `closed`.
    pub(super) async fn set_pull(&self, repository: &Repository, number: usize, head: &str, state: &str) {
        let branch =
            |name: &str, sha: &str| json!({ "label": name, "ref": name, "sha": sha, "repo": { "id": 1 } });
        let pull = json!({
            "number": number, "title": "Change", "state": state, "merged": false, "mergeable": true,
            "html_url": format!("{}/{NAME}/pulls/{number}", repository.origin),
            "user": { "id": 7, "login": "author" }, "updated_at": chrono::Utc::now().to_rfc3339(),
            "head": branch(&format!("change-{number}"), head), "base": branch("main", &repository.tip),
        });
        self.shared.pulls.lock().await.insert(number, pull);
    }
}

impl Drop for Forge {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn pull(
    State(shared): State<Arc<Shared>>,
    Path(number): Path<usize>,
) -> Result<Json<Value>, StatusCode> {
    shared.pulls.lock().await.get(&number).cloned().map(Json).ok_or(StatusCode::NOT_FOUND)
}

async fn git(
    State(shared): State<Arc<Shared>>,
    mut parts: Parts,
    body: Bytes,
) -> Result<Response, StatusCode> {
    parts.headers.remove(header::TRANSFER_ENCODING);
    let request = shared.http.request(parts.method, format!("{}{}", shared.git_origin, parts.uri));
    let response =
        request.headers(parts.headers).body(body).send().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
    let (status, headers) = (response.status(), response.headers().clone());
    let body = response.bytes().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
    Ok((status, headers, body).into_response())
}
