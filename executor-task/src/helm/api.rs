//! Requests to the cluster's API. [`Client::with_api`] makes the connection.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use plumbline_formats::releases::{Manifest, Object, ObjectKey, Part, PatchType};
use reqwest::header::{ACCEPT, CONTENT_TYPE};
use reqwest::{Method, StatusCode};
use serde_json::Value;
use tokio::sync::Mutex;
use url::Url;

use super::client::Client;
use crate::callback::client_builder;
use crate::error::StepError;

/// Concurrent requests.
pub(super) const REQUESTS_MAX: usize = 8;
pub(super) const PROXY_URL: &str = "http://localhost";
/// Longer than the 30 seconds that an admission webhook may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// Below [`REQUEST_TIMEOUT`], so that the server ends a watch with a bookmark.
const WATCH_SECONDS: &str = "50";
/// Attempts of a request that the server throttles, one second apart.
const THROTTLED_ATTEMPTS_MAX: u32 = 10;
/// A server's message can quote a whole object. Its cause is at the start or at the end.
const MESSAGE_END_CHARS_MAX: usize = 400;

/// A kind of object, in a namespace if it has one.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    pub(super) api_version: &'a str,
    pub(super) kind: &'a str,
    pub(super) namespace: Option<&'a str>,
}

impl<'a> Target<'a> {
    pub(super) fn of(object: &'a Object) -> Self {
        let ObjectKey { kind, namespace, .. } = &object.key;
        Self { api_version: object.api_version(), kind, namespace: namespace.as_deref() }
    }
}

/// A failed request. Its message is masked.
#[derive(Debug, thiserror::Error)]
pub(super) enum ApiError {
    #[error("{message}")]
    Status { code: u16, message: String },
    #[error("cannot reach the cluster: {0}")]
    Unreachable(String),
}

impl ApiError {
    pub(super) fn code(&self) -> Option<u16> {
        match self {
            Self::Status { code, .. } => Some(*code),
            Self::Unreachable(_) => None,
        }
    }

    /// Whether the server found the object invalid.
    pub(super) fn is_invalid(&self) -> bool {
        matches!(self.code(), Some(400 | 413 | 422)) || self.violates_schema()
    }

    /// Whether the server would reject the same request again.
    pub(super) fn is_refusal(&self) -> bool {
        self.is_invalid() || self.code() == Some(403)
    }

    /// Server-side apply reports unknown fields and duplicate list keys as an internal error.
    pub(super) fn violates_schema(&self) -> bool {
        self.to_string().contains("typed patch object")
    }

    pub(super) fn is_webhook_down(&self) -> bool {
        self.code() == Some(500) && self.to_string().contains("failed calling webhook")
    }
}

impl From<ApiError> for StepError {
    fn from(error: ApiError) -> Self {
        Self::Permanent(error.to_string())
    }
}

/// A connection to the API server.
pub(super) struct Api<'a> {
    client: &'a Client<'a>,
    /// Has no timeout, because Helm's watches also use it.
    pub(super) http: reqwest::Client,
    /// The `APIResourceList` of each API version that was used.
    resources: Mutex<BTreeMap<String, Value>>,
}

impl<'a> Api<'a> {
    /// Sends every request to a proxy's socket.
    pub(super) fn new(client: &'a Client<'a>, socket: &Path) -> Result<Self, StepError> {
        let http = client_builder(PROXY_URL).unix_socket(socket).build();
        let http =
            http.map_err(|error| StepError::Permanent(format!("HTTP client setup failed: {error}")))?;
        Ok(Self { client, http, resources: Mutex::default() })
    }

    /// `None` if the object or its kind does not exist.
    pub(super) async fn get(&self, target: Target<'_>, name: &str) -> Result<Option<Value>, ApiError> {
        found(async { self.send(Method::GET, self.url(target, Some(name)).await?, None).await }.await)
    }

