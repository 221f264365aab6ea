//! The HTTP client that all forges share: pinned addresses, no redirects or proxies, bounded responses, and paging.
//!
//! Every URL is below the API's base URL. The only URL from a response that is requested is the redirect of a moved
//! repository, and only if it is below that base too.

mod paging;

use std::time::Duration;

use chrono::{DateTime, Utc};
use reqwest::header::{HeaderMap, HeaderValue};
use reqwest::{Method, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use url::Url;

pub(super) use self::paging::{PAGES_MAX, Pages};
use super::{ForgeError, failures};
use crate::Deps;
use crate::platform::adapters::web::{self, WebError};
use crate::platform::secrets::SecretText;
use crate::targets::git_credentials::app_tokens::cache::Cached;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// A forge merges within the request, and can abandon the merge if the client disconnects.
const MERGE_TIMEOUT: Duration = Duration::from_secs(120);
/// A page can hold 100 texts of 65,536 characters.
const RESPONSE_BYTES_MAX: usize = 16 << 20;
const REDIRECTS_MAX: usize = 3;
/// Between attempts with an installation token that is still replicating.
const REPLICATION_PAUSE: Duration = Duration::from_millis(500);

/// How the HTTP conventions of forges differ.
#[derive(Clone, Copy)]
pub(super) struct Dialect {
    /// Sent with every request.
    pub headers: &'static [(&'static str, &'static str)],
    /// The query parameter for the page size.
    pub size_parameter: &'static str,
    /// Items per page.
    pub page_size: usize,
}

/// One API, called with one token.
#[derive(Clone)]
pub(super) struct Http {
    client: reqwest::Client,
    base: String,
    host: String,
    dialect: Dialect,
    timeout: Duration,
    token: SecretText,
    /// Set if the token is a GitHub App's installation token.
    minted: Option<Cached>,
}

/// A complete response.
pub(super) struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Http {
    /// Resolves the host of `base`, a URL without a trailing slash, and pins its addresses.
    pub(super) async fn connect(
        deps: &Deps,
        base: &str,
        dialect: Dialect,
        token: &str,
    ) -> Result<Self, ForgeError> {
        let url =
            Url::parse(base).map_err(|_| ForgeError::Refused("the Git host's API URL is invalid".into()))?;
        let host = url.host_str().unwrap_or_default().to_owned();
        if url.scheme() != "https" && !(deps.allow_private_addresses && url.scheme() == "http") {
            return Err(ForgeError::Refused(format!("the URL for {host} must use HTTPS")));
        }
        let reach = web::Reach::of(deps, REQUEST_TIMEOUT, RESPONSE_BYTES_MAX);
        let addresses = web::pins_of(&url, reach).await.map_err(from_web)?;
        let client = plumbline_http::pinned_builder(&url, REQUEST_TIMEOUT)
            .resolve_to_addrs(&host, &addresses)
            .build()
            .map_err(|_| ForgeError::Unavailable("failed to create an HTTP client".into()))?;
        Ok(Self {
            client,
            base: base.to_owned(),
            host,
            dialect,
            timeout: REQUEST_TIMEOUT,
            token: SecretText::new(token),
            minted: None,
        })
    }

    /// The same API and connections with another token.
    pub(super) fn with_token(&self, token: SecretText) -> Self {
        Self { token, minted: None, ..self.clone() }
    }

    /// The same API and connections with an installation token.
    pub(super) fn with_minted(&self, minted: Cached) -> Self {
        Self { token: minted.token.clone().into_text().into(), minted: Some(minted), ..self.clone() }
    }

    /// The same client with the timeout of a merge.
    pub(super) fn for_merge(&self) -> Self {
        Self { timeout: MERGE_TIMEOUT, ..self.clone() }
    }

    /// Reads one JSON document.
    pub(super) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ForgeError> {
        let response = self.send(Method::GET, path, None).await?;
        self.parse(path, &response)
    }

    /// The later of an object's `updated_at` and the date of the response.
    pub(super) async fn time_of(&self, path: &str) -> Result<DateTime<Utc>, ForgeError> {
        #[derive(serde::Deserialize)]
        struct Updated {
            updated_at: DateTime<Utc>,
        }
        let response = self.send(Method::GET, path, None).await?;
        let Updated { updated_at } = self.parse(path, &response)?;
        let date = failures::date(&response.headers, "date").and_then(|at| DateTime::from_timestamp(at, 0));
        Ok(date.map_or(updated_at, |date| date.max(updated_at)))
    }

    /// Like [`Self::get`], but follows redirects within this API.
    pub(super) async fn get_moved<T: DeserializeOwned>(&self, path: &str) -> Result<T, ForgeError> {
        let mut path = path.to_owned();
        let mut response = self.exchange(&Method::GET, &path, None, None).await?;
        for _ in 0..REDIRECTS_MAX {
            let location = header(&response.headers, "location").filter(|_| response.status.is_redirection());
            let Some(next) = location.and_then(|location| path_below(&self.base, location)) else { break };
            path = next;
            response = self.exchange(&Method::GET, &path, None, None).await?;
        }
        self.parse(&path, &self.accept(&Method::GET, &path, None, response)?)
    }

    /// Runs a GraphQL operation, and reads the value at a JSON pointer below `data`.
    pub(super) async fn graphql<T: DeserializeOwned>(
        &self,
        query: &str,
        variables: Value,
        pointer: &str,
    ) -> Result<T, ForgeError> {
        const PATH: &str = "/graphql";
        // The GraphQL API has no version.
        let base = self.base.strip_suffix("/v3").or(self.base.strip_suffix("/v4")).unwrap_or(&self.base);
        let api = Self { base: base.to_owned(), ..self.clone() };
        let response =
            api.send(Method::POST, PATH, Some(json!({ "query": query, "variables": variables }))).await?;
        let body: Value = api.parse(PATH, &response)?;
        if body["errors"].as_array().is_some_and(|errors| !errors.is_empty()) {
            return Err(failures::graphql_error(&api.name(PATH), &response, self.token.expose()));
        }
        body["data"]
            .pointer(pointer)
            .and_then(|value| T::deserialize(value).ok())
            .ok_or_else(|| api.unexpected(PATH))
    }

    /// Posts JSON and reads the created object.
    pub(super) async fn create<T: DeserializeOwned>(&self, path: &str, body: Value) -> Result<T, ForgeError> {
        let response = self.send(Method::POST, path, Some(body)).await?;
        self.parse(path, &response)
    }

    /// Puts JSON and reads the result, for an endpoint that returns the existing object with a 409.
    pub(super) async fn put_or_existing<T: DeserializeOwned>(
        &self,
        path: &str,
        body: Value,
    ) -> Result<T, ForgeError> {
        let mut response = self.exchange(&Method::PUT, path, Some(&body), None).await?;
        if response.status != StatusCode::CONFLICT {
            response = self.accept(&Method::PUT, path, Some(&body), response)?;
        }
        self.parse(path, &response)
    }

    /// Sends JSON and ignores the response's body.
    pub(super) async fn write(&self, method: Method, path: &str, body: Value) -> Result<(), ForgeError> {
        self.send(method, path, Some(body)).await.map(drop)
    }

    /// Sends one request. Any status but 2xx is an error.
    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<Response, ForgeError> {
        let response = self.exchange(&method, path, body.as_ref(), None).await?;
        self.accept(&method, path, body.as_ref(), response)
    }

    /// The response with any status. A request that is rejected while its token is new has no effect and is repeated.
    async fn exchange(
        &self,
        method: &Method,
        path: &str,
        body: Option<&Value>,
        etag: Option<&str>,
    ) -> Result<Response, ForgeError> {
        loop {
            let is_new = self.minted.as_ref().is_some_and(Cached::is_replicating);
            let response = self.attempt(method, path, body, etag).await?;
            let is_rejected = matches!(response.status.as_u16(), 401 | 403 | 404)
                && !matches!(failures::error_of("", &response, &[]), ForgeError::RateLimited(_));
            if !(is_new && is_rejected) {
                return Ok(response);
            }
            tokio::time::sleep(REPLICATION_PAUSE).await;
        }
    }

    async fn attempt(
        &self,
        method: &Method,
        path: &str,
        body: Option<&Value>,
        etag: Option<&str>,
    ) -> Result<Response, ForgeError> {
        let mut bearer = HeaderValue::from_str(&format!("Bearer {}", self.token.expose()))
            .map_err(|_| ForgeError::Refused("the token contains invalid characters; replace it".into()))?;
        bearer.set_sensitive(true);
        let url = format!("{}{path}", self.base);
        let mut request =
            self.client.request(method.clone(), url).timeout(self.timeout).header("authorization", bearer);
        for &(key, value) in self.dialect.headers {
            request = request.header(key, value);
        }
        if let Some(etag) = etag.and_then(|etag| HeaderValue::from_str(etag).ok()) {
            request = request.header("if-none-match", etag);
        }
        if let Some(body) = body {
            request = request.json(body);
        }
        let mut incoming = request.send().await.map_err(|error| self.failed(&error))?;
        let headers = std::mem::take(incoming.headers_mut());
        let bytes = plumbline_http::read_body(&mut incoming, RESPONSE_BYTES_MAX).await;
        let Some(bytes) = bytes.map_err(|error| self.failed(&error))? else {
            let name = self.name(path);
            return Err(ForgeError::Refused(format!(
                "{method} {name} returned over {RESPONSE_BYTES_MAX} bytes"
            )));
        };
        Ok(Response { status: incoming.status(), headers, body: bytes })
    }

    fn accept(
        &self,
        method: &Method,
        path: &str,
        sent: Option<&Value>,
        response: Response,
    ) -> Result<Response, ForgeError> {
        if response.status.is_success() {
            return Ok(response);
        }
        let name = format!("{method} {}", self.name(path));
        if let Some(minted) = self.minted.as_ref().filter(|_| response.status == StatusCode::UNAUTHORIZED) {
            minted.installation.purge();
            return Err(ForgeError::Unavailable(format!(
                "{name} returned 401 for the App's installation token"
            )));
        }
        // A validation error can quote the request, which may contain a webhook's secret.
        let hook_secret = sent.and_then(|sent| sent["token"].as_str().or(sent["config"]["secret"].as_str()));
        Err(failures::error_of(&name, &response, &[self.token.expose(), hook_secret.unwrap_or_default()]))
    }

    fn parse<T: DeserializeOwned>(&self, path: &str, response: &Response) -> Result<T, ForgeError> {
        // The parser's message can quote the body.
        serde_json::from_slice(&response.body).map_err(|_| self.unexpected(path))
    }

    fn unexpected(&self, path: &str) -> ForgeError {
        let name = self.name(path);
        ForgeError::Refused(format!(
            "{name} returned an unexpected response; check the Git host type and URL"
        ))
    }

    /// The URL for error texts, without its query.
    fn name(&self, path: &str) -> String {
        format!("{}{}", self.base, path.split('?').next().unwrap_or_default())
    }

    fn failed(&self, error: &reqwest::Error) -> ForgeError {
        from_web(web::said(&self.host, error))
    }
}

/// The text of a header.
pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    Some(headers.get(name)?.to_str().ok()?.trim())
}

/// The path of `location` below the API at `base`; `None` if it leads anywhere else.
fn path_below(base: &str, location: &str) -> Option<String> {
    let base = Url::parse(base).ok()?;
    let target = base.join(location).ok().filter(|target| target.origin() == base.origin())?;
    let path = target.path().strip_prefix(base.path().trim_end_matches('/'))?;
    path.starts_with('/').then(|| path.to_owned())
}

fn from_web(error: WebError) -> ForgeError {
    match error {
        WebError::Refused(text) => ForgeError::Refused(text),
        WebError::Unavailable(text) | WebError::Busy(text, _) => ForgeError::Unavailable(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_is_followed_only_within_the_api() {
        let below = |location| path_below("https://git.example/api/v1", location);
        assert_eq!(below("/api/v1/repos/a/b").as_deref(), Some("/repos/a/b"));
        assert_eq!(below("https://git.example/api/v1/projects/7").as_deref(), Some("/projects/7"));
        for location in
            ["//other.example/api/v1/a", "http://git.example/api/v1/a", "/api/v1/../a", "/api/v1x"]
        {
            assert_eq!(below(location), None, "{location}");
        }
    }
}
