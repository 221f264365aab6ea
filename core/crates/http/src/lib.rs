//! HTTP client setup for the crates of this workspace.
//!
//! Redirects, proxies and timeouts depend on how far a host is trusted, so each caller sets them.

#[cfg(feature = "aws")]
pub mod aws;
mod environment;
mod lazy_roots;
mod tunnels;

use std::error::Error;
use std::time::Duration;

use reqwest::redirect::Policy;
use reqwest::{Client, ClientBuilder, Proxy, Response, Url};

pub use self::environment::{
    check_proxies, git_authorities, is_resolved_by_proxy, proxy_exceptions, proxy_for, proxy_passwords,
};
pub use self::tunnels::tunnel_refusal;

/// The request header in which executors and agents name the URL at which they reach the server.
pub const SERVER_URL_HEADER: &str = "plumbline-server-url";

/// A builder for short-lived programs. Reading the system's root certificates takes about 15 ms, so its clients
/// share them, and read them only when they first use TLS. The builder's own TLS settings have no effect.
pub fn lazy_builder() -> ClientBuilder {
    Client::builder().tls_backend_preconfigured(lazy_roots::config())
}

/// A builder for hosts that tenants choose. It follows no redirect, so the client reaches only the addresses
/// that the caller pins, or else the operator's proxy for this URL.
pub fn pinned_builder(url: &Url, timeout: Duration) -> ClientBuilder {
    let user_agent = concat!("plumbline/", env!("CARGO_PKG_VERSION"));
    let builder =
        Client::builder().redirect(Policy::none()).no_proxy().timeout(timeout).user_agent(user_agent);
    match proxy_for(url).and_then(|proxy| Proxy::all(proxy).ok()) {
        Some(proxy) => builder.proxy(proxy),
        // Reading the system's root certificates costs more than a request.
        None if url.scheme() == "http" => builder.tls_certs_only([]),
        None => builder,
    }
}

/// Why a connection failed, such as a refusal or an unknown CA. Unlike the errors around it, it has no URL.
pub fn root_cause(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(error.source(), |&cause| cause.source());
    causes.last().map_or_else(|| "the connection failed".into(), ToString::to_string)
}

/// Reads a response body. `None` if it is longer than `bytes_max`.
pub async fn read_body(response: &mut Response, bytes_max: usize) -> reqwest::Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if bytes.len() + chunk.len() > bytes_max {
            return Ok(None);
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(Some(bytes))
}
