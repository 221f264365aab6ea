//! The object stores that the conformance suite runs on, each behind real HTTP.

mod lossy_proxy;
pub mod s3;

use std::any::Any;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path as UrlPath, RawQuery, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use bytes::Bytes;
use plumbline_core::platform::adapters::{DirectoryStore, GrantError};
use plumbline_core::platform::ports::{BlobError, BlobStore};
use tokio::net::TcpListener;

use lossy_proxy::LossyProxy;

pub const BUCKET: &str = "plumbline";

/// A store under test.
pub struct Store {
    pub name: &'static str,
    pub blobs: Arc<dyn BlobStore>,
    /// The same place by the name of a bucket or directory that is not there.
    pub missing: Arc<dyn BlobStore>,
    /// The rest of what a service can show; a directory has none of it.
    pub remote: Option<Remote>,
    /// Whether a URL can be signed that takes exactly the announced bytes.
    pub signs_uploads: bool,
    root: Option<PathBuf>,
    _kept: Vec<Box<dyn Any + Send + Sync>>,
}

/// The same bucket in other ways.
pub struct Remote {
    /// Below another prefix.
    pub elsewhere: Arc<dyn BlobStore>,
    /// With credentials that are wrong; `None` where the stand-in takes any.
    pub refused: Option<Arc<dyn BlobStore>>,
    /// The store itself, behind a proxy that loses answers.
    pub lossy: Arc<dyn BlobStore>,
    pub proxy: LossyProxy,
}

/// Opens a store: at this address, this bucket, below this prefix, with the right credentials or not.
type Open = fn(&str, &str, Option<&str>, bool) -> Arc<dyn BlobStore>;

impl Store {
    pub async fn remote(name: &'static str, url: &str, prefix: Option<&str>, open: Open) -> Self {
        Self::in_bucket(name, url, BUCKET, prefix, open).await
    }

    pub async fn in_bucket(
        name: &'static str,
        url: &str,
        bucket: &str,
        prefix: Option<&str>,
        open: Open,
    ) -> Self {
        let proxy = LossyProxy::start(url).await;
        let remote = Remote {
            elsewhere: open(url, bucket, Some("elsewhere"), true),
            refused: Some(open(url, bucket, prefix, false)),
            lossy: open(&proxy.url, bucket, prefix, true),
            proxy,
        };
        Self {
            name,
            blobs: open(url, bucket, prefix, true),
            missing: open(url, "not-there", prefix, true),
            remote: Some(remote),
            signs_uploads: true,
            root: None,
            _kept: Vec::new(),
        }
    }

    /// Keeps its objects in this directory.
    fn at(mut self, root: PathBuf) -> Self {
        self.root = Some(root);
        self
    }

    /// Where s3s-fs keeps the bucket's objects.
    pub fn root(&self) -> &Path {
        self.root.as_deref().expect("a store over a directory")
    }

    /// Lives as long as the store.
    pub fn keeping(mut self, kept: impl Any + Send + Sync) -> Self {
        self._kept.push(Box::new(kept));
        self
    }

    pub fn taking_any_credentials(mut self) -> Self {
        self.remote.as_mut().unwrap().refused = None;
        self
    }

    pub fn signing_no_uploads(mut self) -> Self {
        self.signs_uploads = false;
        self
    }

    pub fn is(&self, server: &str) -> bool {
        self.name.starts_with(server)
    }
}

/// A directory; its signed URLs are served as the port's users are told to.
pub async fn directory() -> Store {
    let scratch = tempfile::tempdir().unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let base_url = format!("http://{}/blobs", listener.local_addr().unwrap());
    let (root, nowhere) = (scratch.path().join("root"), scratch.path().join("nowhere"));
    std::fs::create_dir(&root).unwrap();
    let store = DirectoryStore::new(root, base_url.clone(), [7; 32]);
    let routes = Router::new().route("/blobs/{*key}", get(download).put(upload)).with_state(store.clone());
    tokio::spawn(async move { axum::serve(listener, routes).await });
    Store {
        name: "directory",
        blobs: Arc::new(store),
        missing: Arc::new(DirectoryStore::new(nowhere, base_url, [7; 32])),
        remote: None,
        signs_uploads: true,
        root: None,
        _kept: vec![Box::new(scratch)],
    }
}

async fn upload(
    State(store): State<DirectoryStore>,
    UrlPath(key): UrlPath<String>,
    RawQuery(query): RawQuery,
    body: Bytes,
) -> Response {
    match store.accept_put(&key, &query.unwrap_or_default(), body).await {
        Ok(()) => StatusCode::OK.into_response(),
        Err(error) => refusal(&error).into_response(),
    }
}

async fn download(
    State(store): State<DirectoryStore>,
    UrlPath(key): UrlPath<String>,
    RawQuery(query): RawQuery,
) -> Response {
    match store.accept_get(&key, &query.unwrap_or_default()).await {
        Ok(bytes) => bytes.into_response(),
        Err(error) => refusal(&error).into_response(),
    }
}

fn refusal(error: &GrantError) -> StatusCode {
    match error {
        GrantError::BadSignature | GrantError::Expired => StatusCode::FORBIDDEN,
        GrantError::OtherBytes => StatusCode::BAD_REQUEST,
        GrantError::Store(BlobError::NotFound(_)) => StatusCode::NOT_FOUND,
        GrantError::Store(_) => StatusCode::CONFLICT,
    }
}
