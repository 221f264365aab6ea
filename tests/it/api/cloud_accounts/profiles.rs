//! Further AWS accounts of a workspace, as named profiles.

use http::StatusCode;
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, Desk, MARK, aws};
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, nonce, trade};
use serde_json::{Value, json};

const DNS: &str = "222222222222";

fn role(name: &str) -> String {
    format!("arn:aws:iam::{DNS}:role/{name}")
}

/// A workspace in [`ACCOUNT`] with the profile `dns`. Returns its ID and the path of the profile's account.
async fn linked(desk: &Desk) -> (String, String) {
    desk.register("aws-accounts", aws()).await;
    let mut new = aws();
    (new["account_id"], new["name"]) = (json!(DNS), json!("dns"));
    (new["plan_role_arn"], new["apply_role_arn"]) = (json!(role("plan")), json!(role("apply")));
    let account = desk.register("aws-accounts", new).await;
    let workspace = desk.workspace("net", json!({ "aws_account_id": ACCOUNT })).await.2;
    let id = workspace["id"].as_str().unwrap().to_owned();
    let (status, workspace) = link(desk, &id, json!({ "dns": DNS })).await;
    assert_eq!((status, &workspace["aws_profiles"]), (StatusCode::OK, &json!({ "dns": DNS })), "{workspace}");
    (id, format!("aws-accounts/{}", account["id"].as_str().unwrap()))
}

async fn link(desk: &Desk, id: &str, profiles: Value) -> (StatusCode, Value) {
    let path = format!("workspaces/{id}/aws-profiles");
    let (status, _, body) = desk.call("PUT", &path, json!({ "aws_profiles": profiles })).await;
    (status, body)
}

#[tokio::test]
async fn a_link_is_checked_audited_and_found_by_account_and_protects_the_account() {
    let desk = Desk::new().await;
    let (id, account) = linked(&desk).await;

    for wrong in [json!({ "other": "999999999999" }), json!({ "a]\n[b": DNS }), json!({ "default": DNS })] {
        assert_eq!(link(&desk, &id, wrong).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    }
    let audited = &desk.entries("workspace.update").await[0]["details"]["aws_profiles"];
    assert_eq!(audited, &json!({ "from": {}, "to": { "dns": DNS } }));
    assert_eq!(
        desk.call("GET", &format!("workspaces?aws_account_id={DNS}"), None).await.2["items"][0]["id"],
        id
    );
    assert_eq!(desk.call("DELETE", &account, None).await.0, StatusCode::CONFLICT);

    let (_, workspace) = link(&desk, &id, json!({ "default": ACCOUNT, "dns": null })).await;
    assert_eq!(workspace["aws_profiles"], json!({ "default": ACCOUNT }));
    assert_eq!(desk.call("DELETE", &account, None).await.0, StatusCode::NO_CONTENT);
}

#[tokio::test]
async fn each_phase_gets_its_role_in_every_account_and_the_links_cannot_change_in_between() {
    let desk = Desk::new().await;
    let (id, _) = linked(&desk).await;
    let run = desk.call("POST", "runs", json!({ "workspace_id": id, "command": "apply" })).await.2;
    let profile = async |executor: &FakeExecutor<'_>| {
        trade(&desk.plane, &executor.launch.ticket, &nonce(1)).await.1["aws_profiles"][0].take()
    };

    let planner = FakeExecutor::start(&desk.plane).await;
    let planning = profile(&planner).await;
    assert_eq!([&planning["profile"], &planning["role"]["role_arn"]], [&json!("dns"), &json!(role("plan"))]);
    assert_eq!(planner.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(link(&desk, &id, json!({ "dns": ACCOUNT })).await.0, StatusCode::CONFLICT);
    let approve = format!("approvals/{}/approve", run["id"].as_str().unwrap());
    assert_eq!(desk.call("POST", &approve, json!({})).await.0, StatusCode::OK);
    let applier = FakeExecutor::start(&desk.plane).await;

    assert_eq!(profile(&applier).await["role"]["role_arn"], role("apply"));
    let entries = desk.entries("credentials.use").await;
    assert_eq!(entries.iter().filter(|entry| entry["resource_id"] == DNS).count(), 2);
    assert!(!desk.dump().await.contains(MARK));
}
