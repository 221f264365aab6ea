//! Installation tokens of GitHub Apps: created by the process that uses them, valid for an hour, never stored.
//!
//! The API that the credential names is asked, and no other: its addresses are checked and pinned, redirects refused.

pub mod cache;

use std::net::SocketAddr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use reqwest::header::{ACCEPT, AUTHORIZATION, HeaderMap, HeaderValue};
use serde::Deserialize;
use serde_json::json;
use url::Url;

use super::app_keys::{self, Layout};
use crate::git_secrets::AppKey;
use crate::repositories::PrivateNetworks;

/// What goes beside an installation token.
pub const USERNAME: &str = "x-access-token";
/// The whole call.
const TIMEOUT: Duration = Duration::from_secs(10);
/// GitHub allows ten minutes; clocks differ.
const GOOD_FOR_SECONDS: u64 = 9 * 60;
const BACKDATED_SECONDS: u64 = 60;
const ANSWER_BYTES_MAX: usize = 64 << 10;
const TOKEN_BYTES_MAX: usize = 4096;

/// A token. Shown to nobody.
#[derive(Clone)]
pub struct InstallationToken(String);

impl std::fmt::Debug for InstallationToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("InstallationToken(..)")
    }
}

impl InstallationToken {
    /// The token itself.
    pub fn into_text(self) -> String {
        self.0
    }
}

/// Why there is no token. The texts are for people and hold no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AppTokenError {
    /// Asking again will give the same.
    #[error("{0}")]
    Refused(String),
    /// Asking again may work.
    #[error("{0}")]
    Unavailable(String),
}

/// Creates a token that may read the installation's repositories. The API may be in one of `networks` if it uses HTTPS.
pub async fn mint(
    app: &AppKey,
    allow_private: bool,
    networks: &PrivateNetworks,
) -> Result<InstallationToken, AppTokenError> {
    let refused = |why: &str| AppTokenError::Refused(format!("the GitHub App {why}"));
    let url = Url::parse(&app.api_url).map_err(|_| refused("has an invalid API URL"))?;
    let addresses = resolve(&url, allow_private, networks).await?;
    let host = url.host_str().unwrap_or_default();
    let client = plumbline_http::pinned_builder(&url, TIMEOUT)
        .resolve_to_addrs(host, &addresses)
        .build()
        .map_err(|_| AppTokenError::Unavailable("failed to create an HTTP client".into()))?;
    let assertion = assertion(app, now_seconds())?;
    let mut bearer = HeaderValue::from_str(&format!("Bearer {assertion}"))
        .map_err(|_| refused("has an invalid app ID"))?;
    bearer.set_sensitive(true);
    let path = format!("{}/app/installations/{}/access_tokens", app.api_url, app.installation_id);
    let answer = client
        .post(path)
        .header(AUTHORIZATION, bearer)
        .header(ACCEPT, "application/vnd.github+json")
        // No more than Git needs: whatever else the app may do stays with the app.
        .json(&json!({ "permissions": { "contents": "read" } }))
        .send()
        .await
        .map_err(|error| away(host, &plumbline_http::root_cause(&error)))?;
    read(answer, host).await
}

/// Like [`mint`], but reuses this process's token while it has at least ten minutes left.
pub async fn reuse_or_mint(
    app: &AppKey,
    allow_private: bool,
    networks: &PrivateNetworks,
) -> Result<InstallationToken, AppTokenError> {
    const SCOPE: &str = "clone";
    let installation = cache::Installation::of(app);
    if let Some(cached) = installation.find(SCOPE) {
        return Ok(cached.token);
    }
    let token = mint(app, allow_private, networks).await?;
    Ok(installation.keep(SCOPE, token.0).token)
}

/// Whether a response reports a rate limit. GitHub uses 403 as well as 429.
pub fn is_rate_limit(status: u16, headers: &HeaderMap, message: &str) -> bool {
    let is_exhausted = headers.get("x-ratelimit-remaining").is_some_and(|left| left == "0");
    let is_named = message.to_lowercase().contains("rate limit");
    status == 429 || (status == 403 && (is_exhausted || is_named || headers.contains_key("retry-after")))
}

/// The JWT that mints tokens with other permissions. The forge client sends it over its own connection, so that those
/// tokens never take the path of a clone token.
pub fn app_jwt(app: &AppKey) -> Result<String, AppTokenError> {
    assertion(app, now_seconds())
}

