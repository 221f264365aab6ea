//! The HTTP client that all forges share: pinned addresses, no redirects or proxies, bounded responses, and paging.
//!
//! Every URL is the base URL plus a path from our own code. URLs in responses are never requested.

use std::time::Duration;

use reqwest::header::{HeaderMap, HeaderValue};
use reqwest::{Method, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use url::Url;

use super::{ForgeError, failures};
use crate::Deps;
use crate::platform::adapters::web::{self, WebError};
use crate::platform::secrets::SecretText;

/// The most pages that are read of one list.
pub(super) const PAGES_MAX: usize = 30;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// A page can hold 100 texts of 65,536 characters.
const RESPONSE_BYTES_MAX: usize = 16 << 20;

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
pub(super) struct Http {
    client: reqwest::Client,
    base: String,
    host: String,
    dialect: Dialect,
    token: SecretText,
}

/// A complete response.
pub(super) struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

/// The items of consecutive pages.
pub(super) struct Listing<T> {
    pub items: Vec<T>,
    /// Whether reading stopped at [`PAGES_MAX`].
    pub is_truncated: bool,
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
            Url::parse(base).map_err(|_| ForgeError::Refused("the forge's API URL is invalid".into()))?;
        let host = url.host_str().unwrap_or_default().to_owned();
        if url.scheme() != "https" && !(deps.allow_private_addresses && url.scheme() == "http") {
            return Err(ForgeError::Refused(format!("the URL for {host} must use HTTPS")));
        }
        let reach = web::Reach::of(deps, REQUEST_TIMEOUT, RESPONSE_BYTES_MAX);
        let port = url.port_or_known_default().unwrap_or(443);
        let addresses = web::addresses_of(&host, port, reach).await.map_err(from_web)?;
        let client = plumbline_http::pinned_builder(REQUEST_TIMEOUT)
            .resolve_to_addrs(&host, &addresses)
            .build()
            .map_err(|_| ForgeError::Unavailable("failed to create an HTTP client".into()))?;
        Ok(Self { client, base: base.to_owned(), host, dialect, token: SecretText::new(token) })
    }

    /// The same API and connections with another token.
    pub(super) fn with_token(&self, token: SecretText) -> Self {
        let (client, base, host) = (self.client.clone(), self.base.clone(), self.host.clone());
        Self { client, base, host, dialect: self.dialect, token }
    }

    /// Reads one JSON document.
    pub(super) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ForgeError> {
        let response = self.send(Method::GET, path, None).await?;
        self.parse(path, &response)
    }

    /// Posts JSON and reads the created object.
    pub(super) async fn create<T: DeserializeOwned>(&self, path: &str, body: Value) -> Result<T, ForgeError> {
        let response = self.send(Method::POST, path, Some(body)).await?;
        self.parse(path, &response)
    }

    /// Sends JSON and ignores the response's body.
    pub(super) async fn write(&self, method: Method, path: &str, body: Value) -> Result<(), ForgeError> {
        self.send(method, path, Some(body)).await.map(drop)
    }

    /// Every item of a list. A list beyond the page limit is an error, because a decision must not rest on a part of it.
    pub(super) async fn all<T: DeserializeOwned + Send>(&self, path: &str) -> Result<Vec<T>, ForgeError> {
        self.all_in::<Vec<T>, T>(path).await
    }

    /// Like [`Self::all`], for pages `P` that wrap their items in an object.
    pub(super) async fn all_in<P, T>(&self, path: &str) -> Result<Vec<T>, ForgeError>
    where
        P: DeserializeOwned + Into<Vec<T>>,
        T: Send,
    {
        let listing = self.pages::<P, T>(path, 1, &|_| false).await?;
        if listing.is_truncated {
            let list = self.name(path);
            return Err(ForgeError::Refused(format!("the list at {list} has more than {PAGES_MAX} pages")));
        }
        Ok(listing.items)
    }

    /// Reads from page `first` until the list ends, a page ends with an item that `is_enough`, or the limit is reached.
    pub(super) async fn pages<P, T>(
        &self,
        path: &str,
        first: usize,
        is_enough: &(dyn Fn(&T) -> bool + Sync),
    ) -> Result<Listing<T>, ForgeError>
    where
        P: DeserializeOwned + Into<Vec<T>>,
        T: Send,
    {
        let Dialect { size_parameter, page_size, .. } = self.dialect;
        let separator = if path.contains('?') { '&' } else { '?' };
        let mut items = Vec::new();
        for number in first..first + PAGES_MAX {
            let paged = format!("{path}{separator}{size_parameter}={page_size}&page={number}");
            let response = self.send(Method::GET, &paged, None).await?;
            let page: Vec<T> = self.parse::<P>(path, &response)?.into();
            let is_last = page.last().is_some_and(is_enough)
                || !has_more(&response.headers, page.len(), page_size, items.len() + page.len());
            items.extend(page);
            if is_last {
                return Ok(Listing { items, is_truncated: false });
            }
        }
        Ok(Listing { items, is_truncated: true })
    }

    /// Sends one request. Any status but 2xx is an error.
    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<Response, ForgeError> {
        let name = format!("{method} {}", self.name(path));
        let mut bearer = HeaderValue::from_str(&format!("Bearer {}", self.token.expose()))
            .map_err(|_| ForgeError::Refused("the token contains invalid characters; replace it".into()))?;
        bearer.set_sensitive(true);
        let url = format!("{}{path}", self.base);
        let mut request = self.client.request(method, url).header("authorization", bearer);
        for &(key, value) in self.dialect.headers {
            request = request.header(key, value);
        }
        if let Some(body) = &body {
            request = request.json(body);
        }
        let mut incoming = request.send().await.map_err(|error| self.failed(&error))?;
        let headers = std::mem::take(incoming.headers_mut());
        let bytes = plumbline_http::read_body(&mut incoming, RESPONSE_BYTES_MAX).await;
        let Some(bytes) = bytes.map_err(|error| self.failed(&error))? else {
            return Err(ForgeError::Refused(format!("{name} returned over {RESPONSE_BYTES_MAX} bytes")));
        };
        let response = Response { status: incoming.status(), headers, body: bytes };
        if response.status.is_success() {
            return Ok(response);
        }
        // A validation error can quote the request, which may contain a webhook's secret.
        let sent = body.unwrap_or_default();
        let hook_secret = sent["token"].as_str().or(sent["config"]["secret"].as_str()).unwrap_or_default();
        Err(failures::error_of(&name, &response, &[self.token.expose(), hook_secret]))
    }

    fn parse<T: DeserializeOwned>(&self, path: &str, response: &Response) -> Result<T, ForgeError> {
        // The parser's message can quote the body.
        serde_json::from_slice(&response.body).map_err(|_| {
            let name = self.name(path);
            ForgeError::Refused(format!(
                "{name} returned an unexpected response; check the forge type and URL"
            ))
        })
    }

    /// The URL for error texts, without its query.
    fn name(&self, path: &str) -> String {
        format!("{}{}", self.base, path.split('?').next().unwrap_or_default())
    }

    fn failed(&self, error: &reqwest::Error) -> ForgeError {
        if error.is_timeout() {
            return ForgeError::Unavailable(format!("the request to {} timed out", self.host));
        }
        from_web(if web::is_distrust(error) { web::distrusted(&self.host) } else { web::away(&self.host) })
    }
}

