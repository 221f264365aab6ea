//! State checks of a real repository, with fake executors.

use std::time::Duration;

use http::{Method, StatusCode};
use plumbline_core::formats::protocol::Bundle;
use plumbline_core::formats::protocol::state_checks::StateReport;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{self, ACCOUNT};
use plumbline_test_support::api::issuer_keys::{AUDIENCE, served_plane, token_of, trusting_aws, verify};
use plumbline_test_support::executors::{FakeExecutor, claim_and_prepare, nonce, trade};
use plumbline_test_support::fake_agent::FakeAgent;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

use super::imports::push;
use crate::api::smart_http::{GitServer, Repository};

const OTHER_ACCOUNT: &str = "210987654321";

/// A discovery of `app` and `dns` in one AWS account, and `web` in another.
struct Discovered {
    world: WorkspaceFixture,
    repository: Repository,
    server: GitServer,
    task: Value,
}

impl Discovered {
    async fn new() -> Self {
        let with_keys = |id: &str| {
            let mut account = cloud_accounts::aws();
            account["access_key_id"] = format!("AKIA{id}ABCD").into();
            account
        };
        Self::on(super::plane().await, with_keys).await
    }

    /// `credentials` returns the request that registers an account, except for its ID and name.
    async fn on(plane: TestPlane, credentials: impl Fn(&str) -> Value) -> Self {
        let world = WorkspaceFixture::on(plane).await;
        let files = ["app/main.tf", "dns/main.tf", "web/main.tf"];
        let repository = Repository::with(&files);
        push(&repository, |work| {
            for file in files {
                let code = format!(
                    "terraform {{\nbackend \"s3\" {{\nbucket = \"states\"\nkey = \"{file}state\"\n}}\n}}\n"
                );
                std::fs::write(work.join(file), code).unwrap();
            }
        });
        for id in [ACCOUNT, OTHER_ACCOUNT] {
            let mut account = credentials(id);
            (account["account_id"], account["name"]) = (id.into(), format!("account-{id}").into());
            assert_eq!(world.post("aws-accounts", account).await.0, StatusCode::CREATED);
        }
        let server = GitServer::serve(&repository, None).await;
        let assignments = [("app", ACCOUNT), ("dns", ACCOUNT), ("web", OTHER_ACCOUNT)]
            .map(|(pattern, id)| json!({ "pattern": pattern, "aws_account_id": id }));
        let request = json!({ "repo_url": server.url, "assignments": assignments });
        let task = world.post("workspaces/discover", request).await.1["task_id"].take();
        assert_eq!(world.plane.do_short_and_settle().await.unwrap()["can_check_states"], true);
        Self { world, repository, server, task }
    }

    async fn start(&self, pool: Option<&str>) -> String {
        let request = json!({ "discovery_task_id": self.task, "pool": pool });
        let (status, check) = self.world.post("state-checks", request).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{check}");
        check["id"].as_str().unwrap().to_owned()
    }

    async fn is_finished(&self, check: &str) -> bool {
        self.world.get(&format!("state-checks/{check}")).await.1["is_finished"].as_bool().unwrap()
    }

    /// Requires that a discovery with the check reports each candidate as unchecked, with its cause.
    async fn assert_unchecked(&self, check: &str, causes: [&str; 3]) {
        let request = json!({ "repo_url": self.server.url, "state_check_id": check });
        let found = self.world.plane.short("/api/v1/workspaces/discover", &self.world.token, request).await;
        for (at, cause) in causes.into_iter().enumerate() {
            let state = &found["candidates"][at]["state_check"];
            assert_eq!(state["status"], "unchecked", "{found}");
            assert!(state["reason"].as_str().unwrap().contains(cause), "{state}");
        }
    }

    /// Returns the number of workspaces that remain, including hidden ones.
    async fn sweep_after(&mut self, minutes: u64) -> i64 {
        let plane = &self.world.plane;
        plane.advance(Duration::from_mins(minutes)).await;
        let reports = run_sweeps(&plane.as_function(Function::Reconciler), &FakeLauncher::default()).await;
        assert!(reports.iter().all(|report| report.outcome.is_ok()), "{reports:?}");
        self.world.token = plane.user(Role::Admin).await;
        plane
            .db()
            .conn()
            .await
            .unwrap()
            .query_one("SELECT count(*) FROM workspaces", &[])
            .await
            .unwrap()
            .get(0)
    }
}

async fn report(executor: &FakeExecutor<'_>) -> StatusCode {
    executor.call(Method::POST, "state-check", json!(StateReport::default())).await.0
}

#[tokio::test]
async fn each_account_gets_one_executor_and_the_last_report_finishes_the_check() {
    let discovered = Discovered::new().await;
    let (plane, check) = (&discovered.world.plane, discovered.start(None).await);

    for (account, directories) in [(ACCOUNT, vec!["app", "dns"]), (OTHER_ACCOUNT, vec!["web"])] {
        assert!(!discovered.is_finished(&check).await);
        let (_, launch) = claim_and_prepare(plane).await.unwrap();
        let (_, bundle) = trade(plane, &launch.ticket, &nonce(1)).await;
        assert_eq!(bundle["aws"]["keys"]["access_key_id"], format!("AKIA{account}ABCD"));
        let bundle: Bundle = serde_json::from_value(bundle).unwrap();
        let probes = bundle.state_check.clone().unwrap().probes.into_iter();
        assert_eq!(Vec::from_iter(probes.map(|probe| probe.directory)), directories);
        let promote = format!("runs/{}/promote", bundle.run_id);
        assert_eq!(report(&FakeExecutor::traded(plane, launch, bundle)).await, StatusCode::NO_CONTENT);
        assert_eq!(discovered.world.post(&promote, json!({})).await.1["field"], "workspace_id");
    }

    assert!(discovered.is_finished(&check).await);
    assert!(claim_and_prepare(plane).await.is_none());
}

