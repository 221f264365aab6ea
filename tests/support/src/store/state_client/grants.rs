//! API calls and grants beside a state backend.

use http::StatusCode;
use serde_json::{Value, json};

use super::Backend;

impl Backend {
    /// Calls a path below `/api/v1`.
    pub async fn call_as(&self, token: &str, method: &str, path: &str, body: Value) -> (StatusCode, Value) {
        let body = Some(body).filter(|body| !body.is_null());
        let answer =
            self.plane.call_with(method, &format!("/api/v1/{path}"), token, body, &[("if-match", "*")]).await;
        (answer.0, answer.2)
    }

    /// Makes a call as the admin, which must succeed.
    pub async fn call_ok(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, answer) = self.call_as(&self.token, method, path, body).await;
        assert!(status.is_success(), "{method} {path}: {status} {answer}");
        answer
    }

    /// Gives rights to the user of an access token, and returns the grant's ID.
    pub async fn grant_to(&self, token: &str, rights: &[&str], selector: Value) -> String {
        let (_, me) = self.call_as(token, "GET", "me", Value::Null).await;
        let grant = json!({ "user": me["email"], "rights": rights, "selector": selector });
        self.call_ok("POST", "grants", grant).await["id"].as_str().unwrap().to_owned()
    }

    pub async fn revoke_grant(&self, id: &str) {
        self.call_ok("DELETE", &format!("grants/{id}"), Value::Null).await;
    }
}
