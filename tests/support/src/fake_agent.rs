//! An agent played by a test: syncs with the real `callback` router, and launches nothing.

use http::StatusCode;
use plumbline_core::formats::ids::ExecutorId;
use plumbline_core::formats::protocol::VERSION;
use plumbline_core::formats::protocol::agents::{
    Assigned, Description, Platform, Registered, Report, Status, SyncResponse,
};
use plumbline_core::platform::ports::LaunchRequest;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::executors::{FakeExecutor, nonce, trade};
use crate::plane::TestPlane;

pub const RUNNING: Status = Status::Running { pending_reason: None };

pub struct FakeAgent<'p> {
    plane: &'p TestPlane,
    pub id: Uuid,
    pub secret: String,
    pub description: Description,
}

impl<'p> FakeAgent<'p> {
    /// `token` is a pool token as the API issues it.
    pub async fn register(plane: &'p TestPlane, token: &Value, slots: u16) -> Self {
        let platform = Platform { architecture: "x86_64".into(), user: "root".into(), tmpdir: "/tmp".into() };
        let description = Description {
            name: "host".into(),
            version: "1".into(),
            protocol: VERSION,
            platform,
            profiles: Vec::new(),
            slots,
        };
        let (status, body) = try_register(plane, token, json!(description)).await;
        assert_eq!(status, StatusCode::OK, "{body}");
        let Registered { agent_id, secret, .. } = serde_json::from_value(body).unwrap();
        Self { plane, id: agent_id, secret, description }
    }

    pub async fn try_sync(&self, reports: &[Report]) -> (StatusCode, Value) {
        let body = json!({ "agent": self.description, "executors": reports });
        crate::world::post(self.plane, &self.secret, "/executor/v1/agents/sync", body).await
    }

    /// A sync without reports.
    pub async fn sync(&self) -> Vec<Assigned> {
        executors(self.try_sync(&[]).await)
    }

    /// A sync that reports on one executor.
    pub async fn report(&self, executor_id: ExecutorId, status: Status) -> Vec<Assigned> {
        let handle = (!matches!(status, Status::LaunchFailed { .. })).then(|| executor_id.to_string());
        executors(self.try_sync(&[Report { executor_id, handle, status }]).await)
    }

    /// Takes the next launch, reports it, and redeems its ticket.
    pub async fn start(&self) -> FakeExecutor<'p> {
        let assigned = self.sync().await;
        let next = assigned.into_iter().find(|one| one.ticket.is_some()).expect("a launch is due");
        let Assigned { executor_id, task_id, lease_token, ticket, .. } = next;
        let launch = LaunchRequest {
            executor_id,
            task_id,
            lease_token,
            callback_url: String::new(),
            ticket: ticket.unwrap(),
        };
        self.report(executor_id, RUNNING).await;
        let (status, bundle) = trade(self.plane, &launch.ticket, &nonce(1)).await;
        assert_eq!(status, StatusCode::OK, "{bundle}");
        FakeExecutor::traded(self.plane, launch, serde_json::from_value(bundle).unwrap())
    }
}

pub async fn try_register(plane: &TestPlane, token: &Value, body: Value) -> (StatusCode, Value) {
    crate::world::post(plane, token["secret"].as_str().unwrap(), "/executor/v1/agents", body).await
}

pub fn stopped() -> Status {
    Status::Stopped { reason: "killed by a signal".into() }
}

fn executors((status, body): (StatusCode, Value)) -> Vec<Assigned> {
    assert_eq!(status, StatusCode::OK, "{body}");
    serde_json::from_value::<SyncResponse>(body).unwrap().executors
}
