//! Asking at addresses that a tenant chose.
//!
//! A host's addresses are checked and pinned before the call, so that its name cannot mean another machine a moment
//! later. With a proxy, the proxy resolves the name instead. Redirects are refused, and answers are bounded in size and time. Nothing of an answer or of what was sent is in
//! an error.

mod tls;

use std::error::Error;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use reqwest::header::{CONTENT_TYPE, HeaderName, HeaderValue, RETRY_AFTER};
use reqwest::{ClientBuilder, Method, StatusCode};
use url::Url;

use crate::Deps;
use crate::formats::repositories::PrivateNetworks;
use crate::platform::secrets::SecretText;

pub use tls::Trust;

/// Why there is no answer. The texts are for people and hold no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WebError {
    /// Asking again will give the same.
    #[error("{0}")]
    Refused(String),
    /// Asking again may work.
    #[error("{0}")]
    Unavailable(String),
    /// The same, but the host wants to be left alone for this long.
    #[error("{0}")]
    Busy(String, Duration),
}

/// The address of something below another one. Parts are escaped.
pub fn below(base: &str, parts: &[&str]) -> Result<Url, WebError> {
    let wrong = || WebError::Refused("the service URL is invalid".into());
    let mut url = Url::parse(base).map_err(|_| wrong())?;
    url.path_segments_mut().map_err(|()| wrong())?.pop_if_empty().extend(parts);
    Ok(url)
}

/// How far a call may go.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// Whether the address may be private, and the call without encryption: on one machine.
    pub allow_private: bool,
    /// For all of it.
    pub timeout: Duration,
    /// Longest answer that is read.
    pub bytes_max: usize,
}

/// The limits of a call, and the private networks that it may reach over an encrypted connection.
#[derive(Clone, Debug)]
pub struct Reach {
    /// The limits.
    pub bounds: Bounds,
    private_networks: PrivateNetworks,
}

impl Reach {
    /// The deployment's address rules, with the limits of one call.
    pub fn of(deps: &Deps, timeout: Duration, bytes_max: usize) -> Self {
        let bounds = Bounds { allow_private: deps.allow_private_addresses, timeout, bytes_max };
        Self { bounds, private_networks: deps.private_networks.clone() }
    }
}

impl From<Bounds> for Reach {
    fn from(bounds: Bounds) -> Self {
        Self { bounds, private_networks: PrivateNetworks::default() }
    }
}

/// What is asked.
#[derive(Debug)]
pub struct Question<'a> {
    url: &'a Url,
    headers: Vec<(HeaderName, SecretText)>,
    body: Option<(&'static str, SecretText)>,
    trust: Trust,
}

impl<'a> Question<'a> {
    /// The document at an address.
    pub fn get(url: &'a Url) -> Self {
        Self { url, headers: Vec::new(), body: None, trust: Trust::default() }
    }

    /// A form.
    pub fn form(url: &'a Url, fields: &[(&str, &str)]) -> Self {
        let text = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        Self { body: Some(("application/x-www-form-urlencoded", text.into())), ..Self::get(url) }
    }

    /// JSON.
    pub fn json(url: &'a Url, body: &serde_json::Value) -> Self {
        Self::json_text(url, body.to_string().into())
    }

    /// JSON, byte for byte as it was signed.
    pub fn json_text(url: &'a Url, text: SecretText) -> Self {
        Self { body: Some(("application/json", text)), ..Self::get(url) }
    }

    /// Who is asked.
    pub fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    /// One more header, which nobody logs.
    pub fn header(mut self, name: &'static str, value: SecretText) -> Self {
        self.headers.push((HeaderName::from_static(name), value));
        self
    }

    /// A token that lets whoever has it in.
    pub fn bearer(self, token: &str) -> Self {
        self.header("authorization", SecretText::new(format!("Bearer {token}")))
    }

    /// Whose certificate the host shows, and ours.
    pub fn trusting(mut self, trust: Trust) -> Self {
        self.trust = trust;
        self
    }
}

/// What came back: neither a redirect nor a failure of the host's own.
#[derive(Clone, PartialEq, Eq)]
pub struct Answer {
    /// Success, or a refusal.
    pub status: StatusCode,
    /// All of it.
    pub body: Bytes,
}

impl std::fmt::Debug for Answer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Answer({}, {} bytes)", self.status, self.body.len())
    }
}

/// The document at a URL, within the limits of `reach`. Unencrypted only where private addresses are allowed.
pub async fn get(url: &Url, reach: Reach) -> Result<Bytes, WebError> {
    let host = url.host_str().unwrap_or_default();
    match ask(Question::get(url), reach).await? {
        Answer { status, body } if status.is_success() => Ok(body),
        Answer { status, .. } => Err(WebError::Refused(format!("{host} returned {status}"))),
    }
}

/// Asks once.
pub async fn ask(question: Question<'_>, reach: impl Into<Reach>) -> Result<Answer, WebError> {
    let reach = reach.into();
    let (host, bytes_max) = (question.url.host_str().unwrap_or_default(), reach.bounds.bytes_max);
    let mut answer = open(question, reach).await?;
    let bytes = plumbline_http::read_body(&mut answer, bytes_max).await;
    let Some(bytes) = bytes.map_err(|error| said(host, &error))? else {
        return Err(WebError::Refused(format!("{host} returned more than {bytes_max} bytes")));
    };
    Ok(Answer { status: answer.status(), body: bytes.into() })
}