#[tokio::test]
async fn every_executor_of_a_check_has_the_same_token_subject() {
    let keyless = |id: &str| serde_json::from_str(&trusting_aws().to_string().replace(ACCOUNT, id)).unwrap();
    let discovered = Discovered::on(served_plane().await, keyless).await;
    let plane = &discovered.world.plane;
    let subject = format!("unit:{}:state-check", plane.unit("default").await);
    discovered.start(None).await;

    for _ in [ACCOUNT, OTHER_ACCOUNT] {
        let executor = FakeExecutor::start(plane).await;
        let claims = verify(&plane.deps.public_url, &token_of(&executor).await, AUDIENCE).await.unwrap();
        assert_eq!((&claims["sub"], &claims["phase"]), (&json!(subject), &json!("plan")));
        assert_eq!(report(&executor).await, StatusCode::NO_CONTENT);
    }
}

#[tokio::test]
async fn a_check_in_a_pool_runs_only_on_its_agents() {
    let mut discovered = Discovered::new().await;
    let (_, pool) = discovered.world.post("pools", json!({ "name": "lab" })).await;
    let agent = FakeAgent::register(&discovered.world.plane, &pool["token"], 2).await;

    let check = discovered.start(Some("lab")).await;

    assert!(claim_and_prepare(&discovered.world.plane).await.is_none());
    for _ in 0..2 {
        assert_eq!(report(&agent.start().await).await, StatusCode::NO_CONTENT);
    }
    assert!(discovered.is_finished(&check).await);
    assert_eq!(discovered.sweep_after(2).await, 1);
}

#[tokio::test]
async fn an_old_or_failed_executor_leaves_its_cause_until_the_check_expires() {
    let mut discovered = Discovered::new().await;
    let (plane, check) = (&discovered.world.plane, discovered.start(None).await);

    let (_, launch) = claim_and_prepare(plane).await.unwrap();
    let old = json!({ "protocol": 1, "ticket": launch.ticket, "nonce": nonce(1) });
    assert!(plane.call("POST", "/executor/v1/trade", None, old).await.0.is_client_error());
    FakeExecutor::start(plane).await.fail("permanent", "the clone failed").await;

    for (minutes, workspaces) in [(0, 3), (2, 1)] {
        assert_eq!(discovered.sweep_after(minutes).await, workspaces);
        assert!(discovered.is_finished(&check).await);
        discovered
            .assert_unchecked(&check, ["protocol version 1", "protocol version 1", "the clone failed"])
            .await;
    }
    discovered.sweep_after(24 * 60).await;
    assert_eq!(discovered.world.get(&format!("state-checks/{check}")).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn an_overdue_check_finishes() {
    let mut discovered = Discovered::new().await;
    let check = discovered.start(None).await;
    discovered.sweep_after(25).await;
    assert!(!discovered.is_finished(&check).await);

    discovered.sweep_after(6).await;

    assert!(discovered.is_finished(&check).await);
    discovered.assert_unchecked(&check, ["time limit"; 3]).await;
}

#[tokio::test]
async fn the_check_of_another_commit_or_business_unit_is_refused() {
    let discovered = Discovered::new().await;
    let WorkspaceFixture { plane, token, .. } = &discovered.world;
    let request =
        json!({ "repo_url": discovered.server.url, "state_check_id": discovered.start(None).await });
    let assert_refused = async |token: &str| {
        for path in ["/api/v1/workspaces/discover", "/api/v1/workspaces/import"] {
            post(plane, token, path, request.clone()).await;
            let failure = plane.do_short_and_settle().await.unwrap_err();
            assert!(failure.why().contains("check the states again"), "{failure:?}");
        }
    };

    let outsider = plane.member(plane.unit("other-unit").await, Role::Admin).await;
    assert_refused(&outsider).await;
    let (_, problem) =
        post(plane, &outsider, "/api/v1/state-checks", json!({ "discovery_task_id": discovered.task })).await;
    assert_eq!(problem["field"], "discovery_task_id");

    push(&discovered.repository, |work| std::fs::write(work.join("README.md"), "").unwrap());
    assert_refused(token).await;
}

#[tokio::test]
async fn an_ordinary_run_cannot_send_the_report() {
    let world = WorkspaceFixture::new().await;
    let run = world.trigger("plan").await;

    assert_eq!(report(&FakeExecutor::start(&world.plane).await).await, StatusCode::NOT_FOUND);

    assert_eq!(world.status(&run).await, "running");
}

#[tokio::test]
async fn a_credential_in_the_backend_settings_is_refused_and_not_stored() {
    let Discovered { world, task, .. } = Discovered::new().await;
    let request =
        |name: &str, value: &str| json!({ "discovery_task_id": task, "backend_config": { name: value } });
    let before = world.plane.every_row().await;

    for (name, value) in [
        ("secret_key", "hunter2"),
        ("sas_token", "hunter2"),
        ("endpoint", "https://a:hunter2@s3.example.com"),
    ] {
        let (status, problem) = world.post("state-checks", request(name, value)).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!("backend_config")),
            "{name}"
        );
        assert!(!problem.to_string().contains("hunter2"));
    }

    assert_eq!(world.plane.every_row().await, before);
    assert_eq!(world.post("state-checks", request("bucket", "states")).await.0, StatusCode::ACCEPTED);
}
