//! How many statements creating a run and reporting its plan take, counted on the wire.

use plumbline_core::platform::db::{Connect, Db, PgMode};
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use plumbline_tests::wire::Wire;
use serde_json::{Value, json};

/// The statements of the creation and of the plan's callbacks, and the run's status after them.
async fn count(fields: Value, plan: &str, max_risk: Option<&str>) -> ([usize; 2], Value) {
    let mut world = WorkspaceFixture::new().await;
    let wire = Wire::before(&world.plane.database_url).await.unwrap();
    world
        .plane
        .share(Db::new(&Connect { url: wire.url.clone(), pool_size: 1, mode: PgMode::Direct }).unwrap());
    let post = async |path: &str, body: Value| {
        world.plane.call("POST", &format!("/api/v1/{path}"), world.token.as_str(), body).await.2
    };
    if let Some(max_risk) = max_risk {
        post(
            "auto-apply-rules",
            json!({ "name": "all", "selector": { "names": ["*"] }, "max_risk": max_risk }),
        )
        .await;
    }
    let mut request = json!({ "workspace_id": world.workspace, "command": "apply" });
    request.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let (mut least, mut status) = ([usize::MAX; 2], Value::Null);
    // The first run prepares the statements, and any run may record that its user is active.
    for _ in 0..3 {
        wire.take();
        let id = post("runs", request.clone()).await["id"].as_str().unwrap().to_owned();
        let creation = wire.take();
        let executor = FakeExecutor::start(&world.plane).await;
        wire.take();
        executor.plan(plan).await;
        least = [least[0].min(creation), least[1].min(wire.take())];
        status = world.run(&id).await["status"].clone();
        post(&format!("runs/{id}/cancel"), json!({})).await;
    }
    (least, status)
}

#[tokio::test]
async fn creating_a_run_and_reporting_its_plan_take_no_more_statements_than_their_budget() {
    let if_empty = |skips| json!({ "auto_approve_if_no_changes": true, "auto_approve_skip_apply": skips });
    // The budgets are the counts of 0.3.0.
    let cases = [
        (json!({ "command": "plan" }), ADDS_ONE, None, "planned", [11, 54]),
        (json!({}), ADDS_ONE, None, "awaiting_approval", [12, 56]),
        (if_empty(false), NO_CHANGES, None, "applying", [12, 67]),
        (if_empty(true), NO_CHANGES, None, "applied", [13, 85]),
        (json!({}), ADDS_ONE, Some("additive"), "applying", [12, 74]),
        (json!({}), ADDS_ONE, Some("tag_only"), "awaiting_approval", [12, 70]),
    ];
    for (fields, plan, rule, status, budget) in cases {
        let (now, reached) = count(fields.clone(), plan, rule).await;
        assert_eq!(reached, status, "{fields} {rule:?}");
        assert!(now[0] <= budget[0] && now[1] <= budget[1], "{fields} {rule:?}: {now:?}, budget {budget:?}");
    }
}