/// Refuses a private key that cannot sign.
pub fn check_key(private_key: &str) -> Result<(), &'static str> {
    signer(private_key).map(|_| ())
}

fn signer(private_key: &str) -> Result<RsaKeyPair, &'static str> {
    let (layout, bytes) = app_keys::read(private_key)?;
    let key = match layout {
        Layout::Pkcs1 => RsaKeyPair::from_der(&bytes),
        Layout::Pkcs8 => RsaKeyPair::from_pkcs8(&bytes),
    };
    key.map_err(|_| "is not an RSA key of 2,048 to 8,192 bits")
}

/// Since 1970.
#[expect(
    clippy::disallowed_methods,
    reason = "an API judges by its own clock, and only the machine's is near to it"
)]
fn now_seconds() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

/// The JWT by which the app proves itself.
fn assertion(app: &AppKey, now: u64) -> Result<String, AppTokenError> {
    let refused = |why: &str| AppTokenError::Refused(format!("the GitHub App's private key {why}"));
    let key = signer(&app.private_key).map_err(refused)?;
    let part = |value: serde_json::Value| URL_SAFE_NO_PAD.encode(value.to_string());
    let claims = json!({
        "iat": now.saturating_sub(BACKDATED_SECONDS),
        "exp": now + GOOD_FOR_SECONDS,
        "iss": app.app_id,
    });
    let signed = format!("{}.{}", part(json!({ "alg": "RS256", "typ": "JWT" })), part(claims));
    let mut signature = vec![0; key.public_modulus_len()];
    key.sign(&RSA_PKCS1_SHA256, &aws_lc_rs::rand::SystemRandom::new(), signed.as_bytes(), &mut signature)
        .map_err(|_| refused("failed to sign the request"))?;
    Ok(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
}

async fn resolve(
    url: &Url,
    allow_private: bool,
    networks: &PrivateNetworks,
) -> Result<Vec<SocketAddr>, AppTokenError> {
    if plumbline_http::is_resolved_by_proxy(url) {
        return Ok(Vec::new());
    }
    let host = url.host_str().unwrap_or_default();
    let name = host.trim_matches(['[', ']']);
    let port = url.port_or_known_default().unwrap_or(443);
    let lookup = tokio::time::timeout(TIMEOUT, tokio::net::lookup_host((name, port))).await;
    let addresses = Vec::from_iter(lookup.into_iter().flatten().flatten());
    if addresses.is_empty() {
        return Err(away(host, "its name cannot be resolved"));
    }
    let networks = networks.open_to(url.scheme() == "https");
    for address in &addresses {
        networks.check(host, address.ip(), allow_private).map_err(AppTokenError::Refused)?;
    }
    Ok(addresses)
}

fn away(host: &str, cause: &str) -> AppTokenError {
    AppTokenError::Unavailable(format!("the GitHub App's API at {host} is unreachable: {cause}"))
}

#[derive(Deserialize)]
struct Answer {
    token: String,
}

async fn read(mut answer: reqwest::Response, host: &str) -> Result<InstallationToken, AppTokenError> {
    let status = answer.status();
    if status.is_server_error() {
        return Err(AppTokenError::Unavailable(format!("the GitHub App's API at {host} returned {status}")));
    }
    let bytes = plumbline_http::read_body(&mut answer, ANSWER_BYTES_MAX)
        .await
        .map_err(|error| away(host, &plumbline_http::root_cause(&error)))?;
    let text = String::from_utf8_lossy(bytes.as_deref().unwrap_or_default());
    if is_rate_limit(status.as_u16(), answer.headers(), &text) {
        return Err(AppTokenError::Unavailable(format!(
            "the GitHub App has reached its rate limit at {host} ({status})"
        )));
    }
    if !status.is_success() {
        return Err(AppTokenError::Refused(format!(
            "the API at {host} rejected the GitHub App ({status}); check its app ID, installation ID and private key"
        )));
    }
    let bytes =
        bytes.ok_or_else(|| AppTokenError::Refused(format!("the response from {host} is too large")))?;
    let token = serde_json::from_slice::<Answer>(&bytes).map(|answer| answer.token).unwrap_or_default();
    let is_word = token.bytes().all(|b| b.is_ascii_graphic());
    if token.is_empty() || token.len() > TOKEN_BYTES_MAX || !is_word {
        return Err(AppTokenError::Refused(format!("the API at {host} returned no valid token")));
    }
    Ok(InstallationToken(token))
}
