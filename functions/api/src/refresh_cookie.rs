//! The HttpOnly cookie that keeps a browser's refresh token away from scripts.
//!
//! It is read and written only for requests from this installation's own pages, and it authenticates no other route.

use std::convert::Infallible;

use axum::Json;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::identity::sessions::TokenPair;
use url::Url;

use crate::problem::Problem;

const NAME: &str = "plumbline_refresh";
const PATH: &str = "/api/v1/auth";
/// The upper bound of `auth.refresh_token_expire_hours`. The session's own expiry decides.
const AGE_SECONDS: u64 = 30 * 24 * 3600;

/// The request's refresh cookie, or `None` if the request comes from another origin.
pub(crate) struct SameOrigin(pub Option<RefreshCookie>);

impl SameOrigin {
    /// The cookie if the request's `cookie` field asks for it. Call it before any token is issued or used up.
    pub(crate) fn cookie_if(self, is_requested: Option<bool>) -> Result<Option<RefreshCookie>, Problem> {
        if is_requested != Some(true) {
            return Ok(None);
        }
        self.0.map(Some).ok_or_else(|| {
            Problem::new(
                StatusCode::FORBIDDEN,
                "cross-origin",
                "Cross-origin request",
                "The Origin header matches neither the public URL nor the Host header. Open the console at the \
                 installation's public URL.",
            )
        })
    }
}

impl FromRequestParts<Deps> for SameOrigin {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, deps: &Deps) -> Result<Self, Infallible> {
        Ok(Self(
            own_origin(&deps.public_url, parts).map(|origin| RefreshCookie::new(&origin, &parts.headers)),
        ))
    }
}

/// The cookie for the origin that the browser shows.
pub(crate) struct RefreshCookie {
    name: String,
    is_secure: bool,
    /// The refresh token that the browser sent.
    pub token: Option<String>,
}

impl RefreshCookie {
    fn new(origin: &Url, headers: &HeaderMap) -> Self {
        // Browsers share cookies between ports, so two installations on one host need different names.
        let name = origin.port().map_or_else(|| NAME.to_owned(), |port| format!("{NAME}_{port}"));
        // Another application's cookie in the same header may contain any bytes.
        let token = headers.get_all(header::COOKIE).iter().find_map(|line| {
            String::from_utf8_lossy(line.as_bytes()).split(';').find_map(|pair| {
                pair.trim().strip_prefix(name.as_str())?.strip_prefix('=').map(str::to_owned)
            })
        });
        // Browsers drop a Secure cookie that arrives over plain HTTP.
        Self { name, is_secure: origin.scheme() == "https", token }
    }

    /// Adds the header that deletes the cookie.
    pub(crate) fn clear(&self, response: impl IntoResponse) -> Response {
        self.write("", 0, response)
    }

    fn write(&self, token: &str, age_seconds: u64, response: impl IntoResponse) -> Response {
        let (name, secure) = (&self.name, if self.is_secure { "; Secure" } else { "" });
        let text =
            format!("{name}={token}; Path={PATH}; Max-Age={age_seconds}; HttpOnly; SameSite=Strict{secure}");
        ([(header::SET_COOKIE, text)], response).into_response()
    }
}

/// Responds with the tokens. With a cookie, the refresh token goes there instead of into the body.
pub(crate) fn deliver(mut pair: TokenPair, cookie: Option<&RefreshCookie>) -> Response {
    let Some(cookie) = cookie else { return Json(pair).into_response() };
    let token = std::mem::take(&mut pair.refresh_token);
    cookie.write(&token, AGE_SECONDS, Json(pair))
}

/// The origin of the page that sent the request, if it is the public URL or the host that the request was sent to.
fn own_origin(public_url: &str, parts: &Parts) -> Option<Url> {
    let public = Url::parse(public_url).ok()?;
    let host = parts.headers.get(header::HOST).and_then(|host| host.to_str().ok());
    // HTTP/2 has no Host header.
    let host = host.or_else(|| parts.uri.authority().map(|authority| authority.as_str()));
    let target = |scheme: &str| Url::parse(&format!("{scheme}://{}", host?)).ok();
    // Browsers send Origin with every POST, so no other site can have caused a request without it.
    let Some(origin) = parts.headers.get(header::ORIGIN) else {
        return Some(target(public.scheme()).unwrap_or(public));
    };
    let origin = Url::parse(origin.to_str().ok()?).ok()?;
    let matches = |url: &Url| url.origin() == origin.origin();
    // Host carries no scheme, and anyone on the network can forge the plain HTTP page of an HTTPS installation.
    let is_downgrade =
        public.scheme() == "https" && origin.scheme() != "https" && origin.host() == public.host();
    let is_own = matches(&public) || (!is_downgrade && target(origin.scheme()).as_ref().is_some_and(matches));
    is_own.then_some(origin)
}
