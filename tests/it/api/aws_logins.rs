//! A user's AWS login as the credentials of an account.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::orchestration::sweeps;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, Desk, MARK, aws};
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES, claim_and_prepare, nonce, trade};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use serde_json::{Value, json};

const OWN: &str = "555555555555";

pub(crate) fn login() -> Value {
    json!({
        "account_id": OWN, "region": "eu-west-1", "access_key_id": "ASIA0123456789ABCDEF", "secret_access_key": MARK,
        "session_token": format!("{MARK}-token"), "endpoints": { "AWS_ENDPOINT_URL": "http://127.0.0.1:1" },
    })
}

#[tokio::test]
async fn an_expired_login_loses_its_keys_and_fails_runs_until_it_is_renewed() {
    let desk = Desk::new().await;
    let mut short = login();
    short["expires_at"] = json!(chrono::Utc::now() + Duration::from_secs(120));
    assert_eq!(desk.call("PUT", "aws-logins", short).await.0, StatusCode::OK);
    let workspace = desk.workspace("net", json!({ "aws_account_id": OWN })).await.2;
    let plan = json!({ "workspace_id": workspace["id"], "command": "plan" });

    for (seconds, has_keys) in [(0, true), (180, false)] {
        desk.plane.advance(Duration::from_secs(seconds)).await;
        Box::pin(sweeps::run_all(&desk.plane.as_function(Function::Reconciler), &FakeLauncher::default()))
            .await;
        let row =
            desk.plane.db().conn().await.unwrap().query_one("SELECT has_keys FROM aws_accounts", &[]).await;
        assert_eq!(row.unwrap().get::<_, bool>(0), has_keys);
    }
    assert_eq!(desk.call("GET", "aws-logins", None).await.2["items"][0]["is_expired"], true);
    let run = desk.call("POST", "runs", plan.clone()).await.2;
    let (_, launch) = claim_and_prepare(&desk.plane).await.unwrap();
    trade(&desk.plane, &launch.ticket, &nonce(1)).await;
    let run = desk.call("GET", &format!("runs/{}", run["id"].as_str().unwrap()), None).await.2;
    assert!(run["error"].as_str().is_some_and(|error| error.contains("login expired")), "{run}");

    assert_eq!(desk.call("PUT", "aws-logins", login()).await.0, StatusCode::OK);
    desk.call("POST", "runs", plan).await;
    let executor = FakeExecutor::start(&desk.plane).await;
    assert_eq!(json!(executor.bundle.aws)["keys"]["session_token"], login()["session_token"]);
    executor.plan(NO_CHANGES).await;
    assert!(!desk.dump().await.contains(MARK));
}

#[tokio::test]
async fn a_login_is_validated_and_never_replaces_lasting_credentials() {
    let desk = Desk::new().await;
    desk.register("aws-accounts", aws()).await;
    for (field, value, status) in [
        ("account_id", json!(ACCOUNT), 409),
        ("expires_at", json!("2020-01-01T00:00:00Z"), 422),
        ("session_token", json!("a\n[default]"), 422),
        ("endpoints", json!({ "HTTPS_PROXY": "http://127.0.0.1:1" }), 422),
    ] {
        let mut body = login();
        body[field] = value;
        assert_eq!(desk.call("PUT", "aws-logins", body).await.0, status, "{field}");
    }
    assert_eq!(desk.call("GET", "aws-logins", None).await.2["items"], json!([]));
}