/// [`ask`] for a caller that reads the body in pieces, and limits its size itself.
pub(crate) async fn open(question: Question<'_>, reach: Reach) -> Result<reqwest::Response, WebError> {
    let bounds = reach.bounds;
    let url = question.url;
    let host = url.host_str().unwrap_or_default();
    if url.scheme() != "https" && !(bounds.allow_private && url.scheme() == "http") {
        return Err(WebError::Refused(format!("the URL for {host} must use HTTPS")));
    }
    let client = plumbline_http::pinned_builder(url, bounds.timeout);
    // A proxy would connect to the server name instead of the host.
    let (client, addresses) = if question.trust.server_name.is_some() {
        (client.no_proxy(), addresses_of(host, url.port_or_known_default().unwrap_or(443), reach).await?)
    } else {
        (client, pins_of(url, reach).await?)
    };
    let (client, address) = question.trust.apply(client, url, &addresses)?;
    let answer = send(client, &question, address).await.map_err(|error| said(host, &error))?;
    match answer.status() {
        status if status.is_redirection() => {
            return Err(WebError::Refused(format!("{host} returned {status}; redirects are not followed")));
        }
        status if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS => {
            let why = format!("{host} returned {status}");
            return Err(match retry_after(&answer) {
                None => WebError::Unavailable(why),
                Some(wait) => WebError::Busy(why, wait),
            });
        }
        _ => {}
    }
    Ok(answer)
}

async fn send(
    client: ClientBuilder,
    question: &Question<'_>,
    address: Url,
) -> Result<reqwest::Response, reqwest::Error> {
    let method = if question.body.is_some() { Method::POST } else { Method::GET };
    let mut call = client.build()?.request(method, address);
    for (name, value) in &question.headers {
        // What cannot stand in a header is refused by the call itself.
        let mut header = match HeaderValue::from_bytes(value.as_bytes()) {
            Ok(header) => header,
            Err(_) => HeaderValue::from_static(""),
        };
        header.set_sensitive(true);
        call = call.header(name, header);
    }
    if let Some((kind, body)) = &question.body {
        call = call.header(CONTENT_TYPE, *kind).body(body.expose().to_owned());
    }
    call.send().await
}

/// How long a host wants to be left alone, if it says so in seconds.
fn retry_after(answer: &reqwest::Response) -> Option<Duration> {
    let seconds = answer.headers().get(RETRY_AFTER)?.to_str().ok()?.trim().parse().ok()?;
    Some(Duration::from_secs(seconds))
}

/// The addresses to pin for a URL. None if the proxy resolves its host.
pub(crate) async fn pins_of(url: &Url, reach: Reach) -> Result<Vec<SocketAddr>, WebError> {
    if plumbline_http::is_resolved_by_proxy(url) {
        return Ok(Vec::new());
    }
    addresses_of(url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or(443), reach).await
}

/// Where a host is, if every one of its addresses may be reached. Whoever connects uses these, and asks for no name again.
/// The caller must encrypt a connection to an address that only a listed private network allows.
pub async fn addresses_of(
    host: &str,
    port: u16,
    reach: impl Into<Reach>,
) -> Result<Vec<SocketAddr>, WebError> {
    let Reach { bounds, private_networks } = reach.into();
    let name = host.trim_matches(['[', ']']);
    let lookup = tokio::time::timeout(bounds.timeout, tokio::net::lookup_host((name, port))).await;
    let addresses = Vec::from_iter(lookup.into_iter().flatten().flatten());
    if addresses.is_empty() {
        return Err(WebError::Unavailable(format!("{}: its name cannot be resolved", away(host))));
    }
    for address in &addresses {
        private_networks.check(host, address.ip(), bounds.allow_private).map_err(WebError::Refused)?;
    }
    Ok(addresses)
}

/// What is said of a host that does not answer.
pub(crate) fn away(host: &str) -> WebError {
    WebError::Unavailable(format!("{host} cannot be reached"))
}

pub(crate) fn said(host: &str, error: &reqwest::Error) -> WebError {
    if error.is_timeout() {
        return WebError::Unavailable(format!("the request to {host} timed out"));
    }
    unconnected(host, error)
}

/// A failed connection, with its cause.
pub fn unconnected(host: &str, error: &(dyn Error + 'static)) -> WebError {
    let cause = plumbline_http::root_cause(error);
    if is_distrust(error) {
        WebError::Refused(format!("{}: {cause}", distrusted(host)))
    } else {
        WebError::Unavailable(format!("{}: {cause}", away(host)))
    }
}

/// What is said of a host whose certificate nobody vouches for.
pub(crate) fn distrusted(host: &str) -> WebError {
    WebError::Refused(format!("the TLS certificate of {host} is not trusted"))
}

/// Whether a call failed because of the host's certificate, however deep that stands among the causes.
pub fn is_distrust(error: &(dyn Error + 'static)) -> bool {
    let mut cause = Some(error);
    while let Some(one) = cause {
        if let Some(rustls::Error::InvalidCertificate(_)) = one.downcast_ref::<rustls::Error>() {
            return true;
        }
        cause = match one.downcast_ref::<std::io::Error>() {
            Some(error) => error.get_ref().map(|inner| inner as &(dyn Error + 'static)),
            None => one.source(),
        };
    }
    false
}