/// The text of a header.
pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    Some(headers.get(name)?.to_str().ok()?.trim())
}

/// Whether another page may follow. A short page proves nothing: Gitea's administrator can lower the page size, and
/// GitLab removes hidden items after paging.
fn has_more(headers: &HeaderMap, length: usize, page_size: usize, seen: usize) -> bool {
    let total = header(headers, "x-total-count").and_then(|total| total.parse::<usize>().ok());
    length >= page_size
        || header(headers, "link").is_some_and(|links| links.contains("rel=\"next\""))
        || header(headers, "x-next-page").is_some_and(|next| !next.is_empty())
        || (length > 0 && total.is_some_and(|total| seen < total))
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
    fn a_short_page_is_the_last_only_if_no_header_announces_more() {
        let after_ten = |name: &'static str, value: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(name, HeaderValue::from_static(value));
            has_more(&headers, 10, 50, 10)
        };
        assert!(after_ten("x-total-count", "11") && !after_ten("x-total-count", "10"));
        assert!(after_ten("x-next-page", "2") && !after_ten("x-next-page", ""));
        assert!(after_ten("link", "<x>; rel=\"next\"") && !after_ten("link", "<x>; rel=\"prev\""));
        assert!(has_more(&HeaderMap::new(), 50, 50, 50));
    }
}
