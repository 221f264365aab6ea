//! A control plane whose functions run with their own database roles, and whose cloud endpoints are all on loopback.

use std::collections::BTreeMap;
use std::time::Duration;

use http::StatusCode;
use plumbline_core::Endpoints;
use plumbline_core::formats::assets::ListedAsset;
use plumbline_core::orchestration::scan_dispatch;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::tasks::{self, ClaimedTask, TaskClass, TaskKind};
use plumbline_core::state_backend::inventory::{InventoryScope, InventorySummary, classification};
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, Desk, PROJECT, SUBSCRIPTION, aws, azure, gcp};
use plumbline_test_support::fake_services::FakeServices;
use plumbline_test_support::fake_sts::{FakeSts, REGION};
use plumbline_test_support::git_flow::functions::OutboundFunction;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use serde_json::{Value, json};

use crate::fake_clouds::FakeClouds;

/// The account that is listed with Resource Explorer.
pub(super) const EXPLORED: &str = "210987654321";
pub(super) const VIEW: &str = "arn:aws:resource-explorer-2:eu-west-1:210987654321:view/all/1a2b3c4d";

/// With room for ten scans at once.
pub(super) fn limits() -> Limits {
    Limits { bcrypt_cost: 4, unit_short_tasks_max: 40, ..Limits::default() }
}

pub(super) struct Rig {
    pub(super) desk: Desk,
    pub(super) clouds: FakeClouds,
    pub(super) sts: FakeSts,
    pub(super) services: FakeServices,
}

impl Rig {
    /// Without accounts. Scans start only on request.
    pub(super) async fn start(limits: Limits) -> Self {
        let (clouds, sts) = (FakeClouds::start().await, FakeSts::start().await);
        let services = FakeServices::start(azure()["client_secret"].as_str().unwrap(), "", "").await;
        services.expect_google_scope("https://www.googleapis.com/auth/cloud-platform");
        let mut plane = TestPlane::start_with(limits, 8).await;
        plane.deps.allow_private_addresses = true;
        plane.deps.sts_endpoint = Some(sts.url.as_str().into());
        let endpoints = Endpoints {
            azure_directories: format!("{}/login", services.url),
            azure: format!("{}/azure", clouds.url()),
            google_oauth: format!("{}/google", services.url),
            google_assets: clouds.url(),
            aws_inventory: Some(clouds.url()),
            ..Endpoints::default()
        };
        plane.deps.endpoints = endpoints.into();
        let rig = Self { desk: Desk::on(plane).await, clouds, sts, services };
        rig.put("integrations/inventory", json!({ "interval_minutes": 0 })).await;
        rig
    }

    /// With one account for each source. That makes five scopes, because the Tagging API also lists `us-east-1`.
    pub(super) async fn with_every_source(limits: Limits) -> Self {
        let rig = Self::start(limits).await;
        rig.register_aws(ACCOUNT, ACCOUNT, Value::Null).await;
        rig.register_aws(EXPLORED, EXPLORED, json!(VIEW)).await;
        rig.desk.register("azure-subscriptions", azure()).await;
        let mut project = gcp();
        project["service_account_json"] = json!(rig.services.service_account(PROJECT));
        rig.desk.register("gcp-projects", project).await;
        rig
    }

    /// Registers an account with the keys of a user in the account `key_owner`.
    pub(super) async fn register_aws(&self, account_id: &str, key_owner: &str, view_arn: Value) -> Value {
        let keys = self.sts.user(&user_arn(key_owner)).keys;
        let mut account = aws();
        account["account_id"] = json!(account_id);
        account["access_key_id"] = json!(keys.access_key_id());
        account["secret_access_key"] = json!(keys.secret_access_key());
        account["resource_explorer_view_arn"] = view_arn;
        self.clouds.configure(|settings| settings.aws_keys.push(keys));
        self.desk.register("aws-accounts", account).await
    }

    pub(super) async fn put(&self, path: &str, change: Value) -> Value {
        let (status, _, body) = self.desk.call("PUT", path, change).await;
        assert_eq!(status, StatusCode::OK, "{body}");
        body
    }

    /// Gives each source this many assets.
    pub(super) fn fill(&self, count: usize) {
        self.clouds.set_aws(REGION, queues(ACCOUNT, REGION, count));
        self.clouds.set_aws("eu-west-1", queues(EXPLORED, "eu-west-1", count));
        self.clouds.set_azure(disks(count));
        self.clouds.set_gcp(topics(count));
    }

    pub(super) async fn request_scan(&self) {
        let (status, _, body) = self.desk.call("POST", "inventory/scans", json!({})).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{body}");
    }

    pub(super) async fn scan(&self) {
        self.request_scan().await;
        self.work().await;
    }

