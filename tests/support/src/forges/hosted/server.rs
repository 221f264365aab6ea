//! The HTTP side of a fake forge: the API with its injected faults and paging, and Git on the same port.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::request::Parts;
use http::{HeaderMap, StatusCode, header};
use md5::{Digest as _, Md5};
use plumbline_core::formats::forges::ForgeKind;
use plumbline_emulator::GitServer;
use serde_json::{Map, Value, json};
use tokio::net::TcpListener;
use url::form_urlencoded;

use super::model::Model;
use super::repository::PROJECT;
use super::{Exchange, Fault, TOKEN};
use crate::forges::{github, gitlab, http_client};

/// An API request.
#[derive(Clone, Debug)]
pub struct Call {
    pub method: String,
    /// Below the API's root, still percent-encoded. That of the GraphQL API is `/graphql`.
    pub path: String,
    pub query: BTreeMap<String, String>,
    pub headers: HeaderMap,
    pub body: Value,
}

/// An API response.
#[derive(Clone, Debug)]
pub struct Reply {
    pub status: u16,
    pub headers: BTreeMap<&'static str, String>,
    /// A string is sent as plain text.
    pub body: Value,
}

impl Call {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.query.get(name).map(String::as_str)
    }

    pub fn segments(&self) -> Vec<&str> {
        self.path.split('/').skip(1).collect()
    }
}

impl Reply {
    pub fn new(status: u16, body: Value) -> Self {
        Self { status, headers: BTreeMap::new(), body }
    }

    pub fn with(mut self, name: &'static str, value: impl ToString) -> Self {
        self.headers.insert(name, value.to_string());
        self
    }

    /// The requested page of a list, with the paging headers of the forge.
    pub fn page(model: &Model, call: &Call, all: impl IntoIterator<Item = Value>) -> Self {
        let (all, is_github) = (Vec::from_iter(all), model.kind == ForgeKind::Github);
        let number = |name: &str| call.parameter(name)?.parse::<usize>().ok().filter(|number| *number > 0);
        let size = number("per_page").unwrap_or(if is_github { 30 } else { 20 }).min(model.page_size_max);
        let (page, total) = (number("page").unwrap_or(1), all.len());
        let last = total.div_ceil(size).max(1);
        let (previous, next) = ((page > 1).then(|| page - 1), (page < last).then(|| page + 1));
        let link = |(relation, page): (&str, Option<usize>)| {
            let mut query = call.query.clone();
            query.insert("page".into(), page?.to_string());
            let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(query).finish();
            Some(format!(
                "<{}{}{}?{query}>; rel=\"{relation}\"",
                model.origin,
                api_root(model.kind),
                call.path
            ))
        };
        // GitHub leaves out the links to the page that it returns.
        let end = |end: usize| (!is_github || end != page).then_some(end);
        let links = [("prev", previous), ("next", next), ("first", end(1)), ("last", end(last))];
        let links = links.into_iter().filter_map(link).collect::<Vec<_>>().join(", ");
        let mut reply = Self::new(200, all.into_iter().skip((page - 1) * size).take(size).collect());
        if !links.is_empty() {
            reply = reply.with("link", links);
        }
        if is_github {
            return reply;
        }
        let or_empty = |page: Option<usize>| page.map(|page| page.to_string()).unwrap_or_default();
        (reply
            .with("x-page", page)
            .with("x-per-page", size)
            .with("x-total", total)
            .with("x-total-pages", last))
        .with("x-prev-page", or_empty(previous))
        .with("x-next-page", or_empty(next))
    }
}

/// One JSON object with the fields of all; later ones win.
pub fn join(objects: impl IntoIterator<Item = Value>) -> Value {
    let mut joined = Map::new();
    for mut object in objects {
        joined.append(object.as_object_mut().expect("a JSON object"));
    }
    joined.into()
}

pub fn api_root(kind: ForgeKind) -> &'static str {
    if kind == ForgeKind::Github { "/api/v3" } else { "/api/v4" }
}

pub const GRAPHQL: &str = "/graphql";

#[derive(Clone)]
struct Server {
    model: Arc<Mutex<Model>>,
    /// The emulator's Git server, to which Git requests are passed.
    git_origin: String,
    client: reqwest::Client,
}

pub async fn serve(listener: TcpListener, model: Arc<Mutex<Model>>) {
    let git = GitServer { root: model.lock().unwrap().git.root().to_owned(), credentials: None };
    let git_listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let git_origin = format!("http://{}", git_listener.local_addr().unwrap());
    let router = axum::Router::new().fallback(handle);
    let router = router.with_state(Server { model, git_origin, client: http_client() });
    let api = async { axum::serve(listener, router).await.unwrap() };
    tokio::join!(git.serve(git_listener, std::future::pending()), api).0.unwrap();
}

