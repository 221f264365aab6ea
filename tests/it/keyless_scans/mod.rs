//! Inventory scans of accounts without stored credentials: real executor processes against fake clouds on loopback.

mod token_endpoints;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use http::StatusCode;
use plumbline_core::formats::assets::ListedAsset;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_core::{Deps, Endpoints};
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, PROJECT, SUBSCRIPTION};
use plumbline_test_support::api::issuer_keys::{AUDIENCE, trusting_aws, trusting_azure, trusting_gcp};
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::fake_sts::{FakeSts, REGION, Trust};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::polling::{ensure, poll};
use plumbline_test_support::world::WorkspaceFixture;
use plumbline_worker::Outbound;
use serde_json::{Value, json};

use self::token_endpoints::{AZURE_ACCESS_TOKEN, GOOGLE_ACCESS_TOKEN, TokenEndpoints};
use crate::fake_clouds::FakeClouds;

const TIMEOUT: Duration = Duration::from_secs(120);
const TASK_ROLE: &str = "arn:aws:sts::999999999999:assumed-role/executor/task";

struct NoOutbound;

#[async_trait]
impl Outbound for NoOutbound {
    async fn handle(&self, _: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        Err(FailedAttempt::Permanent(format!("unexpected {} task", task.kind.as_str())))
    }
}

struct Rig {
    world: WorkspaceFixture,
    clouds: FakeClouds,
    sts: FakeSts,
    tokens: TokenEndpoints,
    launcher: LocalLauncher,
    subject: String,
    _scratch: tempfile::TempDir,
}

impl Rig {
    async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let (clouds, sts) = (FakeClouds::start().await, FakeSts::start().await);
        let tokens = TokenEndpoints::start(&url).await;
        let mut plane = TestPlane::start().await;
        plane.deps.public_url = url.into();
        plane.deps.allow_private_addresses = true;
        plane.deps.endpoints = Endpoints {
            aws_inventory: Some(clouds.url()),
            azure: clouds.url(),
            google_assets: clouds.url(),
            azure_directories: format!("{}/azure", tokens.url),
            google_sts: format!("{}/sts", tokens.url),
            google_impersonation: format!("{}/iam", tokens.url),
            ..Endpoints::default()
        }
        .into();
        let api = plumbline_api::router(plane.as_function(Function::Api));
        let router = axum::Router::new()
            .route("/.well-known/{*rest}", axum::routing::any_service(api))
            .fallback_service(plumbline_callback::router(plane.as_function(Function::Callback)));
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        let mut environment = sts.principal(TASK_ROLE).environment();
        environment.push(("PLUMBLINE_STS_ENDPOINT".into(), sts.url.clone()));
        let scratch = scratch();
        let directory = scratch.path().join("executors");
        let launcher = LocalLauncher::new(plumbline_tests::bin("executor-task"), directory, environment);
        let subject = format!("unit:{}:inventory", plane.unit("default").await);
        Self {
            world: WorkspaceFixture::on(plane).await,
            clouds,
            sts,
            tokens,
            launcher,
            subject,
            _scratch: scratch,
        }
    }

    async fn register(&self, path: &str, account: Value) -> Value {
        let (status, created) = self.world.post(path, account).await;
        assert_eq!(status, StatusCode::CREATED, "{created}");
        created
    }

    /// Every cloud trusts this subject only.
    fn trust(&self, subject: &str) {
        let issuer = self.world.plane.deps.public_url.to_string();
        self.sts.trusting_role(
            &plan_role(),
            Trust { issuer, audience: AUDIENCE.into(), subject: subject.into() },
        );
        self.tokens.trust(subject);
    }

    /// Requests a scan of every scope, waits until no task is left, and returns the scopes.
    async fn scan(&self) -> Vec<Value> {
        let (status, requested) = self.world.post("inventory/scans", json!({})).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{requested}");
        let worker = self.world.plane.as_function(Function::Worker);
        poll(TIMEOUT, Duration::from_millis(50), || async {
            Box::pin(plumbline_worker::handle(&worker, &self.launcher, &NoOutbound)).await.unwrap();
            let conn = self.world.plane.db().conn().await.unwrap();
            let rows =
                conn.query("SELECT concat_ws(' ', kind, status, last_error) FROM tasks", &[]).await.unwrap();
            let left: Vec<String> = rows.iter().map(|row| row.get(0)).collect();
            ensure(left.is_empty(), &format!("tasks are left: {left:?}"))
        })
        .await;
        self.items("inventory/scans").await
    }

    async fn items(&self, path: &str) -> Vec<Value> {
        let (status, page) = self.world.get(path).await;
        assert_eq!(status, StatusCode::OK, "{page}");
        page["items"].as_array().unwrap().clone()
    }

    async fn unmanaged(&self) -> BTreeSet<String> {
        let assets = self.items("inventory/assets").await;
        assert!(assets.iter().all(|asset| asset["iac_status"] == "unmanaged"), "{assets:?}");
        assets.iter().map(|asset| asset["asset_id"].as_str().unwrap().to_owned()).collect()
    }

    /// Every AWS session is of the plan role and tagged as a scan's, and one of them signed a listing request.
    fn assert_sessions_of(&self, principal: &str) {
        let tags = [("plumbline:phase", "inventory"), ("plumbline:unit", "default")];
        let tags = BTreeMap::from(tags.map(|(key, value)| (key.to_owned(), value.to_owned())));
        let sessions = self.sts.sessions();
        for session in &sessions {
            assert_eq!(
                (session.asked_by.as_str(), &session.role_arn, &session.tags),
                (principal, &plan_role(), &tags)
            );
        }
        let authorizations = self.clouds.authorizations().join("\n");
        assert!(sessions.iter().any(|session| authorizations.contains(&session.access_key_id)));
    }
}

