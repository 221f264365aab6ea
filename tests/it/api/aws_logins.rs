//! A user's AWS login as the credentials of an account.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, Desk, MARK, aws};
use plumbline_test_support::executors::{
    ADDS_ONE, FakeExecutor, NO_CHANGES, claim_and_prepare, nonce, trade,
};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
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
        run_sweeps(&desk.plane.as_function(Function::Reconciler), &FakeLauncher::default()).await;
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

/// Uploads a login that lasts this long, and returns the response.
async fn upload(desk: &Desk, minutes: u64) -> Value {
    let mut login = login();
    login["expires_at"] = json!(chrono::Utc::now() + Duration::from_secs(minutes * 60));
    let (status, _, saved) = desk.call("PUT", "aws-logins", login).await;
    assert_eq!(status, StatusCode::OK, "{saved}");
    saved
}

#[tokio::test]
async fn a_short_login_keeps_a_plan_waiting_and_never_begins_an_apply() {
    let desk = Desk::new().await;
    assert!(upload(&desk, 15).await["warning"].as_str().unwrap().contains("give the account roles"));
    let own = json!({ "aws_account_id": OWN });
    let profile = json!({ "aws_profiles": { "dns": OWN } });
    // The login's minutes when the apply begins, and whether it does.
    for (name, link, minutes, begins) in [("own", own, 25, true), ("profile", profile, 15, false)] {
        upload(&desk, 29).await;
        let workspace = desk.workspace(name, link).await.2;
        let run =
            desk.call("POST", "runs", json!({ "workspace_id": workspace["id"], "command": "apply" })).await.2;
        let path = format!("runs/{}", run["id"].as_str().unwrap());
        FakeExecutor::start(&desk.plane).await.plan(ADDS_ONE).await;
        let approval = format!("approvals/{}/approve", run["id"].as_str().unwrap());
        let approve = async || desk.call("POST", &approval, json!({})).await;

        let (status, _, refused) = approve().await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{refused}");
        assert!(refused.to_string().contains("less than 30 minutes left"), "{refused}");
        assert_eq!(upload(&desk, 120).await["warning"], Value::Null);
        let (status, _, approved) = approve().await;
        assert!(status.is_success(), "{approved}");

        upload(&desk, minutes).await;
        let executor = FakeExecutor::start(&desk.plane).await;
        assert_eq!(executor.begin_apply().await.0.is_success(), begins, "{name}");
        let run = desk.call("GET", &path, None).await.2;
        assert_eq!(
            run["error"].as_str().is_some_and(|error| error.contains("minutes left")),
            !begins,
            "{run}"
        );
    }
}

#[tokio::test]
async fn a_login_that_replaces_a_longer_one_warns() {
    let desk = Desk::new().await;
    upload(&desk, 240).await;
    for (minutes, is_short) in [(120, false), (15, true)] {
        let warning = upload(&desk, minutes).await["warning"].to_string();
        assert!(warning.contains("replaces a longer one"), "{warning}");
        assert_eq!(warning.contains("minutes left"), is_short, "{warning}");
    }
}

#[tokio::test]
async fn roles_end_a_login_that_has_not_expired() {
    let desk = Desk::new().await;
    upload(&desk, 120).await;
    let account = desk.call("GET", "aws-accounts", None).await.2;
    let path = format!("aws-accounts/{}", account["items"][0]["id"].as_str().unwrap());
    let renamed = desk.call("PUT", &path, json!({ "name": "payments" })).await.2;
    assert_eq!(renamed["access_key_id"]["configured"], true, "{renamed}");

    let role = format!("arn:aws:iam::{OWN}:role/runs");
    let updated = desk.call("PUT", &path, json!({ "plan_role_arn": role, "apply_role_arn": role })).await.2;
    assert_eq!(updated["access_key_id"]["configured"], false, "{updated}");
    assert_eq!(desk.call("GET", "aws-logins", None).await.2["items"], json!([]));

    desk.plane.advance(Duration::from_secs(3 * 3600)).await;
    let workspace = desk.workspace("net", json!({ "aws_account_id": OWN })).await.2;
    desk.call("POST", "runs", json!({ "workspace_id": workspace["id"], "command": "plan" })).await;
    let aws = FakeExecutor::start(&desk.plane).await.bundle.aws.unwrap();
    assert_eq!((aws.keys, aws.role.unwrap().role_arn), (None, role));
}
