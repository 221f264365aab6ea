//! A signed-in person at the API, and one change from Git to applied as they would make it.

use std::time::Duration;

use plumbline_emulator::Facts;
use serde_json::{Value, json};

use super::program::DEADLINE;
use crate::polling::poll;

/// A client with a token.
pub struct Session {
    pub http: reqwest::Client,
    pub url: String,
    pub token: String,
}

/// A client without one.
pub fn client() -> reqwest::Client {
    plumbline_http::lazy_builder().timeout(Duration::from_secs(60)).build().expect("a client")
}

impl Session {
    /// Signs in as the admin, with the password from its file.
    pub async fn sign_in(facts: &Facts) -> Self {
        let password = std::fs::read_to_string(&facts.password_file).expect("the password's file");
        Self::sign_in_at(&facts.url, &facts.admin_email, &password).await
    }

    pub async fn sign_in_at(url: &str, email: &str, password: &str) -> Self {
        let http = client();
        let answer = http
            .post(format!("{url}/api/v1/auth/token"))
            .json(&json!({ "email": email, "password": password.trim() }))
            .send()
            .await
            .expect("an answer");
        assert_eq!(answer.status(), 200, "sign-in");
        let token =
            answer.json::<Value>().await.expect("JSON")["access_token"].as_str().expect("a token").to_owned();
        Self { http, url: url.to_owned(), token }
    }

    async fn send(&self, request: reqwest::RequestBuilder, what: &str) -> Value {
        let request = request.bearer_auth(&self.token).header("X-Business-Unit", "default");
        let answer = request.send().await.expect("an answer");
        let status = answer.status();
        let body = answer.text().await.expect("a body");
        assert!(status.is_success(), "{what}: {status} {body}");
        serde_json::from_str(&body).unwrap_or(Value::Null)
    }

    pub async fn get(&self, path: &str) -> Value {
        self.send(self.http.get(format!("{}/api/v1/{path}", self.url)), path).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Value {
        self.send(self.http.post(format!("{}/api/v1/{path}", self.url)).json(&body), path).await
    }

    pub async fn put(&self, path: &str, body: Value) -> Value {
        self.send(
            self.http.put(format!("{}/api/v1/{path}", self.url)).header("if-match", "*").json(&body),
            path,
        )
        .await
    }

    /// Polls until the field has the value; fails at once when it has one that is an end.
    async fn wait(&self, path: &str, wanted: &str, ends: &[&str]) -> Value {
        poll(DEADLINE, Duration::from_millis(100), || async {
            let body = self.get(path).await;
            let status = body["status"].as_str().unwrap_or_default();
            if status == wanted {
                return Ok(body);
            }
            assert!(!ends.contains(&status), "{path} ended as {status}: {body}");
            Err(format!("{path} is still {status}: {body}"))
        })
        .await
    }

    /// Waits for a run's status.
    pub async fn run(&self, id: &str, wanted: &str) -> Value {
        self.wait(&format!("runs/{id}"), wanted, &["failed", "cancelled", "applied"]).await
    }

    /// Imports everything in the repository, and returns the workspaces' ids.
    pub async fn import(&self, repository: &str) -> Vec<String> {
        let accepted = self.post("workspaces/import", json!({ "repo_url": repository })).await;
        let task = accepted["task_id"].as_str().expect("a task");
        let done = self.wait(&format!("tasks/{task}"), "done", &["dead", "failed", "cancelled"]).await;
        done["result"]["created"]
            .as_array()
            .unwrap_or_else(|| panic!("workspaces in {done}"))
            .iter()
            .map(|workspace| workspace["id"].as_str().expect("an id").to_owned())
            .collect()
    }

    /// Plans, approves what was planned, and waits until it is applied.
    pub async fn apply(&self, workspace_id: &str) -> Value {
        let run = self.post("runs", json!({ "workspace_id": workspace_id, "command": "apply" })).await;
        let id = run["id"].as_str().expect("an id").to_owned();
        let planned = self.run(&id, "awaiting_approval").await;
        self.post(&format!("approvals/{id}/approve"), json!({ "digest": planned["approval_digest"] })).await;
        self.run(&id, "applied").await
    }
}
