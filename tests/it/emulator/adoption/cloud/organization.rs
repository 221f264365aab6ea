//! An organization of HCP Terraform as its API documentation describes it: JSON:API lists in pages, a rate limit, 404 for
//! what is absent or forbidden, and downloads that redirect to a storage host.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router};
use http::StatusCode;
use serde_json::{Value, json};
use tokio::sync::oneshot;

/// `ran` fails a test whose output contains it.
pub const TOKEN: &str = "sesame.atlasv1.hcp";
pub const WORKSPACES: &str = "organizations/acme/workspaces";
/// The vendor's limit is 100.
const PAGE_SIZE_MAX: usize = 2;
/// The vendor's rate limit. It counts by user, and the fake has one user with one token.
const REQUESTS_PER_SECOND_MAX: usize = 30;
/// Every request with a number divisible by this one is rate limited too: a busy machine might never reach the limit.
const THROTTLE_PERIOD: usize = 11;
const RESET: Duration = Duration::from_millis(60);

/// Paths are relative to `/api/v2/`.
#[derive(Default)]
pub struct Data {
    /// An array is a list; anything else is one resource.
    pub documents: BTreeMap<String, Value>,
    pub downloads: BTreeMap<String, Vec<u8>>,
    /// The paths of all requests other than GET.
    pub writes: Vec<String>,
    /// What a client must not do.
    pub violations: Vec<String>,
    requests: usize,
    /// When the current second of the rate limit ends, and its number of requests.
    window: Option<(Instant, usize)>,
    /// When each request that [`THROTTLE_PERIOD`] refused may be repeated.
    resets: BTreeMap<String, Instant>,
    hold: Option<(String, oneshot::Sender<()>)>,
    storage_host: String,
}

pub struct FakeOrganization {
    pub host: String,
    data: Arc<Mutex<Data>>,
}

impl FakeOrganization {
    /// Writes `ca.pem`, and the credentials file of `terraform login`, into a home directory.
    pub async fn start(home: &Path) -> Self {
        let (acceptor, data) = (super::certify(home), Arc::new(Mutex::new(Data::default())));
        let (stored, served) = (Arc::clone(&data), Arc::clone(&data));
        let storage = Router::new()
            .fallback(move |request: Request| std::future::ready(stored.lock().unwrap().download(&request)));
        let storage_host = super::listen(acceptor.clone(), storage).await;
        data.lock().unwrap().storage_host = storage_host;
        let api = Router::new().fallback(move |request: Request| respond(Arc::clone(&served), request));
        let host = super::listen(acceptor, api).await;
        std::fs::create_dir_all(home.join(".terraform.d")).unwrap();
        let credentials = json!({ "credentials": { host.as_str(): { "token": TOKEN } } });
        std::fs::write(home.join(".terraform.d/credentials.tfrc.json"), credentials.to_string()).unwrap();
        Self { host, data }
    }

    pub fn data(&self) -> MutexGuard<'_, Data> {
        self.data.lock().unwrap()
    }

    /// The next request to this path takes effect, signals, and never gets its response.
    pub fn hold(&self, path: &str) -> oneshot::Receiver<()> {
        let (sender, receiver) = oneshot::channel();
        self.data().hold = Some((path.to_owned(), sender));
        receiver
    }

    /// Adds the workspace `ws-NAME` to the project `prj-1`, with empty lists.
    pub fn add_workspace(&self, name: &str, mut attributes: Value) {
        attributes["name"] = json!(name);
        let mut workspace = resource("workspaces", &format!("ws-{name}"), &attributes);
        workspace["relationships"] = json!({ "project": { "data": { "id": "prj-1", "type": "projects" } } });
        let mut data = self.data();
        data.documents.entry(WORKSPACES.into()).or_insert(json!([])).as_array_mut().unwrap().push(workspace);
        for list in ["vars", "run-triggers", "relationships/remote-state-consumers", "effective-tag-bindings"]
        {
            data.documents.insert(format!("workspaces/ws-{name}/{list}"), json!([]));
        }
    }

    /// Makes this the workspace's current state, as written by the run `run-NAME`.
    pub fn set_state(&self, name: &str, tfstate: &Value) {
        let path = format!("state-versions/sv-{name}/hosted_state");
        let url = format!("https://{}/api/v2/{path}", self.host);
        let attributes = json!({ "serial": tfstate["serial"], "hosted-state-download-url": url });
        let mut version = resource("state-versions", &format!("sv-{name}"), &attributes);
        version["relationships"] =
            json!({ "run": { "data": { "id": format!("run-{name}"), "type": "runs" } } });
        let mut data = self.data();
        data.downloads.insert(path, tfstate.to_string().into_bytes());
        data.documents.insert(format!("workspaces/ws-{name}/current-state-version"), version);
    }
}

pub fn resource(kind: &str, id: &str, attributes: &Value) -> Value {
    json!({ "type": kind, "id": id, "attributes": attributes })
}

async fn respond(data: Arc<Mutex<Data>>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let body = axum::body::to_bytes(body, 1 << 20).await.unwrap();
    let path = parts.uri.path().trim_start_matches("/api/v2/");
    let (response, hold) = {
        let mut data = data.lock().unwrap();
        let response = data.answer(&parts, path, &serde_json::from_slice::<Value>(&body).unwrap_or_default());
        let is_served = response.status() != StatusCode::TOO_MANY_REQUESTS;
        (response, data.hold.take_if(|(held, _)| is_served && held.as_str() == path))
    };
    if let Some((_, signal)) = hold {
        signal.send(()).unwrap();
        std::future::pending::<()>().await;
    }
    response
}

