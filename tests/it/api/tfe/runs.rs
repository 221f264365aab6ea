//! Remote runs, with a client and an executor played by the test.

mod confirmations;
mod inputs;
mod logs;
mod queueing;
mod requests;
mod saved_plans;

use std::time::Duration;

use axum::body::Body;
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use plumbline_core::delivery::runs::summarise;
use plumbline_core::platform::access::Role;
use plumbline_test_support::api::runs::uploads::archive;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::Answer;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{Tfe, attributes, refusal};

/// Terraform with an `apply` key of the workspace's admin. Runs are named by their UUID without hyphens.
struct Terraform<'a> {
    world: &'a WorkspaceFixture,
    api: Tfe<'a>,
    workspace: String,
}

impl<'a> Terraform<'a> {
    async fn of(world: &'a WorkspaceFixture) -> Self {
        world.run_sql("UPDATE workspaces SET uploads = 'apply'").await;
        let api = Tfe::with_key(&world.plane, &world.token, "apply", &[]).await;
        Self { world, api, workspace: format!("ws-{}", world.workspace.replace('-', "")) }
    }

    /// Creates a configuration version and sends its archive. Returns its ID and the first poll.
    async fn upload(&self, is_speculative: bool, archive: Vec<u8>) -> (String, Answer) {
        let path = format!("/workspaces/{}/configuration-versions", self.workspace);
        let body = attributes(json!({ "auto-queue-runs": false, "speculative": is_speculative }));
        let created = self.api.ok("POST", &path, body).await;
        let url = created["data"]["attributes"]["upload-url"].as_str().unwrap();
        let key = url.split('?').next().unwrap().split("/blobs/").nth(1).unwrap();
        self.world.plane.deps.blobs.put(key, archive.into(), "application/octet-stream").await.unwrap();
        let id = created["data"]["id"].as_str().unwrap().to_owned();
        let polled = self.api.call("GET", &format!("/configuration-versions/{id}"), Value::Null).await;
        (id, polled)
    }

    async fn try_start(&self, is_speculative: bool, options: Value) -> Answer {
        let (version, polled) = self.upload(is_speculative, archive("main.tf")).await;
        assert_eq!(polled.2["data"]["attributes"]["status"], "uploaded", "{}", polled.2);
        self.create(Some(&version), options).await
    }

    async fn create(&self, version: Option<&str>, options: Value) -> Answer {
        let mut body = attributes(options);
        body["data"]["relationships"] = json!({
            "workspace": { "data": { "type": "workspaces", "id": self.workspace } },
            "configuration-version": { "data": { "type": "configuration-versions", "id": version } },
        });
        self.api.call("POST", "/runs", body).await
    }

    async fn start(&self, is_speculative: bool, options: Value) -> String {
        let (status, _, run) = self.try_start(is_speculative, options).await;
        assert_eq!(status, StatusCode::CREATED, "{run}");
        run["data"]["id"].as_str().unwrap().strip_prefix("run-").unwrap().to_owned()
    }

    /// Starts a run that can be applied, and completes its plan.
    async fn planned(&self, options: Value, plan: &str) -> String {
        let id = self.start(false, options).await;
        finish_plan(&FakeExecutor::start(&self.world.plane).await, plan).await;
        id
    }

    /// The attributes of a run.
    async fn run(&self, id: &str) -> Value {
        self.api.get(&format!("/runs/run-{id}")).await["data"]["attributes"].clone()
    }

    async fn act(&self, id: &str, action: &str) -> Answer {
        self.api.call("POST", &format!("/runs/run-{id}/actions/{action}"), json!({})).await
    }

    /// The path of a new log URL. `phase` is `plans/plan` or `applies/apply`.
    async fn log_path(&self, phase: &str, id: &str) -> String {
        let document = self.api.get(&format!("/{phase}-{id}")).await;
        let url = document["data"]["attributes"]["log-read-url"].as_str().unwrap();
        url[url.find("/api/v2/").unwrap()..].to_owned()
    }

    /// Reads a log without credentials.
    async fn log(&self, path: &str, offset: usize) -> String {
        let request =
            Request::get(format!("{path}?limit=65536&offset={offset}")).body(Body::empty()).unwrap();
        let response = self.world.plane.send(request).await;
        assert_eq!(response.status(), StatusCode::OK);
        String::from_utf8(response.into_body().collect().await.unwrap().to_bytes().to_vec()).unwrap()
    }

    async fn is_workspace_free(&self) -> bool {
        let path = format!("workspaces/{}", self.world.workspace);
        self.world.read_as(&self.api.token, &path).await["active_run_id"].is_null()
    }
}

/// An executor of uploaded code reports no commit.
async fn finish_plan(executor: &FakeExecutor<'_>, plan: &str) {
    executor.step(3, json!({ "status": "succeeded", "tool_version": "1.11.4" })).await;
    let (status, answer) = executor.report_plan(plan, summarise(plan.as_bytes()).ok()).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
}