fn plan_role() -> String {
    format!("arn:aws:iam::{ACCOUNT}:role/plan")
}

fn asset(id: String, asset_type: Option<&str>) -> ListedAsset {
    ListedAsset { id, asset_type: asset_type.map(str::to_owned), ..ListedAsset::default() }
}

fn queue(name: &str) -> ListedAsset {
    asset(format!("arn:aws:sqs:{REGION}:{ACCOUNT}:{name}"), None)
}

#[tokio::test]
async fn oidc_accounts_are_listed_and_keep_their_listing_when_the_subject_is_no_longer_trusted() {
    let rig = Rig::start().await;
    rig.register("aws-accounts", trusting_aws()).await;
    rig.register("azure-subscriptions", trusting_azure()).await;
    rig.register("gcp-projects", trusting_gcp()).await;
    let disk = asset(
        format!("/subscriptions/{SUBSCRIPTION}/resourcegroups/app/providers/microsoft.compute/disks/data"),
        Some("microsoft.compute/disks"),
    );
    let topic = asset(
        format!("//pubsub.googleapis.com/projects/{PROJECT}/topics/orders"),
        Some("pubsub.googleapis.com/Topic"),
    );
    let listed = BTreeSet::from([queue("orders").id, disk.id.clone(), topic.id.clone()]);
    rig.clouds.set_aws(REGION, vec![queue("orders")]);
    rig.clouds.set_azure(vec![disk]);
    rig.clouds.set_gcp(vec![topic]);
    rig.trust(&rig.subject);

    let scopes = rig.scan().await;
    for scope in &scopes {
        assert!(scope["is_keyless"] == true && scope["scanned_at"].is_string(), "{scope}");
        assert!(scope["stale_reason"].is_null(), "{scope}");
    }
    assert_eq!(rig.unmanaged().await, listed);
    rig.assert_sessions_of(&rig.subject);
    for token in [AZURE_ACCESS_TOKEN, GOOGLE_ACCESS_TOKEN] {
        assert!(rig.clouds.authorizations().contains(&format!("Bearer {token}")), "{token}");
    }
    for action in ["credentials.use", "identity_token.issue"] {
        let entries = rig.items(&format!("audit?action={action}")).await;
        assert_eq!(entries.len(), scopes.len(), "{entries:?}");
        assert!(entries.iter().all(|entry| entry["details"]["phase"] == "inventory"), "{entries:?}");
    }

    rig.trust("unit:another:inventory");
    for scope in rig.scan().await {
        let expected =
            if scope["provider"] == "aws" { "AccessDenied" } else { "The subject of *** is not trusted" };
        assert!(scope["stale_reason"].as_str().is_some_and(|reason| reason.contains(expected)), "{scope}");
    }
    assert_eq!(rig.unmanaged().await, listed);
}

#[tokio::test]
async fn the_task_role_assumes_the_plan_role_and_lists_every_page() {
    let rig = Rig::start().await;
    let mut account = trusting_aws();
    account.as_object_mut().unwrap().remove("oidc_audience");
    let account = rig.register("aws-accounts", account).await;
    rig.sts.role(&plan_role(), TASK_ROLE, account["external_id"].as_str());
    rig.clouds.set_aws(REGION, (0..101).map(|number| queue(&format!("queue-{number}"))).collect());

    let scopes = rig.scan().await;

    assert!(scopes.iter().all(|scope| scope["stale_reason"].is_null()), "{scopes:?}");
    assert_eq!(scopes.iter().filter_map(|scope| scope["asset_count"].as_i64()).sum::<i64>(), 101);
    assert!(!rig.unmanaged().await.is_empty());
    rig.assert_sessions_of(TASK_ROLE);
    assert!(rig.items("audit?action=identity_token.issue").await.is_empty());
}
