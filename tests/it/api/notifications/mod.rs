//! Messages about runs: through the API, the executor's calls, the worker and `outbound` to receivers on this machine.

mod deliveries;
mod failures;
mod mail;
mod microsoft365;
mod trials;

use async_trait::async_trait;
use http::StatusCode;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_core::{Deps, Endpoints};
use plumbline_outbound::TaskReference;
use plumbline_runtime::Function;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::receiver::Receiver;
use plumbline_test_support::world::WorkspaceFixture;
use plumbline_worker::Outbound;
use serde_json::{Value, json};

const BOT: &str = "xoxb-hunter2-0123456789";
const SIGNING: &str = "hunter2 signs these events";

/// A workspace on a plane that may call this machine, and a receiver there.
struct Office {
    world: WorkspaceFixture,
    receiver: Receiver,
}

/// A plane that calls Slack's API at the receiver.
async fn plane(receiver: &Receiver) -> TestPlane {
    let mut plane = TestPlane::start().await;
    plane.deps.allow_private_addresses = true;
    let slack = format!("{}/slack", receiver.url);
    plane.deps.endpoints = Endpoints { slack, ..Endpoints::default() }.into();
    plane
}

impl Office {
    async fn open() -> Self {
        let receiver = Receiver::start().await;
        Self { world: WorkspaceFixture::on(plane(&receiver).await).await, receiver }
    }

    /// Sets up an integration as the unit's admin.
    async fn set(&self, integration: &str, fields: Value) {
        self.set_as(&self.world.token, integration, fields).await;
    }

    /// The same as the admin of another unit.
    async fn set_as(&self, token: &str, integration: &str, fields: Value) {
        let (path, any) = (format!("/api/v1/integrations/{integration}"), [("if-match", "*")]);
        let (status, _, answer) = self.world.plane.call_with("PUT", &path, token, fields, &any).await;
        assert_eq!(status, StatusCode::OK, "{answer}");
    }

    /// Sets up the webhook, signed.
    async fn set_webhook(&self, events: &str) {
        let url = format!("{}/events", self.receiver.url);
        self.set("notification", json!({ "webhook_url": url, "secret": SIGNING, "events": events })).await;
    }

    /// A worker comes by and works until there is nothing to do.
    async fn work(&self) {
        let plane = &self.world.plane;
        let outbound = Invoked(plane.as_function(Function::Outbound));
        let worker = plane.as_function(Function::Worker);
        plumbline_worker::handle(&worker, &FakeLauncher::default(), &outbound).await.unwrap();
    }

    /// The messages of this unit's queue in one status, newest first.
    async fn messages(&self, status: &str) -> Vec<Value> {
        let (_, page) = self.world.get(&format!("tasks?kind=notification&status={status}")).await;
        page["items"].as_array().unwrap_or_else(|| panic!("{page}")).clone()
    }
}

/// The function `outbound`, called with nothing but the name of a task.
struct Invoked(Deps);

#[async_trait]
impl Outbound for Invoked {
    async fn handle(&self, _deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        let reference = TaskReference { task_id: task.lease.task_id, lease_token: task.lease.token };
        plumbline_outbound::invoke(&self.0, reference).await.unwrap().into()
    }
}
