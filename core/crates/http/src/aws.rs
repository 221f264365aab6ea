//! The HTTP client of the AWS SDK, with this workspace's TLS stack and the operator's proxy.

use aws_smithy_http_client::proxy::ProxyConfig;
use aws_smithy_http_client::tls::Provider;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use aws_smithy_http_client::{Builder, Connector};
use aws_smithy_runtime_api::client::http::SharedHttpClient;
use aws_smithy_runtime_api::client::runtime_components::RuntimeComponents;

use crate::environment::{variable, with_scheme};

const LOOPBACK: &str = "localhost,127.0.0.0/8,::1";

/// A client that reads the root certificates when it is first used.
pub fn client() -> SharedHttpClient {
    Builder::new().build_with_connector_fn(|settings, components| {
        let mut builder = Connector::builder().proxy_config(proxy());
        builder.set_connector_settings(settings.cloned());
        builder.set_sleep_impl(components.and_then(RuntimeComponents::sleep_impl));
        builder.tls_provider(Provider::Rustls(CryptoMode::AwsLc)).build()
    })
}

/// Only HTTPS uses the proxy: the SDK gets its credentials from link-local addresses over HTTP.
pub fn proxy() -> ProxyConfig {
    match variable("HTTPS_PROXY").and_then(|url| ProxyConfig::https(with_scheme(url)).ok()) {
        Some(proxy) => proxy.no_proxy(format!("{LOOPBACK},{}", variable("NO_PROXY").unwrap_or_default())),
        None => ProxyConfig::disabled(),
    }
}