    /// Runs the worker and `outbound` until no task is due.
    pub(super) async fn work(&self) {
        let plane = &self.desk.plane;
        let (worker, launcher) = (plane.as_function(Function::Worker), FakeLauncher::default());
        let outbound = OutboundFunction(plane.as_function(Function::Outbound));
        Box::pin(plumbline_worker::handle(&worker, &launcher, &outbound)).await.unwrap();
    }

    /// Moves the clock past every retry delay, and runs the tasks that were waiting.
    pub(super) async fn retry(&self) {
        self.desk.plane.advance(2 * self.desk.plane.deps.limits.backoff_max).await;
        self.work().await;
    }

    pub(super) async fn claim_all(&self) -> Vec<ClaimedTask> {
        let worker = self.desk.plane.as_function(Function::Worker);
        tasks::service::claim(&worker.db, TaskClass::Short, "test", 20, &worker.limits).await.unwrap()
    }

    /// Runs the queued dispatch, but not the scans that it starts.
    pub(super) async fn dispatch(&self) {
        let worker = self.desk.plane.as_function(Function::Worker);
        for task in self.claim_all().await {
            let result = match task.kind {
                TaskKind::ScanDispatch => Box::pin(scan_dispatch::dispatch(&worker, &task)).await.unwrap(),
                TaskKind::InventoryClassify => Box::pin(classification::run(&worker, &task)).await.unwrap(),
                other => panic!("{other:?} is queued"),
            };
            let conn = worker.db.conn().await.unwrap();
            tasks::service::finish_together(&conn, &[(&task, Some(&result))]).await.unwrap();
        }
    }

    /// The scopes of the Tagging API, Resource Explorer, Azure and GCP, in this order, without the one for `us-east-1`.
    pub(super) async fn scopes(&self) -> Vec<InventoryScope> {
        let mut scopes: Vec<InventoryScope> =
            serde_json::from_value(self.get("inventory/scans").await["items"].take()).unwrap();
        scopes.retain(|scope| scope.region != "us-east-1");
        scopes.sort_by_key(|scope| scope.source);
        scopes
    }

    pub(super) async fn summary(&self) -> InventorySummary {
        serde_json::from_value(self.get("inventory/summary").await).unwrap()
    }

    /// Asserts that the latest scans succeeded, and listed `count` assets for each source.
    pub(super) async fn assert_fresh(&self, count: usize) {
        let (scopes, summary) = (self.scopes().await, self.summary().await);
        for scope in &scopes {
            let status = (scope.asset_count, scope.stale_reason.as_deref(), scope.is_scanning);
            assert_eq!(status, (count.try_into().ok(), None, false), "{scope:?}");
        }
        assert_eq!(Some(summary.total), (count * scopes.len()).try_into().ok(), "{summary:?}");
        assert!(!summary.is_stale && summary.unscanned_scopes == 0, "{summary:?}");
    }

    async fn get(&self, path: &str) -> Value {
        let (status, _, body) = self.desk.call("GET", path, None).await;
        assert_eq!(status, StatusCode::OK, "{body}");
        body
    }
}

/// Limits with which every task lists one page.
pub(super) fn one_page_per_task() -> Limits {
    Limits { inventory_slice: Duration::ZERO, ..limits() }
}

pub(super) fn user_arn(account_id: &str) -> String {
    format!("arn:aws:iam::{account_id}:user/plumbline")
}

pub(super) fn queues(account_id: &str, region: &str, count: usize) -> Vec<ListedAsset> {
    assets(&format!("arn:aws:sqs:{region}:{account_id}:queue"), "sqs:queue", region, count)
}

pub(super) fn disks(count: usize) -> Vec<ListedAsset> {
    let prefix =
        format!("/subscriptions/{SUBSCRIPTION}/resourceGroups/app/providers/Microsoft.Compute/disks/disk");
    assets(&prefix, "microsoft.compute/disks", "westeurope", count)
}

pub(super) fn topics(count: usize) -> Vec<ListedAsset> {
    let prefix = format!("//pubsub.googleapis.com/projects/{PROJECT}/topics/topic");
    assets(&prefix, "pubsub.googleapis.com/Topic", "global", count)
}

/// Only the first has a tag.
fn assets(prefix: &str, asset_type: &str, region: &str, count: usize) -> Vec<ListedAsset> {
    let asset = |number: usize| ListedAsset {
        id: format!("{prefix}-{number}"),
        asset_type: Some(asset_type.to_owned()),
        region: Some(region.to_owned()),
        tags: if number == 0 {
            [("team".to_owned(), "=payments".to_owned())].into()
        } else {
            BTreeMap::new()
        },
        managed_by: None,
    };
    (0..count).map(asset).collect()
}
