//! Where messages are posted: keeps what came, and answers as the test wishes.

use std::collections::VecDeque;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, StatusCode, Uri};
use serde_json::{Value, json};

use crate::polling::{ensure, try_poll};

const DEADLINE: Duration = Duration::from_secs(60);

/// What somebody posted.
#[derive(Clone, Debug)]
pub struct Posted {
    pub path: String,
    pub headers: HeaderMap,
    pub body: String,
}

impl Posted {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }

    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map(|value| value.to_str().unwrap()).unwrap_or_default()
    }
}

/// How a call is answered.
#[derive(Clone, Copy, Debug)]
pub enum Reply {
    Status(StatusCode),
    /// Not now, but after so many seconds.
    Later(u64),
    Never,
}

#[derive(Default)]
struct Inner {
    posted: Mutex<Vec<Posted>>,
    replies: Mutex<VecDeque<Reply>>,
}

/// A receiver on this machine.
pub struct Receiver {
    pub url: String,
    inner: Arc<Inner>,
}

impl Receiver {
    pub async fn start() -> Self {
        Self::start_on(0).await
    }

    pub async fn start_on(port: u16) -> Self {
        let listener = tokio::net::TcpListener::bind(("127.0.0.1", port)).await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let inner = Arc::new(Inner::default());
        let router = Router::new().fallback(take).with_state(Arc::clone(&inner));
        tokio::spawn(async move { axum::serve(listener, router).await });
        Self { url, inner }
    }

    /// The next calls are answered so; those after them are taken.
    pub fn next(&self, replies: impl IntoIterator<Item = Reply>) {
        self.inner.replies.lock().unwrap().extend(replies);
    }

    /// What has come since the last look.
    pub fn take(&self) -> Vec<Posted> {
        std::mem::take(&mut *self.inner.posted.lock().unwrap())
    }

    /// The same, once there are so many.
    pub async fn wait_for(&self, count: usize) -> Vec<Posted> {
        let probe = || ready(ensure(self.inner.posted.lock().unwrap().len() >= count, "too few messages"));
        let outcome = try_poll(DEADLINE, Duration::from_millis(10), probe).await;
        assert!(outcome.is_ok(), "{count} messages do not come: {:?}", self.take());
        self.take()
    }
}

async fn take(State(inner): State<Arc<Inner>>, uri: Uri, headers: HeaderMap, body: String) -> Response {
    inner.posted.lock().unwrap().push(Posted { path: uri.path().to_owned(), headers, body });
    let reply = inner.replies.lock().unwrap().pop_front();
    match reply {
        // As Slack says it; nobody else's answer is read.
        None => axum::Json(json!({ "ok": true, "team": "Acme", "user": "plumbline" })).into_response(),
        Some(Reply::Status(status)) => (status, "hunter2 of a stack trace").into_response(),
        Some(Reply::Later(seconds)) => {
            (StatusCode::SERVICE_UNAVAILABLE, [("retry-after", seconds.to_string())]).into_response()
        }
        Some(Reply::Never) => std::future::pending().await,
    }
}