async fn handle(State(server): State<Server>, request: Parts, body: Bytes) -> Response {
    let merge_duration = server.model.lock().unwrap().merge_duration;
    if request.uri.path().ends_with("/merge") && !merge_duration.is_zero() {
        tokio::time::sleep(merge_duration).await;
    }
    let git_path = {
        let mut model = server.model.lock().unwrap();
        let graphql = (request.uri.path() == "/api/graphql").then_some(GRAPHQL);
        if let Some(path) = request.uri.path().strip_prefix(api_root(model.kind)).or(graphql) {
            let query = form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes());
            let call = Call {
                method: request.method.to_string(),
                path: path.into(),
                query: query.into_owned().collect(),
                headers: request.headers.clone(),
                body: serde_json::from_slice(&body).unwrap_or_else(|_| json!({})),
            };
            let mut reply = answer(&mut model, &call);
            if model.kind == ForgeKind::Github {
                reply = github::counted(&mut model, reply);
            }
            model.exchanges.push(Exchange { call, reply: reply.clone() });
            return response(reply);
        }
        if model.is_private && !may_fetch(&model, &request.headers) {
            let challenge = [(header::WWW_AUTHENTICATE, "Basic realm=\"git\"")];
            return (StatusCode::UNAUTHORIZED, challenge).into_response();
        }
        let uri = request.uri.to_string();
        let below = |path: &String| uri.strip_prefix(&format!("/{path}.git"));
        match (below(&model.path), model.former_paths.iter().find_map(below)) {
            // GitHub serves Git at former paths; GitLab redirects.
            (None, Some(rest)) if model.kind == ForgeKind::Gitlab => {
                let location = [(header::LOCATION, format!("{}/{}.git{rest}", model.origin, model.path))];
                return (StatusCode::MOVED_PERMANENTLY, location).into_response();
            }
            (Some(rest), _) | (None, Some(rest)) => format!("/{PROJECT}.git{rest}"),
            (None, None) => uri.clone(),
        }
    };
    let url = format!("{}{git_path}", server.git_origin);
    let mut headers = request.headers;
    headers.remove(header::TRANSFER_ENCODING);
    let answer = server.client.request(request.method, url).headers(headers).body(body).send().await.unwrap();
    let (status, headers) = (answer.status(), answer.headers().clone());
    (status, headers, Body::from(answer.bytes().await.unwrap())).into_response()
}

fn answer(model: &mut Model, call: &Call) -> Reply {
    let is_github = model.kind == ForgeKind::Github;
    let is_write = call.method != "GET" && !call.path.starts_with("/app/") && call.path != GRAPHQL;
    match model.fault {
        // Error pages of proxies can quote the request, credentials included.
        Some(Fault::Outage) => return Reply::new(503, format!("Unavailable: {:?}", call.headers).into()),
        Some(Fault::RateLimit) if is_github => return github::rate_limited(),
        Some(Fault::SecondaryRateLimit) if is_github => return github::secondary_rate_limited(),
        Some(Fault::RateLimit | Fault::SecondaryRateLimit) => return gitlab::rate_limited(),
        Some(Fault::LostResponse | Fault::GitRefused) | None => {}
    }
    let reply = if is_github { github::answer(model, call) } else { gitlab::answer(model, call) };
    if is_write && model.fault.take_if(|fault| matches!(fault, Fault::LostResponse)).is_some() {
        return Reply::new(502, "Bad Gateway".into());
    }
    if call.method != "GET" || reply.status != 200 {
        return reply;
    }
    // An ETag is valid only with the token that received it.
    let content = format!("{:?}{}", call.header("authorization"), reply.body);
    let tag = format!("W/\"{}\"", hex::encode(Md5::digest(content)));
    let is_unchanged = call.header("if-none-match") == Some(tag.as_str());
    (if is_unchanged { Reply::new(304, "".into()) } else { reply }).with("etag", tag)
}

fn response(reply: Reply) -> Response {
    let (media_type, body) = match reply.body {
        Value::String(text) => ("text/plain", text),
        json => ("application/json", json.to_string()),
    };
    let mut response = Response::builder().status(reply.status).header(header::CONTENT_TYPE, media_type);
    for (name, value) in reply.headers {
        response = response.header(name, value);
    }
    response.body(Body::from(body)).unwrap()
}

fn may_fetch(model: &Model, headers: &HeaderMap) -> bool {
    let encoded =
        headers.get(header::AUTHORIZATION).and_then(|value| value.as_bytes().strip_prefix(b"Basic "));
    let login = String::from_utf8(STANDARD.decode(encoded.unwrap_or_default()).unwrap()).unwrap();
    let password = login.split_once(':').unwrap_or_default().1;
    !matches!(model.fault, Some(Fault::GitRefused))
        && (password == TOKEN
            || model.app_tokens.get(password).is_some_and(|granted| granted["contents"].is_string()))
}
