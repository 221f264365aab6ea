//! Approval rules that select workspaces by name and tag.

use http::StatusCode;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const RULES: &str = "approval-rules";

async fn send(world: &WorkspaceFixture, method: &str, path: &str, body: Value) -> (StatusCode, Value) {
    let (path, any) = (format!("/api/v1/{path}"), [("if-match", "*")]);
    let (status, _, answer) = world.plane.call_with(method, &path, world.token.as_str(), body, &any).await;
    (status, answer)
}

async fn edit(world: &WorkspaceFixture, method: &str, path: &str, body: Value) -> Value {
    let (status, answer) = send(world, method, path, body).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    answer
}

/// A workspace `net` in `dev`, its waiting run, and the path of a rule that excludes the run's author.
async fn waiting(selector: Value) -> (WorkspaceFixture, String, String) {
    let world = WorkspaceFixture::new().await;
    let rule = json!({ "name": "other", "risk_min": "no_op", "not_author": true, "selector": selector });
    let (status, rule) = world.post(RULES, rule).await;
    assert_eq!(status, StatusCode::CREATED, "{rule}");
    let run = world.planned().await;
    (world, run, format!("{RULES}/{}", rule["id"].as_str().unwrap()))
}

/// Whether the rule covers the run. Its standing, the author's waiting list, auto-apply and the rule's warning must agree.
async fn is_covered(world: &WorkspaceFixture, run: &str) -> bool {
    let automatic = json!({ "name": "all", "selector": { "names": ["*"] }, "max_risk": "additive" });
    let views = [
        world.get(&format!("runs/{run}/approvals")).await.1["rules"] != json!([]),
        world.get("approvals").await.1["for_me"] == 0,
        world.post("auto-apply-rules/dry-run", automatic).await.1.to_string().contains("approval rule"),
        world.get(RULES).await.1["items"][0]["mismatch"].is_null(),
    ];
    assert_eq!(views, [views[0]; 4]);
    views[0]
}

#[tokio::test]
async fn a_rule_covers_the_workspaces_that_match_all_of_its_limits() {
    let (world, run, rule) = waiting(json!({ "tags": { "tier": "1" } })).await;
    assert!(!is_covered(&world, &run).await);
    assert_eq!(world.get(&rule).await.1["mismatch"], "none has tag tier=1");
    edit(&world, "PUT", &format!("workspaces/{}", world.workspace), json!({ "tags": { "tier": "1" } })).await;
    assert!(is_covered(&world, &run).await);
    let (status, problem) = world.post(&format!("approvals/{run}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::CONFLICT, "{problem}");

    for (change, expected) in [
        (json!({ "selector": { "names": ["db-*"] } }), false),
        (json!({ "selector": { "names": ["db-*", "n*"], "environments": ["dev", "qa"] } }), true),
        (json!({ "selector": { "names": ["n*"] }, "environment": "qa" }), false),
        (json!({ "environment": "dev" }), true),
        (json!({ "selector": null }), true),
    ] {
        edit(&world, "PATCH", &rule, change.clone()).await;
        assert_eq!(is_covered(&world, &run).await, expected, "{change}");
    }
    let (_, log) = world.get("audit?action=approval_rule.update").await;
    let details = &log["items"][0]["details"];
    assert_eq!(
        json!([details["before"]["selector"], details["after"]["selector"]]),
        json!([{ "names": ["n*"] }, null])
    );
}

#[tokio::test]
async fn a_guess_a_name_that_an_author_chose_and_a_rename_lift_no_rule() {
    let selector = json!({ "names": ["*-billing"], "environments": ["dev"] });
    let (world, run, rule) = waiting(selector.clone()).await;
    assert!(!is_covered(&world, &run).await);
    world.run_sql("UPDATE workspaces SET environment_guessed = true, selector_name = 'n*'").await;
    assert!(is_covered(&world, &run).await);
    for (restricts, expected) in [(true, 1), (false, 0)] {
        let (_, preview) =
            world.post("selectors/preview", json!({ "selector": selector, "restricts": restricts })).await;
        assert_eq!(preview["workspace_count"], expected, "{preview}");
    }

    edit(&world, "PATCH", &rule, json!({ "selector": null, "workspace_id": world.workspace })).await;
    edit(&world, "PUT", &format!("workspaces/{}", world.workspace), json!({ "name": "renamed" })).await;
    assert!(is_covered(&world, &run).await);
}

#[tokio::test]
async fn an_invalid_or_misspelled_selector_is_refused() {
    let (world, _, rule) = waiting(json!({ "environments": ["dev"] })).await;
    let new = |field: &str, value: Value| json!({ "name": "new", "risk_min": "no_op", field: value });
    for (method, path, body, field) in [
        ("POST", RULES, new("selector", json!({})), "selector"),
        ("POST", RULES, new("selectors", json!({ "names": ["net"] })), "selectors"),
        ("PATCH", rule.as_str(), json!({ "selector": { "names": ["net@dev"] } }), "selector.names"),
        ("PATCH", rule.as_str(), json!({ "environment": "prod" }), "environment"),
    ] {
        let (status, problem) = send(&world, method, path, body).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{problem}"
        );
    }
}

#[tokio::test]
async fn a_workspace_scoped_key_sees_only_selectors_that_cover_its_workspaces() {
    let (world, _, _) = waiting(json!({ "names": ["net"] })).await;
    let other = world.add_workspace(json!({})).await;
    for (workspace, expected) in [(&world.workspace, 1), (&other, 0)] {
        let listed = world.read_as(&world.scoped_key(workspace).await, RULES).await;
        assert_eq!(listed["items"].as_array().unwrap().len(), expected, "{listed}");
    }
}
