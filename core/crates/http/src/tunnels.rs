//! The status with which a proxy refuses a tunnel. The HTTP client reports only that it did.

use std::io::{Read as _, Write as _};
use std::net::{TcpStream, ToSocketAddrs as _};
use std::time::Duration;

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::{StatusCode, Url};

const TIMEOUT: Duration = Duration::from_secs(3);

/// Asks a plain HTTP proxy for the tunnel of an HTTPS URL, and blocks until it responds. `None` unless it refuses.
pub fn tunnel_refusal(proxy: String, url: &Url) -> Option<StatusCode> {
    let target = format!("{}:{}", url.host_str()?, url.port_or_known_default()?);
    let proxy =
        Matcher::builder().all(proxy).build_lossy().intercept(&format!("https://{target}").parse().ok()?)?;
    if url.scheme() != "https" || proxy.uri().scheme_str() != Some("http") {
        return None;
    }
    let address = format!("{}:{}", proxy.uri().host()?, proxy.uri().port_u16().unwrap_or(80));
    let mut stream =
        address.to_socket_addrs().ok()?.find_map(|at| TcpStream::connect_timeout(&at, TIMEOUT).ok())?;
    let login = proxy.basic_auth().and_then(|value| value.to_str().ok());
    let login = login.map(|value| format!("Proxy-Authorization: {value}\r\n")).unwrap_or_default();
    stream
        .write_all(format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{login}\r\n").as_bytes())
        .ok()?;
    stream.set_read_timeout(Some(TIMEOUT)).ok()?;
    let mut start = *b"HTTP/1.1 000";
    stream.read_exact(&mut start).ok()?;
    StatusCode::from_bytes(&start["HTTP/1.1 ".len()..]).ok().filter(|status| !status.is_success())
}
