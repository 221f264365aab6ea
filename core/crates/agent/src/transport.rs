//! Requests to the server and the object store.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use async_trait::async_trait;
use plumbline_http::SERVER_URL_HEADER;
use reqwest::redirect::Policy;
use reqwest::{Client, Url};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::AgentError;

pub(crate) const REGISTER: &str = "/executor/v1/agents";
pub(crate) const SYNC: &str = "/executor/v1/agents/sync";
pub(crate) const UNSAVED_STATE: &str = "/executor/v1/agents/unsaved-state";
/// A request that hangs must leave time for another before the agent counts as offline.
const TIMEOUT: Duration = Duration::from_secs(20);
const RESPONSE_BYTES_MAX: usize = 1 << 20;

/// The connection to the server.
#[async_trait]
pub trait Transport: Send + Sync {
    /// Returns any status with its body, which is `Null` unless it is JSON. An error means that no response arrived.
    async fn post(&self, path: &str, bearer: &str, body: Value) -> Result<(u16, Value), String>;
}

/// HTTP with the proxy and CA settings of the environment. It follows no redirects.
pub struct Http {
    client: Client,
    server_url: String,
}

impl Http {
    /// Refuses plain HTTP, except on loopback.
    pub fn new(server_url: &str) -> Result<Self, AgentError> {
        let client = client(server_url).map_err(AgentError::setup)?;
        Ok(Self { client, server_url: server_url.trim_end_matches('/').to_owned() })
    }

    /// Requests a missing object, and returns the store's origin.
    pub(crate) async fn probe_object_store(&self, presigned: &str) -> Result<String, AgentError> {
        let origin = Url::parse(presigned).map(|url| url.origin().ascii_serialization()).unwrap_or_default();
        let reason = match self.client.get(presigned).send().await {
            // S3 returns 403 to a signer that cannot list the bucket. A proxy that blocks the host does too.
            Ok(response)
                if response.status() == 403 && response.headers().contains_key("x-amz-request-id") =>
            {
                return Ok(origin);
            }
            Ok(response) if response.status() == 404 => return Ok(origin),
            Ok(response) => format!("the response was {}", response.status()),
            Err(error) => explain(error),
        };
        Err(AgentError::Unavailable(format!("cannot reach the object store at {origin}: {reason}")))
    }
}

#[async_trait]
impl Transport for Http {
    async fn post(&self, path: &str, bearer: &str, body: Value) -> Result<(u16, Value), String> {
        let url = self.server_url.as_str();
        let failed = |error: reqwest::Error| format!("cannot reach the server at {url}: {}", explain(error));
        let request = self.client.post([url, path].concat()).header(SERVER_URL_HEADER, url);
        let mut response = request.bearer_auth(bearer).json(&body).send().await.map_err(failed)?;
        let bytes = plumbline_http::read_body(&mut response, RESPONSE_BYTES_MAX).await.map_err(failed)?;
        Ok((
            response.status().as_u16(),
            serde_json::from_slice(&bytes.unwrap_or_default()).unwrap_or_default(),
        ))
    }
}

/// `None` if the server rejects the bearer token. Only the server's own problems are refusals: a proxy's errors are retried.
pub(crate) async fn call<T: DeserializeOwned>(
    transport: &dyn Transport,
    path: &str,
    bearer: &str,
    body: Value,
) -> Result<Option<T>, AgentError> {
    let (status, body) = transport.post(path, bearer, body).await.map_err(AgentError::Unavailable)?;
    let slug = body["type"].as_str().and_then(|kind| kind.strip_prefix("urn:plumbline:problem:"));
    let detail = body["detail"].as_str().unwrap_or("no details");
    let unexpected = || {
        AgentError::Unavailable(format!(
            "unexpected response ({status}) to {path}; --server must be a Plumbline version with agent pools, and \
             proxies must forward this path"
        ))
    };
    match (status, slug) {
        (200, _) => T::deserialize(&body).map(Some).map_err(|_| unexpected()),
        (_, Some("token-invalid")) => Ok(None),
        (404, Some(_)) if path == UNSAVED_STATE => Err(AgentError::Refused(detail.to_owned())),
        (_, Some("platform-mismatch")) | (422, Some(_)) => Err(AgentError::Refused(detail.to_owned())),
        (404, _) | (..500, None) => Err(unexpected()),
        _ => Err(AgentError::Unavailable(format!("the server returned {status}: {detail}"))),
    }
}

pub(crate) fn token_refused() -> AgentError {
    AgentError::Refused("the pool token is unknown or revoked; write a valid one to --token-file".into())
}

fn client(server_url: &str) -> anyhow::Result<Client> {
    let url =
        Url::parse(server_url).context("--server must be a URL such as https://plumbline.example.com")?;
    let is_loopback = matches!(url.host_str(), Some("127.0.0.1" | "localhost" | "[::1]"));
    ensure!(
        url.scheme() == "https" || (url.scheme() == "http" && is_loopback),
        "--server must use https://, because secrets and state pass through it; http:// is only for localhost"
    );
    ensure!(!server_url.contains(['@', '?', '#', ' ']), "--server must not contain a login, query or space");
    let builder = plumbline_http::lazy_builder()
        .redirect(Policy::none())
        .timeout(TIMEOUT)
        .user_agent(concat!("plumbline-agent/", env!("CARGO_PKG_VERSION")));
    Ok(if is_loopback { builder.no_proxy() } else { builder }.build()?)
}

/// Without the URL, which may be presigned.
fn explain(error: reqwest::Error) -> String {
    format!(
        "{:#}; check the firewall, HTTPS_PROXY and SSL_CERT_FILE",
        anyhow::Error::new(error.without_url())
    )
}