impl Data {
    /// The entry of a workspace in the organization's list.
    pub fn workspace(&mut self, id: &str) -> Option<&mut Value> {
        self.documents.get_mut(WORKSPACES)?.as_array_mut()?.iter_mut().find(|it| it["id"] == id)
    }

    fn answer(&mut self, request: &http::request::Parts, path: &str, body: &Value) -> Response {
        let uri = request.uri.to_string();
        if self.resets.remove(&uri).is_some_and(|reset| Instant::now() < reset) {
            self.violations.push(format!("{uri} was repeated before the rate limit's reset"));
        }
        self.requests += 1;
        if self.requests.is_multiple_of(THROTTLE_PERIOD) {
            self.resets.insert(uri, Instant::now() + RESET);
            return throttled(RESET);
        }
        let bearer = request.headers.get("authorization").and_then(|value| value.to_str().ok());
        if bearer.and_then(|value| value.strip_prefix("Bearer ")) != Some(TOKEN) {
            return error(StatusCode::UNAUTHORIZED);
        }
        if let Some(reset) = self.count(Instant::now()) {
            return throttled(reset);
        }
        if request.method != http::Method::GET {
            self.writes.push(path.to_owned());
        }
        if self.downloads.contains_key(path) {
            let location = format!("https://{}/{path}", self.storage_host);
            return (StatusCode::FOUND, [("location", location)]).into_response();
        }
        let query = url::form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes());
        let query: BTreeMap<String, String> = query.into_owned().collect();
        match Vec::from_iter(path.split('/'))[..] {
            ["workspaces", id] => {
                self.workspace(id).map_or_else(|| error(StatusCode::NOT_FOUND), |it| one(it))
            }
            ["workspaces", id, "actions", action] => self.lock(id, action == "lock", &body["reason"]),
            [_, _, "run-triggers"] if !query.contains_key("filter[run-trigger][type]") => {
                error(StatusCode::BAD_REQUEST)
            }
            _ => match self.documents.get(path) {
                Some(Value::Array(items)) => page(path, items, &query),
                Some(document) => one(document),
                None => error(StatusCode::NOT_FOUND),
            },
        }
    }

    /// Counts a request. Returns the time until the reset if it exceeds the rate limit.
    fn count(&mut self, now: Instant) -> Option<Duration> {
        let current = self.window.filter(|(end, _)| now < *end);
        let (end, earlier) = current.unwrap_or((now + Duration::from_secs(1), 0));
        self.window = Some((end, earlier + 1));
        (earlier >= REQUESTS_PER_SECOND_MAX).then(|| end - now)
    }

    fn lock(&mut self, id: &str, is_wanted: bool, reason: &Value) -> Response {
        let Some(workspace) = self.workspace(id) else { return error(StatusCode::NOT_FOUND) };
        if workspace["attributes"]["locked"].as_bool().unwrap_or(false) == is_wanted {
            return error(StatusCode::CONFLICT);
        }
        workspace["attributes"]["locked"] = json!(is_wanted);
        workspace["attributes"]["locked-reason"] = if is_wanted { reason.clone() } else { json!("") };
        one(workspace)
    }

    fn download(&mut self, request: &Request) -> Response {
        if request.headers().contains_key("authorization") {
            self.violations.push("the token was sent to the storage host".into());
        }
        self.downloads[request.uri().path().trim_start_matches('/')].clone().into_response()
    }
}

fn one(document: &Value) -> Response {
    Json(json!({ "data": document })).into_response()
}

fn page(path: &str, items: &[Value], query: &BTreeMap<String, String>) -> Response {
    let read = |name: &str, default: usize| query.get(name).map_or(default, |text| text.parse().unwrap());
    let (number, size) = (read("page[number]", 1), read("page[size]", 20).min(PAGE_SIZE_MAX));
    let pages = items.len().div_ceil(size).max(1);
    let pagination = json!({
        "current-page": number, "next-page": (number < pages).then_some(number + 1), "total-pages": pages,
        "total-count": items.len(),
    });
    let data = items.chunks(size).nth(number - 1).unwrap_or_default();
    let next = (number < pages).then(|| format!("/api/v2/{path}?page%5Bnumber%5D={}", number + 1));
    let mut document = json!({ "data": data, "links": { "next": next } });
    // The documented lists of variables have no `meta`.
    if !path.ends_with("vars") {
        document["meta"] = json!({ "pagination": pagination });
    }
    Json(document).into_response()
}

fn error(status: StatusCode) -> Response {
    let errors = json!({ "errors": [{ "status": status.as_str(), "title": status.canonical_reason() }] });
    (status, Json(errors)).into_response()
}

fn throttled(reset: Duration) -> Response {
    let headers = [
        ("x-ratelimit-limit", REQUESTS_PER_SECOND_MAX.to_string()),
        ("x-ratelimit-remaining", "0".to_owned()),
        ("x-ratelimit-reset", reset.as_secs_f64().to_string()),
    ];
    (headers, error(StatusCode::TOO_MANY_REQUESTS)).into_response()
}

#[test]
fn the_fake_allows_thirty_requests_per_second() {
    let (mut data, start) = (Data::default(), Instant::now());
    assert!((0..30).all(|_| data.count(start).is_none()));
    assert_eq!(data.count(start + Duration::from_millis(400)), Some(Duration::from_millis(600)));
    assert_eq!(data.count(start + Duration::from_secs(1)), None);
}