    /// The objects that match a label selector; all if it is empty.
    pub(super) async fn list(
        &self,
        target: Target<'_>,
        label_selector: &str,
    ) -> Result<Vec<Value>, ApiError> {
        let mut url = self.url(target, None).await?;
        url.query_pairs_mut().append_pair("labelSelector", label_selector);
        let Value::Array(mut items) = self.send(Method::GET, url, None).await?["items"].take() else {
            return Ok(Vec::new());
        };
        for item in &mut items {
            (item["apiVersion"], item["kind"]) = (target.api_version.into(), target.kind.into());
        }
        Ok(items)
    }

    /// All objects of a kind; none if the cluster does not have it or the credentials may not list it.
    pub(super) async fn list_if_allowed(&self, target: Target<'_>) -> Result<Vec<Value>, ApiError> {
        match self.list(target, "").await {
            Err(error) if matches!(error.code(), Some(403 | 404)) => Ok(Vec::new()),
            listed => listed,
        }
    }

    /// The version from which a watch sees every later change.
    pub(super) async fn resource_version(&self, target: Target<'_>) -> Result<String, ApiError> {
        let mut url = self.url(target, None).await?;
        url.query_pairs_mut().append_pair("limit", "1");
        let list = self.send(Method::GET, url, None).await?;
        Ok(list["metadata"]["resourceVersion"].as_str().unwrap_or_default().to_owned())
    }

