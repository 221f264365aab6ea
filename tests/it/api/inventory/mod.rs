//! The inventory through the API, with real states and the real worker. The tests report listings themselves, with the role
//! of `outbound`, so no cloud is called.

mod assets;
mod ignore_rules;
mod scans;
mod states;
mod trends;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use async_trait::async_trait;
use http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::assets::{ListedAsset, ListingPage, ScanEvent, ScanReport};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::scan_dispatch;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt, TaskKind};
use plumbline_core::state_backend::inventory::scans::{find_open, record};
use plumbline_core::state_backend::resources;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, aws};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::store::state_client::{Backend, insert_workspace};
use serde_json::{Value, json};

const OTHER_ACCOUNT: &str = "210987654321";
const SCAN_INTERVAL: Duration = Duration::from_secs(30 * 60);

/// A unit with two AWS accounts that have one scope each. `backend.workspace` is named `net` and deploys to the first.
struct Estate {
    backend: Backend,
    /// What both accounts contain.
    cloud: Vec<ListedAsset>,
}

/// Takes the place of `outbound`, and leaves each scan running for the test to report.
#[derive(Default)]
struct ClaimedScans(Mutex<Vec<ClaimedTask>>);

#[async_trait]
impl plumbline_worker::Outbound for ClaimedScans {
    async fn handle(&self, _worker: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        assert_eq!(task.kind, TaskKind::InventoryScan);
        self.0.lock().unwrap().push(task.clone());
        Ok(Value::Null)
    }
}

fn arn(account: &str, queue: &str) -> String {
    format!("arn:aws:sqs:us-east-1:{account}:{queue}")
}

/// An SQS queue in the first account.
fn queue(name: &str, tags: &[(&str, &str)]) -> ListedAsset {
    let tags = tags.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    ListedAsset { id: arn(ACCOUNT, name), tags, ..ListedAsset::default() }
}

fn queues(names: &[&str]) -> Vec<ListedAsset> {
    names.iter().map(|name| queue(name, &[])).collect()
}

fn queue_elsewhere(name: &str) -> ListedAsset {
    ListedAsset { id: arn(OTHER_ACCOUNT, name), ..ListedAsset::default() }
}

fn page(step: i32, assets: Vec<ListedAsset>, next_cursor: Option<&str>) -> ScanReport {
    let page = ListingPage { assets, next_cursor: next_cursor.map(str::to_owned), project_number: None };
    ScanReport { step, event: ScanEvent::Page(page) }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}"))
}

impl Estate {
    async fn start() -> Self {
        let estate = Self { backend: Backend::start().await, cloud: Vec::new() };
        for account in [ACCOUNT, OTHER_ACCOUNT] {
            let mut new = aws();
            new["account_id"] = account.into();
            new["name"] = account.into();
            new["default_region"] = "us-east-1".into();
            estate.ok("POST", "aws-accounts", new).await;
        }
        // These tests run no executors, and write drift reports themselves.
        estate.ok("PUT", "integrations/drift", json!({ "interval_hours": 0 })).await;
        estate.place(estate.backend.workspace, "net").await;
        estate
    }

    /// Another workspace in the first account.
    async fn workspace(&self, name: &str) -> WorkspaceId {
        let id = insert_workspace(&self.backend.plane, self.backend.unit, "runs_and_people").await;
        self.place(id, name).await;
        id
    }

    async fn place(&self, id: WorkspaceId, name: &str) {
        const PLACE: &str =
            "UPDATE workspaces SET name = $2, aws_account_id = $3, region = 'us-east-1' WHERE id = $1";
        self.backend.plane.db().conn().await.unwrap().execute(PLACE, &[&id, &name, &ACCOUNT]).await.unwrap();
    }

