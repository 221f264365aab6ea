//! Tests of the HCP Terraform API under `/api/v2`, and their client.

mod outputs;
mod permissions;
mod relays;
mod runs;
mod states;
mod workspaces;

use axum::body::Body;
use http::{Request, StatusCode, header};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_test_support::plane::{Answer, TestPlane, read};
use serde_json::{Value, json};

/// Calls `/api/v2` as Terraform does.
pub(crate) struct Tfe<'a> {
    pub(crate) plane: &'a TestPlane,
    pub(crate) token: String,
}

impl<'a> Tfe<'a> {
    pub(crate) fn new(plane: &'a TestPlane, token: &str) -> Self {
        Self { plane, token: token.to_owned() }
    }

    /// A client with a new API key of the admin who has this access token. No `workspaces` means all of them.
    pub(crate) async fn with_key(
        plane: &'a TestPlane,
        admin: &str,
        capability: &str,
        workspaces: &[WorkspaceId],
    ) -> Self {
        let name: uuid::Uuid = plane.deps.ids.mint();
        let mut body = json!({ "name": name, "capability": capability });
        if !workspaces.is_empty() {
            body["workspace_ids"] = json!(workspaces);
        }
        let (status, _, key) = plane.call("POST", "/api/v1/api-keys", admin, body).await;
        assert_eq!(status, StatusCode::CREATED, "{key}");
        Self::new(plane, key["token"].as_str().unwrap())
    }

    /// `below` follows `/api/v2`. `Value::Null` sends no body.
    pub(crate) async fn call(&self, method: &str, below: &str, body: Value) -> Answer {
        let request = Request::builder()
            .method(method)
            .uri(format!("/api/v2{below}"))
            .header(header::AUTHORIZATION, format!("Bearer {}", self.token))
            .header(header::CONTENT_TYPE, "application/vnd.api+json");
        let body = if body.is_null() { Body::empty() } else { Body::from(body.to_string()) };
        read(self.plane.send(request.body(body).unwrap()).await).await
    }

    /// The document of a request that must succeed.
    pub(crate) async fn ok(&self, method: &str, below: &str, body: Value) -> Value {
        let (status, _, document) = self.call(method, below, body).await;
        assert!(status.is_success(), "{method} {below}: {status} {document}");
        document
    }

    pub(crate) async fn get(&self, below: &str) -> Value {
        self.ok("GET", below, Value::Null).await
    }
}

/// A request document with these attributes.
pub(crate) fn attributes(attributes: Value) -> Value {
    json!({ "data": { "type": "", "attributes": attributes } })
}

/// The status and the problem slug of an answer.
pub(crate) fn refusal(answer: &Answer) -> (u16, &str) {
    (answer.0.as_u16(), answer.2["errors"][0]["code"].as_str().unwrap_or_default())
}
