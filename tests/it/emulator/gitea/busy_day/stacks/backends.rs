//! The backends that the stacks keep: `http` with a password, and `pg`, because `http` has no Terraform workspaces.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::extract::{Path, State};
use axum::routing::any;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderMap, Method, StatusCode};
use plumbline_core::platform::db::testing::{CLUSTER_URL_VARIABLE, TestDatabase};
use serde_json::Value;

const USERNAME: &str = "state-writer";
pub(super) const PASSWORD: &str = "only-for-confirmed-stacks";

type Tfstates = Arc<Mutex<BTreeMap<String, Value>>>;

pub(super) struct Backends {
    origin: String,
    tfstates: Tfstates,
    database: TestDatabase,
}

impl Backends {
    pub(super) async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (origin, tfstates) = (format!("http://{}", listener.local_addr().unwrap()), Tfstates::default());
        let router = axum::Router::new().route("/{key}", any(respond)).with_state(Arc::clone(&tfstates));
        tokio::spawn(async { axum::serve(listener, router).await });
        let cluster = std::env::var(CLUSTER_URL_VARIABLE).unwrap();
        Self { origin, tfstates, database: TestDatabase::create_empty(&cluster).await.unwrap() }
    }

    /// The setting of an `http` backend.
    pub(super) fn address(&self, key: &str) -> String {
        format!("address = \"{}/{key}\"\n", self.origin)
    }

    /// The setting of the `pg` backend.
    pub(super) fn connection(&self) -> String {
        let mut url = reqwest::Url::parse(&self.database.url).unwrap();
        url.set_password(None).unwrap();
        url.set_query(Some("sslmode=disable"));
        format!("conn_str = \"{url}\"\n")
    }

    /// The environment variables that give access to both backends.
    pub(super) fn secrets(&self) -> Vec<(&'static str, String)> {
        let url = reqwest::Url::parse(&self.database.url).unwrap();
        let all = [("TF_HTTP_USERNAME", USERNAME), ("TF_HTTP_PASSWORD", PASSWORD)].into_iter();
        let all = all.chain(url.password().map(|password| ("PGPASSWORD", password)));
        all.map(|(name, value)| (name, value.to_owned())).collect()
    }

    pub(super) fn keys(&self) -> Vec<String> {
        self.tfstates.lock().unwrap().keys().cloned().collect()
    }

    /// The IDs by resource name. `None` if the `http` backend has no such state.
    pub(super) fn resources(&self, key: &str) -> Option<BTreeMap<String, Value>> {
        let tfstate = self.tfstates.lock().unwrap().get(key)?.clone();
        let entry = |one: &Value| {
            (one["name"].as_str().unwrap().to_owned(), one["instances"][0]["attributes"]["id"].clone())
        };
        Some(tfstate["resources"].as_array().unwrap().iter().map(entry).collect())
    }
}

async fn respond(
    State(tfstates): State<Tfstates>,
    Path(key): Path<String>,
    method: Method,
    headers: HeaderMap,
    body: String,
) -> Result<String, StatusCode> {
    let login = format!("Basic {}", STANDARD.encode(format!("{USERNAME}:{PASSWORD}")));
    if headers.get("authorization").is_none_or(|sent| *sent != login) {
        return Err(StatusCode::UNAUTHORIZED);
    }
    let mut tfstates = tfstates.lock().unwrap();
    if method == Method::POST {
        tfstates.insert(key.clone(), serde_json::from_str(&body).unwrap());
    }
    tfstates.get(&key).map(Value::to_string).ok_or(StatusCode::NOT_FOUND)
}
