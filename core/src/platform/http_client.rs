//! The HTTP client settings for every host that a tenant chooses.

use std::time::Duration;

/// A client that follows no redirect and uses no proxy, so that it reaches only the addresses the caller pins.
pub(crate) fn builder(timeout: Duration) -> reqwest::ClientBuilder {
    // Fails harmlessly if a provider is already installed.
    let _ = rustls::crypto::ring::default_provider().install_default();
    reqwest::Client::builder()
        .redirect(reqwest::redirect::Policy::none())
        .no_proxy()
        .timeout(timeout)
        .user_agent(concat!("plumbline/", env!("CARGO_PKG_VERSION")))
}