    /// The events after a resource version, until the connection ends or times out.
    pub(super) async fn watch(
        &self,
        target: Target<'_>,
        version: &str,
    ) -> Result<BoxStream<'static, Value>, ApiError> {
        let mut url = self.url(target, None).await?;
        let query = [("watch", "true"), ("allowWatchBookmarks", "true"), ("resourceVersion", version)];
        url.query_pairs_mut().extend_pairs(query).append_pair("timeoutSeconds", WATCH_SECONDS);
        let request = self.http.get(url).header(ACCEPT, "application/json").timeout(REQUEST_TIMEOUT);
        let response = request.send().await.map_err(|error| ApiError::Unreachable(error.to_string()))?;
        if !response.status().is_success() {
            return Err(ApiError::Status {
                code: response.status().as_u16(),
                message: "the watch failed".into(),
            });
        }
        Ok(lines(response).filter_map(async |line| serde_json::from_slice(&line.ok()?).ok()).boxed())
    }

    pub(super) async fn create(&self, target: Target<'_>, body: &Value) -> Result<Value, ApiError> {
        self.send(Method::POST, self.url(target, None).await?, Some(("application/json", body))).await
    }

    pub(super) async fn merge_patch(
        &self,
        target: Target<'_>,
        name: &str,
        patch: &Value,
    ) -> Result<Value, ApiError> {
        let url = self.url(target, Some(name)).await?;
        self.send(Method::PATCH, url, Some((content_type(PatchType::Merge), patch))).await
    }

    /// An object that does not exist is no error.
    pub(super) async fn delete(&self, target: Target<'_>, name: &str) -> Result<(), ApiError> {
        found(self.send(Method::DELETE, self.url(target, Some(name)).await?, None).await).map(drop)
    }

    /// The same with `DeleteOptions`.
    pub(super) async fn delete_with(
        &self,
        target: Target<'_>,
        name: &str,
        options: &Value,
    ) -> Result<(), ApiError> {
        let url = self.url(target, Some(name)).await?;
        found(self.send(Method::DELETE, url, Some(("application/json", options))).await).map(drop)
    }

    /// Validates a new object. Changes nothing.
    pub(super) async fn dry_run_create(&self, target: Target<'_>, body: &Value) -> Result<(), ApiError> {
        let mut url = self.url(target, None).await?;
        url.query_pairs_mut().extend_pairs([("dryRun", "All"), ("fieldManager", "helm")]);
        self.send(Method::POST, url, Some(("application/json", body))).await.map(drop)
    }

    /// The object as the server would store it after a patch. Changes nothing.
    pub(super) async fn dry_run_patch(
        &self,
        target: Target<'_>,
        name: &str,
        patch_type: PatchType,
        patch: &Value,
    ) -> Result<Value, ApiError> {
        let mut url = self.url(target, Some(name)).await?;
        url.query_pairs_mut().extend_pairs([("dryRun", "All"), ("fieldManager", "helm")]);
        if patch_type == PatchType::Apply {
            url.query_pairs_mut().append_pair("force", "true");
        }
        self.send(Method::PATCH, url, Some((content_type(patch_type), patch))).await
    }

    /// The resources and CRDs of these manifests that exist, each in the API version of the first manifest that has it.
    pub(super) async fn live(&self, manifests: &[&Manifest]) -> Result<Vec<Value>, ApiError> {
        self.existing(&installed(manifests)).await
    }

    /// Those of the objects that exist. If several have one key, the first decides the API version.
    pub(super) async fn existing(&self, objects: &[&Object]) -> Result<Vec<Value>, ApiError> {
        let named = objects.iter().filter(|object| !object.has_generated_name());
        let wanted: BTreeMap<&ObjectKey, &Object> =
            named.rev().map(|object| (&object.key, *object)).collect();
        let reads = wanted.into_values().map(|object| self.get(Target::of(object), &object.key.name));
        let found: Vec<Option<Value>> = stream::iter(reads).buffered(REQUESTS_MAX).try_collect().await?;
        Ok(found.into_iter().flatten().collect())
    }

    /// False if the namespace exists, or if the credentials may not read it.
    pub(super) async fn lacks_namespace(&self, name: &str) -> Result<bool, ApiError> {
        match self.get(Target { api_version: "v1", kind: "Namespace", namespace: None }, name).await {
            Err(error) if error.code() == Some(403) => Ok(false),
            result => Ok(result?.is_none()),
        }
    }

    /// The discovery entry of a kind. `None` if the server does not serve it.
    pub(super) async fn resource(&self, api_version: &str, kind: &str) -> Result<Option<Value>, ApiError> {
        let find = |list: &Value| {
            let is_subresource =
                |entry: &Value| entry["name"].as_str().is_some_and(|name| name.contains('/'));
            let mut entries = list["resources"].as_array()?.iter();
            entries.find(|entry| entry["kind"] == kind && !is_subresource(entry)).cloned()
        };
        let mut known = self.resources.lock().await;
        if let Some(entry) = known.get(api_version).and_then(find) {
            return Ok(Some(entry));
        }
        // An unknown kind is looked up every time: its CRD may have been installed since.
        let list = found(self.read(&prefix(api_version)).await)?.unwrap_or_default();
        let entry = find(&list);
        known.insert(api_version.to_owned(), list);
        Ok(entry)
    }

    /// Gets a path such as `["version"]`.
    pub(super) async fn read(&self, path: &[&str]) -> Result<Value, ApiError> {
        self.send(Method::GET, url_of(path)?, None).await
    }

    async fn url(&self, target: Target<'_>, name: Option<&str>) -> Result<Url, ApiError> {
        let Target { api_version, kind, namespace } = target;
        let unknown = || ApiError::Status {
            code: 404,
            message: format!("the cluster has no kind {kind} in {api_version}"),
        };
        let resource = self.resource(api_version, kind).await?.ok_or_else(unknown)?;
        let mut path = prefix(api_version);
        if let Some(namespace) = namespace.filter(|_| resource["namespaced"] == true) {
            path.extend(["namespaces", namespace]);
        }
        path.extend([resource["name"].as_str().unwrap_or_default()].into_iter().chain(name));
        url_of(&path)
    }

    async fn send(&self, method: Method, url: Url, body: Option<(&str, &Value)>) -> Result<Value, ApiError> {
        let unreachable = |error: reqwest::Error| {
            ApiError::Unreachable(
                if error.is_timeout() { "a request timed out" } else { "the connection was closed" }.into(),
            )
        };
        let mut attempts = 0;
        let response = loop {
            self.client.session.stop.check().map_err(|stop| ApiError::Unreachable(stop.to_string()))?;
            let mut request =
                self.http.request(method.clone(), url.clone()).header(ACCEPT, "application/json");
            if let Some((content_type, body)) = body {
                request = request.header(CONTENT_TYPE, content_type).body(body.to_string());
            }
            let response = request.timeout(REQUEST_TIMEOUT).send().await.map_err(unreachable)?;
            attempts += 1;
            if response.status() != StatusCode::TOO_MANY_REQUESTS || attempts == THROTTLED_ATTEMPTS_MAX {
                break response;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        };
        let code = response.status();
        let bytes = response.bytes().await.map_err(unreachable)?;
        match serde_json::from_slice::<Value>(&bytes) {
            Ok(body) if code.is_success() => Ok(body),
            Ok(status) if status["message"].is_string() => {
                let message = self.shown(status["message"].as_str().unwrap_or_default());
                Err(ApiError::Status { code: code.as_u16(), message })
            }
            _ if code.is_success() => Err(ApiError::Unreachable("the response is not JSON".into())),
            _ => {
                let message = self.shown(&String::from_utf8_lossy(&bytes));
                // The proxy reports its own connection errors as plain text.
                Err(if code.is_server_error() {
                    ApiError::Unreachable(message)
                } else {
                    ApiError::Status { code: code.as_u16(), message }
                })
            }
        }
    }

    /// Masks a message first, so that no value is cut in half.
    pub(super) fn shown(&self, message: &str) -> String {
        let chars: Vec<char> = self.client.masked_text(message).trim().replace('\n', " ").chars().collect();
        if chars.len() <= 2 * MESSAGE_END_CHARS_MAX {
            return chars.into_iter().collect();
        }
        let end = &chars[chars.len() - MESSAGE_END_CHARS_MAX..];
        chars[..MESSAGE_END_CHARS_MAX].iter().chain(&[' ', '…', ' ']).chain(end).collect()
    }
}

