//! An API server of Kubernetes, as far as a test of a kubeconfig asks it: TLS of its own authority, users by token, password
//! or certificate.

use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{Request, Response, StatusCode};
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use plumbline_test_support::certificates::{self, authority, certificate};
use serde_json::{Value, json};
use tokio_rustls::TlsAcceptor;

/// What is in its certificate; it is reached by its address.
pub const NAME: &str = "kubernetes.example.com";

/// The server.
pub struct FakeCluster {
    pub url: String,
    /// The `Authorization` that it knows; a certificate of its authority is known, too.
    pub known: Arc<Mutex<String>>,
    /// What it was shown.
    pub shown: Arc<Mutex<Vec<String>>>,
    directory: tempfile::TempDir,
}

impl FakeCluster {
    pub async fn start() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let at = directory.path();
        authority(at, "ca");
        authority(at, "other");
        certificate(at, "server", Some(NAME));
        certificate(at, "client", None);
        let mut roots = rustls::RootCertStore::empty();
        roots.add(certificates::read(&at.join("ca.pem")).remove(0)).unwrap();
        let clients = rustls::server::WebPkiClientVerifier::builder_with_provider(
            roots.into(),
            rustls::crypto::aws_lc_rs::default_provider().into(),
        );
        let config =
            rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
                .with_safe_default_protocol_versions()
                .unwrap()
                .with_client_cert_verifier(clients.allow_unauthenticated().build().unwrap())
                .with_single_cert(
                    certificates::read(&at.join("server.pem")),
                    certificates::read_key(&at.join("server.key")),
                )
                .unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let (known, shown) = (Arc::new(Mutex::new(String::new())), Arc::new(Mutex::new(Vec::new())));
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let of_server = (Arc::clone(&known), Arc::clone(&shown));
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (acceptor, (known, shown)) = (acceptor.clone(), of_server.clone());
                tokio::spawn(async move {
                    // Whoever does not believe our certificate hangs up here.
                    let Ok(stream) = acceptor.accept(stream).await else { return };
                    let has_certificate = stream.get_ref().1.peer_certificates().is_some();
                    let service = service_fn(|request| answer(request, has_certificate, &known, &shown));
                    let _ = hyper::server::conn::http1::Builder::new()
                        .serve_connection(TokioIo::new(stream), service)
                        .await;
                });
            }
        });
        Self { url, known, shown, directory }
    }

    /// Base64 of a file: `ca.pem`, `other.pem`, `client.pem`, `client.key`.
    pub fn data(&self, name: &str) -> String {
        STANDARD.encode(std::fs::read(self.directory.path().join(name)).unwrap())
    }

    /// A kubeconfig whose only user gets in like this, and which believes this authority.
    pub fn kubeconfig(&self, authority: &str, user: Value) -> String {
        json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "prod-admin",
            "clusters": [{ "name": "k", "cluster": {
                "server": self.url, "certificate-authority-data": self.data(authority), "tls-server-name": NAME } }],
            "users": [{ "name": "u", "user": user }],
            "contexts": [{ "name": "prod-admin", "context": { "cluster": "k", "user": "u" } }],
        })
        .to_string()
    }
}

async fn answer(
    request: Request<Incoming>,
    has_certificate: bool,
    known: &Mutex<String>,
    shown: &Mutex<Vec<String>>,
) -> Result<Response<Full<Bytes>>, std::convert::Infallible> {
    let header = request.headers().get("authorization");
    let header = header.and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
    shown.lock().unwrap().push(header.clone());
    let known = known.lock().unwrap().clone();
    let is_known = has_certificate || (!known.is_empty() && header == known);
    let (status, body) = match (request.uri().path(), is_known) {
        // Everybody may ask for it, as in most clusters.
        ("/version", _) => (StatusCode::OK, json!({ "gitVersion": "v1.33.1+k3s1" })),
        ("/api", true) => (StatusCode::OK, json!({ "kind": "APIVersions", "versions": ["v1"] })),
        ("/api", false) => (StatusCode::UNAUTHORIZED, json!({ "message": "Unauthorized hunter2" })),
        ("/api/v1/namespaces/default/secrets", true) => (StatusCode::OK, json!({ "items": [] })),
        (path, true) if path.ends_with("/secrets") => (StatusCode::FORBIDDEN, json!({})),
        _ => (StatusCode::NOT_FOUND, json!({})),
    };
    let body = Full::new(Bytes::from(body.to_string()));
    Ok(Response::builder().status(status).header("content-type", "application/json").body(body).unwrap())
}
