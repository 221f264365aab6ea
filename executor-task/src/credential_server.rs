//! Serves renewed cloud credentials on loopback, for the duration of one command that has cloud credentials.
//!
//! Every request needs the attempt's password. Responses come from memory, because SDKs wait only a few seconds.
//! An attempt that is cancelled or fenced still gets its current credentials, so that providers can finish what they started.

use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::sync::{Arc, Weak};

use axum::extract::State;
use axum::serve::ListenerExt as _;
use axum::{Json, Router};
use chrono::SecondsFormat;
use http::header::AUTHORIZATION;
use http::{HeaderMap, StatusCode, Uri};
use plumbline_formats::digest::Sha256Digest;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::aws_sessions::AwsSessions;

const AWS_PATH: &str = "/aws";
const AZURE_PATH: &str = "/azure";

type Refusal = (StatusCode, &'static str);

const UNAUTHORIZED: Refusal = (StatusCode::UNAUTHORIZED, "the password is missing or wrong");
const ENDED: Refusal = (StatusCode::FORBIDDEN, "the command has ended");
const EXPIRED: Refusal = (
    StatusCode::SERVICE_UNAVAILABLE,
    "the AWS role session has expired and could not be renewed; see the executor's log",
);
const NOT_FOUND: Refusal = (StatusCode::NOT_FOUND, "the run has no such credentials");

/// The credentials to serve.
#[derive(Default)]
pub(crate) struct Sources {
    /// The sessions of the account's role, never those of the executor's task role.
    pub(crate) aws: Option<AwsSessions>,
    /// The latest identity token for Azure.
    pub(crate) azure: Option<watch::Receiver<String>>,
}

/// A running server. It stops when dropped.
pub(crate) struct CredentialServer {
    // Connections hold only a weak reference, so one that outlives the server gets nothing.
    shared: Arc<Shared>,
    port: u16,
    task: JoinHandle<std::io::Result<()>>,
}

struct Shared {
    sources: Sources,
    password: String,
}

impl Sources {
    /// Whether there is nothing to serve.
    pub(crate) fn is_empty(&self) -> bool {
        self.aws.is_none() && self.azure.is_none()
    }
}

impl CredentialServer {
    /// Listens on a free port.
    pub(crate) async fn start(sources: Sources, password: String) -> std::io::Result<Self> {
        let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let port = listener.local_addr()?.port();
        let shared = Arc::new(Shared { sources, password });
        let router = Router::new().fallback(respond).with_state(Arc::downgrade(&shared));
        let listener = listener.tap_io(|socket| {
            if let Err(error) = socket.set_nodelay(true) {
                tracing::debug!(%error, "a connection closed before it was served");
            }
        });
        let task = tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(Self { shared, port, task })
    }

    /// The variables that point SDKs and providers at the server.
    pub(crate) fn environment(&self) -> Vec<(OsString, OsString)> {
        let Shared { sources, password, .. } = &*self.shared;
        let url = |path: &str| format!("http://127.0.0.1:{}{path}", self.port);
        let mut all = Vec::new();
        if sources.aws.is_some() {
            all.push(("AWS_CONTAINER_CREDENTIALS_FULL_URI", url(AWS_PATH)));
            all.push(("AWS_CONTAINER_AUTHORIZATION_TOKEN", password.clone()));
        }
        if sources.azure.is_some() {
            all.push(("ARM_OIDC_REQUEST_URL", url(AZURE_PATH)));
            all.push(("ARM_OIDC_REQUEST_TOKEN", password.clone()));
        }
        all.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
    }
}

impl Drop for CredentialServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn respond(
    State(shared): State<Weak<Shared>>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Json<Value>, Refusal> {
    let authorization = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()).unwrap_or_default();
    shared.upgrade().ok_or(ENDED)?.credentials(uri.path(), authorization).map(Json)
}

impl Shared {
    fn credentials(&self, path: &str, authorization: &str) -> Result<Value, Refusal> {
        let given = authorization.strip_prefix("Bearer ").unwrap_or(authorization);
        // Comparing digests reveals nothing about the password through timing.
        if Sha256Digest::of(given.as_bytes()) != Sha256Digest::of(self.password.as_bytes()) {
            return Err(UNAUTHORIZED);
        }
        match path {
            // The format of the container credential provider.
            AWS_PATH => {
                let (keys, expires_at) =
                    self.sources.aws.as_ref().ok_or(NOT_FOUND)?.valid().ok_or(EXPIRED)?;
                Ok(json!({
                    "AccessKeyId": keys.access_key_id,
                    "SecretAccessKey": keys.secret_access_key,
                    "Token": keys.session_token,
                    "Expiration": expires_at.to_rfc3339_opts(SecondsFormat::Secs, true),
                }))
            }
            // The format of GitHub Actions. The requested audience is ignored: the subscription's registered one applies.
            AZURE_PATH => {
                let token = self.sources.azure.as_ref().ok_or(NOT_FOUND)?.borrow().clone();
                Ok(json!({ "value": token }))
            }
            _ => Err(NOT_FOUND),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_need_the_password() {
        let (_renewer, token) = watch::channel("jwt".to_owned());
        let sources = Sources { aws: None, azure: Some(token) };
        let shared = Shared { sources, password: "right".into() };
        for wrong in ["", "Bearer ", "Bearer wrong", "righ"] {
            assert_eq!(shared.credentials(AZURE_PATH, wrong), Err(UNAUTHORIZED), "{wrong}");
        }
        assert_eq!(shared.credentials("/other", "Bearer right"), Err(NOT_FOUND));
        assert_eq!(shared.credentials(AZURE_PATH, "Bearer right"), Ok(json!({ "value": "jwt" })));
    }
}
