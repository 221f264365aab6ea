//! Agent pools as admins manage and assign them.

use std::time::Duration;

use http::StatusCode;
use plumbline_test_support::api::pools::{
    assign_pool, call, edit, pool_path, redeem, text, tickets, update_pool,
};
use plumbline_test_support::executors::claim_and_prepare;
use plumbline_test_support::plane::{TestPlane, slug};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const ACCOUNT: &str = "123456789012";
const SILENCE: Duration = Duration::from_secs(61);

async fn delete(world: &WorkspaceFixture, path: &str) -> (StatusCode, Value) {
    call(world, &world.token, "DELETE", path, None).await
}

fn warns(workspace: &Value, about: &str) -> bool {
    assert!(workspace["id"].is_string(), "{workspace}");
    workspace["warnings"].to_string().contains(about)
}

#[tokio::test]
async fn a_token_is_shown_once_and_a_pool_has_at_most_ten() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    let (secret, tokens) = (text(&pool["token"]["secret"]), format!("{}/tokens", pool_path(&pool)));
    let warning = text(&pool["token"]["warning"]);
    assert!(warning.contains("apply credentials") && warning.contains("Git credentials"));
    assert!(!world.get("pools").await.1.to_string().contains(secret));
    assert!(!format!("{:?}", world.plane.every_row().await).contains(secret));
    for _ in 1..10 {
        assert_eq!(world.post(&tokens, json!({})).await.0, 201);
    }
    assert_eq!(world.post(&tokens, json!({})).await.0, 422);

    let other = world.post("pools", json!({ "name": "other", "with_token": false })).await.1;
    assert_eq!((&other["token"], &other["tokens"]), (&Value::Null, &json!([])));
    let first = text(&pool["token"]["id"]);
    assert_eq!(delete(&world, &format!("{}/tokens/{first}", pool_path(&other))).await.0, 404);
    tickets(&world.plane, &pool).await;
    assert_eq!(delete(&world, &format!("{tokens}/{first}")).await.0, 204);

    assert_eq!(world.post(&tokens, json!({})).await.0, 201);
    let shown = world.get(&pool_path(&pool)).await.1;
    assert_eq!((&shown["agents"][0]["status"], &shown["free_slots"]), (&json!("revoked"), &json!(0)));
    assert!(!shown["tokens"].to_string().contains(first));
}

#[tokio::test]
async fn names_are_validated_and_a_rename_keeps_the_workspaces() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    world.post("pools", json!({ "name": "taken" })).await;
    let long = "a".repeat(33);
    for (name, status) in
        [("", 422), ("none", 422), ("A b", 422), ("-a", 422), (long.as_str(), 422), ("taken", 409)]
    {
        assert_eq!(world.post("pools", json!({ "name": name })).await.0, status, "{name}");
        assert_eq!(update_pool(&world, &pool, json!({ "name": name })).await.0, status, "{name}");
    }

    assert_eq!(update_pool(&world, &pool, json!({ "name": "lab" })).await.1["workspace_count"], 1);

    assert_eq!(world.get("workspaces").await.1["items"][0]["pool"], "lab");
}

#[tokio::test]
async fn a_pool_shows_its_queue_and_agents_and_only_a_silent_agent_can_be_confirmed_stopped() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    let (path, run) = (pool_path(&pool), world.trigger("plan").await);
    let counts = |pool: &Value| json!([pool["agents_online"], pool["free_slots"], pool["queue_length"]]);
    let shown = world.get(&path).await.1;
    assert_eq!((counts(&shown), &shown["oldest_waiting"]["run_id"]), (json!([0, 0, 1]), &json!(run)));

    assert_eq!(redeem(&world.plane, &pool).await.0, 200);
    let shown = world.get(&path).await.1;
    assert_eq!((counts(&shown), &shown["oldest_waiting"]), (json!([1, 1, 0]), &Value::Null));
    let confirm = format!("{path}/agents/{}/confirm-stopped", text(&shown["agents"][0]["id"]));
    assert_eq!(slug(&world.post(&confirm, json!({})).await.1), "agent-online");

    world.plane.advance(SILENCE).await;
    world.run_sql("UPDATE executors SET last_seen_at = plumbline_now()").await;
    assert_eq!(slug(&world.post(&confirm, json!({})).await.1), "agent-online");
    assert_eq!(world.get(&path).await.1["agents"][0]["status"], "offline");

    world.plane.advance(SILENCE).await;
    assert_eq!(world.post(&confirm, json!({})).await.0, 204);
    let agent = world.get(&path).await.1["agents"][0].take();
    assert_eq!((&agent["status"], &agent["executors"]), (&json!("stopped"), &json!(0)));
}