/// The resources and CRDs of these manifests.
pub(super) fn installed<'a>(manifests: &[&'a Manifest]) -> Vec<&'a Object> {
    let objects = manifests.iter().flat_map(|&manifest| manifest.objects());
    objects.filter(|object| matches!(object.part, Part::Resource | Part::Definition)).collect()
}

/// The lines of a response as they arrive. The stream ends after an error.
pub(super) fn lines(response: reqwest::Response) -> BoxStream<'static, reqwest::Result<Vec<u8>>> {
    let next = |(mut response, mut line): (reqwest::Response, Vec<u8>)| async move {
        let mut searched = 0;
        loop {
            if let Some(at) = line[searched..].iter().position(|byte| *byte == b'\n') {
                let rest = line.split_off(searched + at + 1);
                return Ok(Some((line, (response, rest))));
            }
            searched = line.len();
            match response.chunk().await? {
                Some(chunk) => line.extend_from_slice(&chunk),
                None => return Ok((searched > 0).then_some((line, (response, Vec::new())))),
            }
        }
    };
    stream::try_unfold((response, Vec::new()), next).boxed()
}

fn found(result: Result<Value, ApiError>) -> Result<Option<Value>, ApiError> {
    match result {
        Err(error) if error.code() == Some(404) => Ok(None),
        result => result.map(Some),
    }
}

/// The path of an API version.
pub(super) fn prefix(api_version: &str) -> Vec<&str> {
    match api_version.split_once('/') {
        Some((group, version)) => vec!["apis", group, version],
        None => vec!["api", api_version],
    }
}

/// Names come from charts, and must not address anything but one object.
fn url_of(path: &[&str]) -> Result<Url, ApiError> {
    if let Some(name) =
        path.iter().find(|name| matches!(**name, "" | "." | "..") || name.contains(['/', '%']))
    {
        return Err(ApiError::Status { code: 400, message: format!("{name:?} is not a valid name") });
    }
    let mut url = Url::parse(PROXY_URL).expect("the constant is a URL");
    url.path_segments_mut().expect("an HTTP URL has a path").extend(path);
    Ok(url)
}

fn content_type(patch_type: PatchType) -> &'static str {
    match patch_type {
        PatchType::Apply => "application/apply-patch+yaml",
        PatchType::Strategic | PatchType::Takeover => "application/strategic-merge-patch+json",
        PatchType::Merge => "application/merge-patch+json",
    }
}
