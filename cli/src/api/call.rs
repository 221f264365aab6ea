//! One call: what is sent, when it may be sent again, and what comes back.

use std::time::Duration;

use plumbline_core::formats::notices::{Notice, texts};
use reqwest::{RequestBuilder, Response, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::client::Client;
use super::problem::{ApiError, retry_after};
use super::routes::Method;
use super::throttling::Throttling;
use super::{Document, Page};
use crate::flags::PageArgs;

const ATTEMPTS_MAX: u32 = 4;
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// A call under construction.
#[derive(Clone, Debug)]
#[must_use = "a call does nothing until it is sent"]
pub(crate) struct Call<'c> {
    pub(super) client: &'c Client,
    method: Method,
    path: String,
    query: Vec<(&'static str, String)>,
    body: Option<Value>,
    idempotency_key: Option<String>,
    etag: Option<String>,
    business_unit: Option<String>,
    anonymous: bool,
    prints_notices: bool,
}

/// The response to a write. Its warnings are printed here, so that no command can omit them.
#[derive(Default, serde::Deserialize)]
struct Warned {
    notices: Vec<Notice>,
}

impl<'c> Call<'c> {
    pub(super) fn new(client: &'c Client, method: Method, path: String) -> Self {
        Self {
            client,
            method,
            path,
            query: Vec::new(),
            body: None,
            idempotency_key: None,
            etag: None,
            business_unit: client.business_unit.clone(),
            anonymous: false,
            prints_notices: method != Method::Get,
        }
    }

    /// A query parameter; `None` leaves it out.
    pub(crate) fn query(mut self, name: &'static str, value: Option<impl ToString>) -> Self {
        self.query.extend(value.map(|value| (name, value.to_string())));
        self
    }

    pub(crate) fn has_query(&self) -> bool {
        !self.query.is_empty()
    }

    /// Requests one page of a list.
    pub(crate) fn page(self, page: &PageArgs) -> Self {
        self.query("limit", page.limit).query("cursor", page.cursor.as_ref())
    }

    /// The JSON body.
    pub(crate) fn body(mut self, body: Value) -> Self {
        self.body = Some(body);
        self
    }

    /// A JSON body without its `null` fields; see [`given`].
    pub(crate) fn fields(self, fields: Value) -> Self {
        self.body(given(fields).into())
    }

    /// Says that the call creates something: the server answers the same key once, so the call may be repeated.
    /// Without a key of the person's own a fresh one is made.
    pub(crate) fn creates(mut self, key: Option<String>) -> Self {
        self.idempotency_key = Some(key.unwrap_or_else(|| Uuid::new_v4().to_string()));
        self
    }

    /// Edits only the version of the thing that this document is.
    pub(crate) fn if_match(mut self, document: &Document) -> Self {
        self.etag = document.etag().map(str::to_owned);
        self
    }

    pub(crate) fn without_unit(self) -> Self {
        Self { business_unit: None, ..self }
    }

    /// Acts in this business unit instead of the one that the global option names.
    pub(crate) fn in_unit(mut self, slug: &str) -> Self {
        self.business_unit = Some(slug.to_owned());
        self
    }

    /// For a command that lists the warnings in its own report.
    pub(crate) fn without_notices(self) -> Self {
        Self { prints_notices: false, ..self }
    }

    /// Needs no session.
    pub(super) fn anonymous(mut self) -> Self {
        self.anonymous = true;
        self
    }

    /// Sends it and reads the answer.
    pub(crate) async fn send(self) -> anyhow::Result<Document> {
        let response = self.open().await?;
        if response.status().is_redirection() {
            let server = self.client.server.to_string();
            return Err(ApiError::NotPlumbline { server, status: response.status().as_u16() }.into());
        }
        if let Some(file) = response.headers().get("plumbline-setup-file").and_then(|name| name.to_str().ok())
        {
            eprintln!(
                "Warning: the setup file `{file}` manages this object. Make the same change in the file."
            );
        }
        let etag = response.headers().get(reqwest::header::ETAG);
        let etag = etag.and_then(|value| value.to_str().ok()).map(str::to_owned);
        let text = response.text().await.map_err(|error| self.unreachable(&error))?;
        let document = Document::new(text, etag);
        if let Some(screen) = self.client.screen.as_ref().filter(|_| self.prints_notices) {
            let Warned { notices } = document.read().unwrap_or_default();
            screen.warn_all(texts(&notices));
        }
        Ok(document)
    }

    /// The first matching item of a list. Later pages are not requested.
    pub(crate) async fn find<T: DeserializeOwned>(
        self,
        is_match: impl Fn(&T) -> bool,
    ) -> anyhow::Result<Option<T>> {
        Ok(self.read_until(&is_match).await?.into_iter().find(is_match))
    }

    /// The items of every page of a list.
    pub(crate) async fn all<T: DeserializeOwned>(self) -> anyhow::Result<Vec<T>> {
        self.read_until(|_| false).await
    }

    async fn read_until<T: DeserializeOwned>(self, stop: impl Fn(&T) -> bool) -> anyhow::Result<Vec<T>> {
        let (mut items, mut cursor) = (Vec::new(), None);
        loop {
            let page: Page<T> = self.clone().query("cursor", cursor).send().await?.read()?;
            cursor = page.next_cursor.filter(|_| !page.items.iter().any(&stop));
            items.extend(page.items);
            if cursor.is_none() {
                return Ok(items);
            }
        }
    }

    /// Sends it until there is an answer that is a success or a redirect. Boxed: renewing the session is a call too.
    pub(super) fn open(&self) -> futures::future::BoxFuture<'_, anyhow::Result<Response>> {
        Box::pin(async move {
            let mut renewed = false;
            let mut attempt = 1;
            let mut throttling = Throttling::new(self.client, self.repeatable());
            let mut unit = self.business_unit.clone();
            if unit.is_some() && !self.anonymous {
                self.client.require_key_of_unit().await?;
            }
            loop {
                let token = if self.anonymous { None } else { Some(self.client.access_token()?) };
                let pause = match throttling.send(self.request(token.as_deref(), unit.as_deref())).await {
                    Ok(response)
                        if response.status() == StatusCode::UNAUTHORIZED
                            && !renewed
                            && self.client.has_session() =>
                    {
                        let Some(token) = token else { return Err(self.refused(response).await) };
                        self.client.renew(&token).await?;
                        renewed = true;
                        continue;
                    }
                    Ok(response) if response.status().is_success() || response.status().is_redirection() => {
                        return Ok(response);
                    }
                    Ok(response) => match self.pause_after(&response, attempt) {
                        Some(pause) => pause,
                        None => {
                            let error = self.refused(response).await;
                            // A superadmin's requests span all business units. The rejected one changed nothing.
                            if unit.is_some() || !needs_unit(&error) {
                                return Err(error);
                            }
                            unit = Some(self.client.only_business_unit().await?.ok_or(error)?.slug);
                            continue;
                        }
                    },
                    // A connection that was never made has carried nothing to the server.
                    Err(error) if attempt < ATTEMPTS_MAX && (self.repeatable() || error.is_connect()) => {
                        backoff(attempt)
                    }
                    Err(error) => return Err(self.unreachable(&error).into()),
                };
                if attempt == 1 && !self.client.quiet {
                    eprintln!("{} is unavailable; retrying", self.client.server);
                }
                tokio::time::sleep(pause).await;
                attempt += 1;
            }
        })
    }

    fn request(&self, token: Option<&str>, unit: Option<&str>) -> RequestBuilder {
        let method = match self.method {
            Method::Get => reqwest::Method::GET,
            Method::Post => reqwest::Method::POST,
            Method::Put => reqwest::Method::PUT,
            Method::Patch => reqwest::Method::PATCH,
            Method::Delete => reqwest::Method::DELETE,
        };
        let address = format!("{}{}", self.client.server, self.path);
        let address = match url::Url::parse_with_params(&address, &self.query) {
            Ok(mut url) => {
                if self.query.is_empty() {
                    url.set_query(None);
                }
                url.to_string()
            }
            Err(_) => address,
        };
        let mut request = self.client.http.request(method, address);
        if let Some(token) = token {
            request = request.bearer_auth(token);
        }
        if let Some(unit) = unit.filter(|_| !self.anonymous) {
            request = request.header("X-Business-Unit", unit.as_bytes());
        }
        if let Some(key) = &self.idempotency_key {
            request = request.header("Idempotency-Key", key);
        }
        if let Some(etag) = &self.etag {
            request = request.header(reqwest::header::IF_MATCH, etag);
        }
        if let Some(body) = &self.body {
            request = request.json(body);
        }
        request
    }

    /// Whether sending it twice does it once.
    fn repeatable(&self) -> bool {
        matches!(self.method, Method::Get) || self.idempotency_key.is_some()
    }

    /// How long until trying again makes sense; `None` if it does not.
    fn pause_after(&self, response: &Response, attempt: u32) -> Option<Duration> {
        let passes = match response.status() {
            StatusCode::TOO_MANY_REQUESTS => true,
            StatusCode::SERVICE_UNAVAILABLE => self.repeatable(),
            // The first sending of the same key is still under way: its answer will be ours.
            StatusCode::CONFLICT => self.idempotency_key.is_some() && retry_after(response).is_some(),
            _ => false,
        };
        let asked = retry_after(response).unwrap_or_else(|| backoff(attempt));
        (passes && attempt < ATTEMPTS_MAX && asked <= LONGEST_PAUSE).then_some(asked)
    }

    async fn refused(&self, response: Response) -> anyhow::Error {
        ApiError::of(&self.client.server.to_string(), response).await.into()
    }

    pub(super) fn unreachable(&self, error: &reqwest::Error) -> ApiError {
        ApiError::unreachable(&self.client.server.to_string(), error)
    }
}

/// The fields of a JSON object that are not `null`. An option that the user did not pass must be omitted: `null` clears
/// a value in an update.
pub(crate) fn given(fields: Value) -> Map<String, Value> {
    let Value::Object(fields) = fields else { return Map::new() };
    fields.into_iter().filter(|(_, value)| !value.is_null()).collect()
}

pub(crate) fn needs_unit(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(ApiError::Problem(problem)) if problem.slug() == "unit-required")
}

fn backoff(attempt: u32) -> Duration {
    FIRST_PAUSE * 2_u32.pow(attempt - 1)
}