#[tokio::test]
async fn a_run_keeps_its_pool_which_cannot_be_deleted_until_the_run_ends() {
    let world = WorkspaceFixture::new().await;
    let path = pool_path(&assign_pool(&world).await);
    assert_eq!(slug(&delete(&world, &path).await.1), "pool-in-use");
    let run = world.trigger("apply").await;

    let workspace = edit(&world, json!({ "pool": "none" })).await.1;

    assert!(workspace["pool"].is_null() && warns(&workspace, "unfinished runs (1)"), "{workspace}");
    let entries = world.get("audit?action=workspace.update").await.1;
    assert_eq!(entries["items"][0]["details"]["pool"], json!({ "from": "dc", "to": "none" }));
    assert!(claim_and_prepare(&world.plane).await.is_none());
    assert!(text(&delete(&world, &path).await.1["detail"]).contains(&run));
    assert!(world.post(&format!("runs/{run}/cancel"), json!({})).await.0.is_success());
    assert_eq!(delete(&world, &path).await.0, 204);
    assert_eq!(world.run(&run).await["pool"], "dc");
    assert_eq!(world.run(&world.trigger("plan").await).await["pool"], Value::Null);
}

#[tokio::test]
async fn a_changed_pool_or_profile_puts_a_waiting_plan_in_doubt() {
    let world = WorkspaceFixture::new().await;
    let run = world.planned().await;
    assign_pool(&world).await;
    assert_eq!(world.run(&run).await["doubt_codes"], json!(["placement_changed"]));
    edit(&world, json!({ "pool": "none" })).await;
    assert_eq!(world.run(&run).await["doubt_codes"], json!([]));

    edit(&world, json!({ "pool": "dc", "executor_profile": "gpu" })).await;
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, 200);

    let notices = world.run(&run).await["notices"].to_string();
    assert!(notices.contains("still uses `none`") && notices.contains("still uses `default`"), "{notices}");
}

async fn check(plane: &TestPlane, name: &str) -> Value {
    let (token, headers) = (plane.admin_token().await, [("x-business-unit", "default")]);
    let body = plane.call_with("GET", "/api/v1/admin/checks", token.as_str(), None, &headers).await.2;
    body["checks"].as_array().unwrap().iter().find(|check| check["name"] == name).unwrap().clone()
}

#[tokio::test]
async fn a_used_pool_without_an_online_agent_and_a_pause_are_warnings() {
    let world = WorkspaceFixture::new().await;
    let pool = world.post("pools", json!({ "name": "dc" })).await.1;
    assert_eq!(check(&world.plane, "pools").await["status"], "ok");
    assert!(warns(&edit(&world, json!({ "pool": "dc" })).await.1, "no online agent"));
    assert_eq!(check(&world.plane, "pools").await["status"], "warning");

    edit(&world, json!({ "pool": "none" })).await;
    tickets(&world.plane, &pool).await;
    assert!(!warns(&edit(&world, json!({ "pool": "dc" })).await.1, "no online agent"));
    assert_eq!(check(&world.plane, "pools").await["status"], "ok");

    world.trigger("plan").await;
    world.run_sql("UPDATE launch_budget SET paused_at = plumbline_now()").await;
    assert!(text(&check(&world.plane, "pools").await["detail"]).ends_with("waiting runs: 1"));
    assert_eq!(check(&world.plane, "pause").await["status"], "warning");
}

