//! `input.plumbline.context` in runs and in policy tests.

use http::StatusCode;
use plumbline_core::delivery::gates::{GateKind, GateMode};
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::GatesExt as _;

const ECHO: &str = "package main
deny contains input.plumbline.context.workspace.name if input.resource_changes";

#[tokio::test]
async fn a_run_gives_policies_its_metadata_without_variable_values() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Policy, GateMode::Enforce).await;
    let variables = json!([{ "key": "password", "value": "hunter2-hunter2", "is_secret": true }]);
    let request = json!({ "workspace_id": world.workspace, "command": "plan", "message": "resize", "variables": variables });
    let (status, run) = world.post("runs", request).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");

    let executor = FakeExecutor::start(&world.plane).await;

    let context = &executor.bundle.gates.policies.facts["context"];
    let created_at = chrono::DateTime::parse_from_rfc3339(run["created_at"].as_str().unwrap()).unwrap();
    assert_eq!(context["now_ns"], json!(created_at.timestamp_nanos_opt()));
    assert_eq!(context["business_unit"]["slug"], "default");
    assert_eq!(context["workspace"]["id"], run["workspace_id"]);
    let expected = json!({
        "id": run["id"], "message": "resize", "source": "api", "is_destroy": false, "is_speculative": true,
        "variables": { "password": { "category": "terraform", "sensitive": true } }, "pull_request": null,
    });
    for (key, value) in expected.as_object().unwrap() {
        assert_eq!(context["run"].get(key), Some(value), "{key}");
    }
    assert!(context["run"]["created_by"]["email"].as_str().unwrap().contains('@'), "{context}");
    assert!(!context.to_string().contains("hunter2"));
}

#[tokio::test]
async fn a_policy_test_has_the_context_of_its_run_or_a_sample() {
    let world = WorkspaceFixture::new().await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.bundle.gates.policies.facts, Value::Null, "the policy gate is off");
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    let name = world.run(&run).await["workspace_name"].clone();

    let plan: Value = serde_json::from_str(ADDS_ONE).unwrap();
    for (request, expected) in [
        (json!({ "rego": ECHO, "run_id": run }), name),
        (json!({ "rego": ECHO, "plan_json": plan }), json!("sample")),
    ] {
        assert_eq!(world.post("policies/test", request).await.0, StatusCode::ACCEPTED);
        let found = world.plane.do_short_and_settle().await.unwrap();
        assert_eq!(found["findings"][0]["message"], expected, "{found}");
    }
}
