//! A client of the HCP Terraform API. The token goes only to the API's own origin, and no error contains a URL: those of
//! downloads are credentials.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use reqwest::header::{CONTENT_TYPE, HeaderMap, LOCATION};
use reqwest::{Response, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use url::Url;

use crate::api::{Server, http_client, save};

const PAGES_MAX: u64 = 10_000;
const REDIRECTS_MAX: usize = 5;
/// Attempts of a request that is rate limited.
const THROTTLED_ATTEMPTS_MAX: u32 = 30;
/// Attempts of a request that gets no response, or a server error.
const FAILED_ATTEMPTS_MAX: u32 = 4;
const PAUSE: Duration = Duration::from_millis(500);
const PAUSE_MIN_SECONDS: f64 = 0.05;
const PAUSE_MAX_SECONDS: f64 = 60.0;

/// A JSON:API resource.
#[derive(Default, Deserialize)]
pub(super) struct Object {
    pub id: String,
    #[serde(default)]
    pub attributes: Value,
    #[serde(default)]
    pub relationships: Value,
}

impl Object {
    /// Empty if the attribute is absent or null.
    pub(super) fn text(&self, name: &str) -> &str {
        self.attributes[name].as_str().unwrap_or_default()
    }

    pub(super) fn is(&self, name: &str) -> bool {
        self.attributes[name] == true
    }

    pub(super) fn related(&self, name: &str) -> Option<&str> {
        self.relationships[name]["data"]["id"].as_str()
    }

    pub(super) fn is_related_to(&self, name: &str, id: &str) -> bool {
        self.relationships[name]["data"].as_array().into_iter().flatten().any(|one| one["id"] == id)
    }
}

#[derive(Deserialize)]
struct Envelope<T> {
    data: T,
    #[serde(default)]
    meta: Value,
    #[serde(default)]
    links: Value,
}

/// The pages of a list that have been read.
#[derive(Default)]
struct Listing {
    objects: Vec<Object>,
    ids: BTreeSet<String>,
    total: Option<u64>,
}

impl Listing {
    /// Whether another page follows. `None` if objects have moved between pages, so that one may have been skipped.
    fn add(&mut self, page: Envelope<Vec<Object>>) -> Option<bool> {
        let pagination = &page.meta["pagination"];
        let total = pagination["total-count"].as_u64();
        let is_stable = (self.objects.is_empty() || self.total == total)
            && page.data.iter().all(|object| self.ids.insert(object.id.clone()));
        self.total = total;
        self.objects.extend(page.data);
        // Some lists have only links.
        is_stable.then_some(!pagination["next-page"].is_null() || !page.links["next"].is_null())
    }
}

pub(super) struct Hcp {
    http: reqwest::Client,
    origin: Url,
    host: String,
    token: String,
}

/// Accepts `name` or `name:port`.
pub(super) fn parse_host(text: &str) -> Result<String, String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-:".contains(&byte));
    if is_plain && Url::parse(&format!("https://{text}")).is_ok() {
        Ok(text.strip_suffix(":443").unwrap_or(text).to_ascii_lowercase())
    } else {
        Err("expected a host name such as tfe.example.com, without a scheme or path".into())
    }
}

impl Hcp {
    pub(super) fn new(host: &str, token: String) -> anyhow::Result<Self> {
        let address = format!("https://{host}");
        let http = http_client(address.parse::<Server>().is_ok_and(|server| server.is_loopback()))?;
        Ok(Self { http, origin: Url::parse(&address)?, host: host.to_owned(), token })
    }

    /// `None` for 404, which also means that the token may not read the object.
    pub(super) async fn find(&self, path: &str) -> anyhow::Result<Option<Object>> {
        Ok(self.read::<Object>(path, &self.url(path)?).await?.map(|envelope| envelope.data))
    }

    pub(super) async fn list(&self, path: &str) -> anyhow::Result<Vec<Object>> {
        self.list_if_available(path).await?.with_context(|| {
            format!(
                "{} did not find {path}. Check the organization's name, and use the token of one of its owners",
                self.host
            )
        })
    }

    /// Every page of a list. `None` if the organization's edition lacks the feature, or the token may not read it.
    pub(super) async fn list_if_available(&self, path: &str) -> anyhow::Result<Option<Vec<Object>>> {
        let mut listing = Listing::default();
        for number in 1..=PAGES_MAX {
            let mut url = self.url(path)?;
            url.query_pairs_mut()
                .append_pair("page[number]", &number.to_string())
                .append_pair("page[size]", "100");
            let Some(page) = self.read::<Vec<Object>>(path, &url).await? else {
                anyhow::ensure!(number == 1, "{} did not find page {number} of {path}; try again", self.host);
                return Ok(None);
            };
            let Some(has_more) = listing.add(page) else {
                anyhow::bail!("{path} changed on {} while it was read; run the command again", self.host);
            };
            if !has_more {
                return Ok(Some(listing.objects));
            }
        }
        anyhow::bail!("{path} on {} has more than {PAGES_MAX} pages", self.host)
    }

    /// Locks or unlocks a workspace. `false` if its current lock prevents that.
    pub(super) async fn act(&self, workspace_id: &str, action: &str, reason: &str) -> anyhow::Result<bool> {
        let path = format!("workspaces/{workspace_id}/actions/{action}");
        let response = self.send(&self.url(&path)?, Some(&json!({ "reason": reason }))).await?;
        if response.status() == StatusCode::CONFLICT {
            return Ok(false);
        }
        self.require_success(&path, &response)?;
        Ok(true)
    }