#[tokio::test]
async fn a_run_is_pinned_whichever_statement_inserts_it() {
    let world = WorkspaceFixture::new().await;
    assign_pool(&world).await;
    let run = uuid::Uuid::now_v7().to_string();
    let insert = format!(
        "INSERT INTO runs (id, business_unit_id, workspace_id, command, branch)
         SELECT '{run}', business_unit_id, id, 'plan', 'main' FROM workspaces"
    );

    world.run_sql(&insert).await;

    assert_eq!(world.run(&run).await["pool"], "dc");
}

#[tokio::test]
async fn neither_a_scoped_key_nor_another_business_unit_sends_code_to_a_pool() {
    let world = WorkspaceFixture::new().await;
    assign_pool(&world).await;
    let key = json!({ "name": "scoped", "capability": "admin", "workspace_ids": [world.workspace] });
    let key = world.post("api-keys", key).await.1;
    let path = format!("workspaces/{}", world.workspace);
    for (change, status) in [
        (json!({ "pool": "dc" }), 403),
        (json!({ "pool": "none" }), 403),
        (json!({ "repo_url": "https://git.example.com/other.git" }), 403),
        (json!({ "description": "Storefront" }), 200),
    ] {
        let (actual, body) = call(&world, text(&key["token"]), "PUT", &path, Some(change)).await;
        assert_eq!(actual, status, "{body}");
    }

    super::pool_rows::ensure(&world.plane, world.plane.unit("other").await, super::pool_rows::ID).await;
    for name in ["theirs", "missing", ""] {
        assert_eq!(edit(&world, json!({ "pool": name })).await.0, 422, "{name}");
    }
}

#[tokio::test]
async fn a_profile_that_only_agents_have_cannot_leave_the_pool() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    assert!(warns(&edit(&world, json!({ "executor_profile": "gpu" })).await.1, "no agent"));
    tickets(&world.plane, &pool).await;
    assert!(!warns(&edit(&world, json!({ "executor_profile": "gpu" })).await.1, "no agent"));

    assert_eq!(edit(&world, json!({ "pool": "none" })).await.0, 422);
    assert_eq!(edit(&world, json!({ "pool": "none", "executor_profile": "default" })).await.0, 200);
}

#[tokio::test]
async fn assigning_a_pool_warns_of_an_account_that_trusts_only_the_executor_role() {
    let world = WorkspaceFixture::new().await;
    world.post("pools", json!({ "name": "dc" })).await;
    let role = format!("arn:aws:iam::{ACCOUNT}:role/plumbline");
    let account =
        json!({ "account_id": ACCOUNT, "name": "main", "plan_role_arn": role, "apply_role_arn": role });
    let (status, created) = world.post("aws-accounts", account).await;
    assert_eq!(status, 201, "{created}");
    let change = json!({ "pool": "dc", "aws_account_id": ACCOUNT, "region": "us-east-1" });

    assert!(warns(&edit(&world, change.clone()).await.1, "workload identity"));

    world.run_sql("UPDATE aws_accounts SET oidc_audience = 'sts.amazonaws.com'").await;
    assert!(!warns(&edit(&world, change).await.1, "workload identity"));
}

#[tokio::test]
async fn a_promotion_copies_the_pool_unless_it_would_get_other_credentials() {
    let world = WorkspaceFixture::new().await;
    assign_pool(&world).await;
    let path = format!("environments/{}/promote", world.workspace);
    let (status, problem) = world.post(&path, json!({ "branch": "main", "aws_account_id": ACCOUNT })).await;
    assert!(status == 422 && problem.to_string().contains("agent pool dc"), "{problem}");

    let promotion = world.post(&path, json!({ "branch": "main" })).await.1;

    assert_eq!(promotion["shared_with_source"], json!(["pool"]));
    assert_eq!(world.run(text(&promotion["run_id"])).await["pool"], "dc");
}
