//! The operator's proxy and CA settings, for the clients that do not read them themselves.

use std::ffi::OsString;
use std::net::IpAddr;

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::Url;

const PROXIES: [&str; 2] = ["HTTPS_PROXY", "HTTP_PROXY"];

/// The proxy for a URL, which can contain a password. `None` for loopback, and for the hosts in `NO_PROXY`.
pub fn proxy_for(url: &Url) -> Option<String> {
    let proxy = variable(PROXIES[usize::from(url.scheme() != "https")])?;
    let host = url.host_str()?.trim_matches(['[', ']']).trim_end_matches('.');
    let is_loopback = host.rsplit('.').next() == Some("localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.to_canonical().is_loopback());
    let matcher =
        Matcher::builder().all(proxy.clone()).no(variable("NO_PROXY").unwrap_or_default()).build_lossy();
    let origin = url.origin().ascii_serialization().parse().ok()?;
    (!is_loopback && matcher.intercept(&origin).is_some()).then_some(proxy)
}

/// An invalid proxy would otherwise be ignored. The error names the variable, but not its value.
pub fn check_proxies() -> Result<(), String> {
    let is_url = |proxy: String| Url::parse(&with_scheme(proxy)).is_ok_and(|url| url.has_host());
    match PROXIES.into_iter().find(|name| variable(name).is_some_and(|proxy| !is_url(proxy))) {
        Some(name) => {
            Err(format!("{name} must be a URL such as http://proxy:3128, with any password percent-encoded"))
        }
        None => Ok(()),
    }
}

/// With a proxy, the exceptions for programs that would send loopback requests to it.
pub fn proxy_exceptions() -> Vec<(OsString, OsString)> {
    let listed = variable("NO_PROXY");
    // A wildcard must be the whole value.
    if PROXIES.into_iter().all(|name| variable(name).is_none()) || listed.as_deref() == Some("*") {
        return Vec::new();
    }
    let all = Vec::from_iter(listed.into_iter().chain(["localhost,127.0.0.1".to_owned()])).join(",");
    ["NO_PROXY", "no_proxy"].map(|name| (name.into(), all.as_str().into())).into()
}

/// Whether only the proxy resolves the URL's host, and must therefore refuse private addresses. The caller still
/// checks a literal address.
pub fn is_resolved_by_proxy(url: &Url) -> bool {
    url.domain().is_some() && proxy_for(url).is_some()
}

/// The passwords in the proxy variables, as they are written there.
pub fn proxy_passwords() -> Vec<String> {
    let names = PROXIES.into_iter().flat_map(|name| [name.to_owned(), name.to_lowercase()]);
    let password = |proxy: String| {
        let login = proxy.split_once("://").map_or(proxy.as_str(), |(_, rest)| rest).rsplit_once('@')?.0;
        Some(login.split_once(':')?.1.to_owned())
    };
    names.filter_map(|name| password(std::env::var(name).ok()?)).collect()
}

/// The CA bundle's variable for Git, which ignores `SSL_CERT_FILE` if it is built with GnuTLS.
pub fn git_authorities() -> Option<(OsString, OsString)> {
    let bundle = ["GIT_SSL_CAINFO", "SSL_CERT_FILE"]
        .into_iter()
        .filter_map(std::env::var_os)
        .find(|path| !path.is_empty());
    bundle.map(|path| ("GIT_SSL_CAINFO".into(), path))
}

pub(crate) fn with_scheme(proxy: String) -> String {
    if proxy.contains("://") { proxy } else { format!("http://{proxy}") }
}

pub(crate) fn variable(name: &str) -> Option<String> {
    [name, &name.to_lowercase()]
        .into_iter()
        .find_map(|name| std::env::var(name).ok().filter(|text| !text.is_empty()))
}