    /// Saves a download to a private file. `location` is a URL, or a path of the API. `false` for 404.
    pub(super) async fn download(&self, location: &str, file: &Path) -> anyhow::Result<bool> {
        let mut url = self.url(location)?;
        for _ in 0..REDIRECTS_MAX {
            anyhow::ensure!(url.scheme() == "https", "{} returned a download URL without HTTPS", self.host);
            let response = self.send(&url, None).await?;
            if response.status() == StatusCode::NOT_FOUND {
                return Ok(false);
            }
            let next = response.headers().get(LOCATION).and_then(|value| value.to_str().ok());
            if let Some(next) = next.filter(|_| response.status().is_redirection()) {
                url = url.join(next)?;
                continue;
            }
            self.require_success("a download", &response)?;
            save(response, file).await?;
            return Ok(true);
        }
        anyhow::bail!("{} redirected a download more than {REDIRECTS_MAX} times", self.host)
    }

    fn url(&self, path: &str) -> Result<Url, url::ParseError> {
        self.origin.join("/api/v2/")?.join(path)
    }

    async fn read<T: serde::de::DeserializeOwned>(
        &self,
        path: &str,
        url: &Url,
    ) -> anyhow::Result<Option<Envelope<T>>> {
        let response = self.send(url, None).await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        self.require_success(path, &response)?;
        let bytes = response.bytes().await.map_err(reqwest::Error::without_url)?;
        // The parser's error may quote a value.
        let envelope: Option<Envelope<T>> = serde_json::from_slice(&bytes).ok();
        envelope
            .map(Some)
            .with_context(|| format!("{} returned an unexpected response for {path}", self.host))
    }

    /// A POST if there is a body. Repeating one is safe: the only ones are the lock and its release.
    async fn send(&self, url: &Url, body: Option<&Value>) -> anyhow::Result<Response> {
        let (mut throttled, mut failed) = (1, 1);
        loop {
            let mut request = match body {
                Some(body) => self.http.post(url.clone()).body(body.to_string()),
                None => self.http.get(url.clone()),
            };
            if url.origin() == self.origin.origin() {
                request = request.bearer_auth(&self.token).header(CONTENT_TYPE, "application/vnd.api+json");
            }
            let pause = match request.send().await {
                Ok(response)
                    if response.status() == StatusCode::TOO_MANY_REQUESTS
                        && throttled < THROTTLED_ATTEMPTS_MAX =>
                {
                    throttled += 1;
                    reset_after(response.headers())
                }
                Ok(response) if !response.status().is_server_error() || failed == FAILED_ATTEMPTS_MAX => {
                    return Ok(response);
                }
                Err(error) if failed == FAILED_ATTEMPTS_MAX => {
                    let host = url.host_str().unwrap_or_default();
                    return Err(
                        anyhow::Error::new(error.without_url()).context(format!("cannot reach {host}"))
                    );
                }
                Ok(_) | Err(_) => {
                    failed += 1;
                    PAUSE * failed
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    fn require_success(&self, subject: &str, response: &Response) -> anyhow::Result<()> {
        let (host, status) = (&self.host, response.status());
        anyhow::ensure!(
            status != StatusCode::UNAUTHORIZED,
            "{host} rejected the token; run `terraform login {host}`"
        );
        anyhow::ensure!(status.is_success(), "{host} returned HTTP {status} for {subject}");
        Ok(())
    }
}

/// How long a rate limit lasts. The header has fractional seconds.
fn reset_after(headers: &HeaderMap) -> Duration {
    let read = |name: &str| headers.get(name)?.to_str().ok()?.trim().parse::<f64>().ok();
    let seconds = read("x-ratelimit-reset").or_else(|| read("retry-after")).filter(|it| it.is_finite());
    Duration::from_secs_f64(seconds.unwrap_or(1.0).clamp(PAUSE_MIN_SECONDS, PAUSE_MAX_SECONDS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_limit_lasts_as_long_as_its_header_says_within_bounds() {
        for (value, millis) in [("0.25", 250), ("1e99", 60_000), ("NaN", 1000), ("soon", 1000), ("-1", 50)] {
            let mut headers = HeaderMap::new();
            headers.insert("x-ratelimit-reset", value.parse().unwrap());
            assert_eq!(reset_after(&headers), Duration::from_millis(millis), "{value}");
        }
    }

    #[test]
    fn a_list_that_changes_between_pages_is_refused() {
        let page = |id: &str, total: u64| {
            let meta = json!({ "pagination": { "total-count": total, "next-page": 2 } });
            serde_json::from_value(json!({ "data": [{ "id": id }], "meta": meta })).unwrap()
        };
        for (id, total, expected) in [("b", 3, Some(true)), ("c", 2, None), ("a", 3, None)] {
            let mut listing = Listing::default();
            assert_eq!(listing.add(page("a", 3)), Some(true));
            assert_eq!(listing.add(page(id, total)), expected, "{id} of {total}");
        }
    }

    #[test]
    fn a_host_has_no_scheme_path_or_user() {
        assert_eq!(parse_host("TFE.example.com:8443").as_deref(), Ok("tfe.example.com:8443"));
        for text in ["", "https://tfe.example.com", "tfe.example.com/api", "me@tfe.example.com", "a:b"] {
            assert!(parse_host(text).is_err(), "{text}");
        }
    }
}
