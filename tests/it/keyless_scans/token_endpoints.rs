//! The token endpoints of Microsoft Entra ID and Google, on loopback. They verify identity tokens with the issuer's
//! published keys, and trust one subject.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use plumbline_test_support::api::issuer_keys::{EXCHANGE, PROVIDER, RUNNER, verify};
use serde_json::{Value, json};

pub(super) const AZURE_ACCESS_TOKEN: &str = "azure-access-token";
pub(super) const GOOGLE_ACCESS_TOKEN: &str = "google-access-token";
const FEDERATED_TOKEN: &str = "google-federated-token";

type Reply = (StatusCode, Json<Value>);

#[derive(Clone)]
pub(super) struct TokenEndpoints {
    pub(super) url: String,
    issuer: String,
    subject: Arc<Mutex<String>>,
}

impl TokenEndpoints {
    pub(super) async fn start(issuer: &str) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let fake = Self { url, issuer: issuer.to_owned(), subject: Arc::default() };
        let router = Router::new()
            .route("/azure/{tenant}/oauth2/v2.0/token", post(azure))
            .route("/sts/v1/token", post(exchange))
            .route("/iam/v1/projects/-/serviceAccounts/{call}", post(impersonate))
            .with_state(fake.clone());
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        fake
    }

    pub(super) fn trust(&self, subject: &str) {
        *self.subject.lock().unwrap() = subject.to_owned();
    }

    /// The rejection repeats the identity token, which must not reach users.
    async fn grant(&self, token: &str, audience: &str, access_token: &str) -> Reply {
        let claims = verify(&self.issuer, token, audience).await.unwrap();
        assert!(claims.get("run_id").is_none() && claims["phase"] == "inventory", "{claims}");
        let trusted = self.subject.lock().unwrap().clone();
        if claims["sub"] == trusted {
            return (StatusCode::OK, Json(json!({ "access_token": access_token, "token_type": "Bearer" })));
        }
        let description = format!("The subject of {token} is not trusted.");
        (StatusCode::BAD_REQUEST, Json(json!({ "error": "invalid_grant", "error_description": description })))
    }
}

fn form(body: &str) -> BTreeMap<String, String> {
    url::form_urlencoded::parse(body.as_bytes()).into_owned().collect()
}

async fn azure(State(fake): State<TokenEndpoints>, body: String) -> Reply {
    let form = form(&body);
    assert_eq!(form["grant_type"], "client_credentials");
    assert_eq!(form["client_assertion_type"], "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
    assert!(form["scope"].ends_with("/.default") && form.contains_key("client_id"));
    fake.grant(&form["client_assertion"], EXCHANGE, AZURE_ACCESS_TOKEN).await
}

async fn exchange(State(fake): State<TokenEndpoints>, body: String) -> Reply {
    let form = form(&body);
    assert_eq!(form["grant_type"], "urn:ietf:params:oauth:grant-type:token-exchange");
    assert_eq!(form["audience"], format!("//iam.googleapis.com/{PROVIDER}"));
    let audience = format!("https://iam.googleapis.com/{PROVIDER}");
    fake.grant(&form["subject_token"], &audience, FEDERATED_TOKEN).await
}

async fn impersonate(Path(call): Path<String>, headers: HeaderMap, Json(body): Json<Value>) -> Json<Value> {
    assert_eq!(call, format!("{RUNNER}:generateAccessToken"));
    assert_eq!(headers["authorization"].to_str().unwrap(), format!("Bearer {FEDERATED_TOKEN}"));
    assert_eq!(body["scope"], json!(["https://www.googleapis.com/auth/cloud-platform"]));
    Json(json!({ "accessToken": GOOGLE_ACCESS_TOKEN, "expireTime": "2099-01-01T00:00:00Z" }))
}
