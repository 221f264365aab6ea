//! JSON over HTTP, for the Docker engine, the Kubernetes API server and the relay.

use std::path::Path;
use std::time::Duration;

use plumbline_core::platform::ports::LaunchError;
use reqwest::{Certificate, Client, ClientBuilder, RequestBuilder, StatusCode};
use serde_json::Value;

pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// A response with any status.
pub(crate) struct Response {
    pub(crate) status: StatusCode,
    /// `Null` if the body is empty or not JSON.
    pub(crate) body: Value,
}

impl Response {
    /// The error message. Docker and Kubernetes use the same field for it.
    pub(crate) fn message(&self) -> &str {
        self.body["message"].as_str().unwrap_or("no message")
    }
}

/// A client that trusts only `roots`. It ignores proxy variables, which are meant for traffic that leaves the cluster.
pub(crate) fn builder(roots: Vec<Certificate>) -> ClientBuilder {
    reqwest::Client::builder()
        .tls_certs_only(roots)
        .no_proxy()
        .redirect(reqwest::redirect::Policy::none())
        .timeout(CALL_TIMEOUT)
}

/// Connects for each request, so that a restart of the peer leaves no dead connection in the pool.
pub(crate) fn over_socket(socket: &Path) -> reqwest::Result<Client> {
    builder(Vec::new()).unix_socket(socket).pool_max_idle_per_host(0).build()
}

/// `peer` names the other side in an error.
pub(crate) async fn send(peer: &str, request: RequestBuilder) -> Result<Response, LaunchError> {
    let unavailable = |error: reqwest::Error| {
        let causes = anyhow::Error::new(error.without_url());
        LaunchError::Unavailable(format!("cannot reach {peer}: {causes:#}"))
    };
    let response = request.send().await.map_err(unavailable)?;
    let status = response.status();
    let bytes = response.bytes().await.map_err(unavailable)?;
    Ok(Response { status, body: serde_json::from_slice(&bytes).unwrap_or_default() })
}