    /// Writes a state that has these queues.
    async fn apply(&self, workspace: WorkspaceId, serial: i64, queues: &[&str]) {
        let resources = queues.iter().map(|name| {
            let id = format!("https://sqs.us-east-1.amazonaws.com/{ACCOUNT}/{name}");
            json!({ "mode": "managed", "type": "aws_sqs_queue", "name": name,
                    "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
                    "instances": [{ "schema_version": 0, "attributes": { "id": id, "arn": arn(ACCOUNT, name) } }] })
        });
        let state = json!({ "version": 4, "terraform_version": "1.11.4", "serial": serial, "lineage": "l", "outputs": {},
                            "resources": resources.collect::<Vec<_>>() });
        let path = format!("/api/v1/state/{workspace}");
        let (status, _, body) =
            self.backend.send_as(&self.backend.token, "POST", &path, state.to_string()).await;
        assert_eq!(status, StatusCode::OK, "{body:?}");
    }

    /// Runs the worker until it is idle, and returns the scans that it claimed.
    async fn work(&self) -> Vec<ClaimedTask> {
        let (worker, scans) = (self.backend.plane.as_function(Function::Worker), ClaimedScans::default());
        Box::pin(plumbline_worker::handle(&worker, &FakeLauncher::default(), &scans)).await.unwrap();
        let conn = self.backend.plane.db().conn().await.unwrap();
        let errors =
            "SELECT string_agg(kind || ': ' || last_error, '; ') FROM tasks WHERE kind <> 'inventory_scan'";
        assert_eq!(conn.query_one(errors, &[]).await.unwrap().get::<_, Option<String>>(0), None);
        scans.0.into_inner().unwrap()
    }

    /// Indexes new states, runs a tick of the `drift` function, and completes the scans that are due.
    async fn settle(&self) {
        let plane = &self.backend.plane;
        resources::sweeps::enqueue_due(&plane.as_function(Function::Reconciler)).await.unwrap();
        let mut scans = self.work().await;
        let tick = scan_dispatch::enqueue_due(&plane.as_function(Function::Drift)).await.unwrap();
        assert_eq!(tick.failed_units, 0);
        scans.extend(self.work().await);
        let outbound = plane.as_function(Function::Outbound);
        while let Some(scan) = scans.pop() {
            let (target, position) =
                find_open(&outbound.db.conn().await.unwrap(), &scan).await.unwrap().unwrap();
            let assets = self.cloud.iter().filter(|asset| asset.id.contains(&target.account_id)).cloned();
            let report = page(position.step, assets.collect(), None);
            assert_eq!(record(&outbound, scan.lease, &report).await.unwrap(), None);
            scans.extend(self.work().await);
        }
    }

    /// Advances the clock by at least a scan interval, and settles.
    async fn after(&mut self, time: Duration) {
        self.backend.plane.advance(time).await;
        self.backend.token = self.backend.plane.user(Role::Admin).await;
        self.settle().await;
    }

    async fn call(&self, method: &str, path: &str, body: impl Into<Option<Value>>) -> (StatusCode, Value) {
        let (path, token) = (format!("/api/v1/{path}"), self.backend.token.as_str());
        let (status, _, body) =
            self.backend.plane.call_with(method, &path, token, body, &[("if-match", "*")]).await;
        (status, body)
    }

    async fn ok(&self, method: &str, path: &str, body: impl Into<Option<Value>>) -> Value {
        let (status, body) = self.call(method, path, body).await;
        assert!(status.is_success(), "{method} {path}: {status} {body}");
        body
    }

    async fn summary(&self, query: &str) -> Value {
        self.ok("GET", &format!("inventory/summary?{query}"), None).await
    }

    /// The matching assets, by the end of their ARN.
    async fn assets(&self, query: &str) -> BTreeMap<String, Value> {
        let page = self.ok("GET", &format!("inventory/assets?{query}"), None).await;
        let named =
            |asset: &Value| (text(&asset["asset_id"]).rsplit(':').next().unwrap().to_owned(), asset.clone());
        page["items"].as_array().unwrap().iter().map(named).collect()
    }

    /// `name=class` of every asset, sorted by name.
    async fn classes(&self) -> String {
        let assets = self.assets("").await;
        let classes = assets.iter().map(|(name, asset)| format!("{name}={}", text(&asset["iac_status"])));
        classes.collect::<Vec<_>>().join(" ")
    }
}
