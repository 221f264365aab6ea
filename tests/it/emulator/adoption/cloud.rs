//! Fakes of HCP Terraform: what a `cloud` block needs to read one workspace's state, and a whole [`organization`].

pub mod organization;

use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::extract::Request;
use axum::response::IntoResponse as _;
use axum::{Json, Router};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use plumbline_test_support::certificates;
use serde_json::{Value, json};
use tokio_rustls::TlsAcceptor;

/// Serves workspace `app` of organization `acme`, and writes `ca.pem`. Returns the host name and the methods of all requests.
pub async fn serve(directory: &Path, tfstate: Value) -> (String, Arc<Mutex<Vec<String>>>) {
    let methods = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&methods);
    let router = Router::new().fallback(async move |request: Request| {
        seen.lock().unwrap().push(request.method().to_string());
        let download = format!("https://{}/download", request.headers()["host"].to_str().unwrap());
        let object =
            |kind, attributes| json!({ "data": { "id": "id-1", "type": kind, "attributes": attributes } });
        let body = match request.uri().path().trim_start_matches("/api/v2") {
            "/.well-known/terraform.json" => json!({ "tfe.v2": "/api/v2/" }),
            "/ping" => json!({}),
            "/organizations/acme/entitlement-set" => {
                object("entitlement-sets", json!({ "operations": true }))
            }
            "/organizations/acme/workspaces/app" => {
                object("workspaces", json!({ "name": "app", "terraform-version": "latest" }))
            }
            "/workspaces/id-1/current-state-version" => {
                object("state-versions", json!({ "hosted-state-download-url": download }))
            }
            "/download" => tfstate,
            _ => return http::StatusCode::NOT_FOUND.into_response(),
        };
        ([("tfp-api-version", "2.6")], Json(body)).into_response()
    });
    (listen(certify(directory), router).await, methods)
}

/// Writes `ca.pem`, and returns the TLS setup of a server on 127.0.0.1.
fn certify(directory: &Path) -> TlsAcceptor {
    certificates::authority(directory, "ca");
    certificates::certificate(directory, "cloud", Some("127.0.0.1"));
    let (chain, key) = (
        certificates::read(&directory.join("cloud.pem")),
        certificates::read_key(&directory.join("cloud.key")),
    );
    let config =
        rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .unwrap();
    TlsAcceptor::from(Arc::new(config))
}

/// Returns the host name.
async fn listen(acceptor: TlsAcceptor, router: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            let (acceptor, service) = (acceptor.clone(), TowerToHyperService::new(router.clone()));
            tokio::spawn(async move {
                let Ok(stream) = acceptor.accept(socket).await else { return };
                let _ = hyper::server::conn::http1::Builder::new()
                    .serve_connection(TokioIo::new(stream), service)
                    .await;
            });
        }
    });
    host
}
