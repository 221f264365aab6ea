//! Plans that are submitted to a policy test.

use serde_json::json;

use super::stage::SecretScanFixture;

/// Keeps the next test in the queue, so that the key rotation finds its plan.
const DELAY_TESTS: &str = "
    CREATE FUNCTION delay_task() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN NEW.run_after := NEW.run_after + make_interval(days => 1); RETURN NEW; END';
    CREATE TRIGGER delay_task BEFORE INSERT ON tasks
        FOR EACH ROW WHEN (NEW.kind = 'policy_test') EXECUTE FUNCTION delay_task()";

/// Runs a policy that prints a sensitive value, and leaves a second test queued.
pub async fn submitted_plans(stage: &SecretScanFixture) {
    let change = json!({ "actions": ["create"], "after_sensitive": { "password": true },
        "after": { "password": stage.plant("TestPolicies.plan_json", "a sensitive attribute") } });
    let request = json!({
        "plan_json": { "format_version": "1.2", "resource_changes": [{ "address": "a.b", "change": change }] },
        "rego": "package main\ndeny contains sprintf(\"%v\", [input.resource_changes[0].change.after])",
    });
    let done = stage.tried(&stage.post("policies/test", request.clone()).await).await;
    assert_eq!(done["result"]["findings_total"], 1, "{done}");

    stage.db().conn().await.unwrap().batch(DELAY_TESTS).await.unwrap();
    stage.post("policies/test", request).await;
    stage.db().conn().await.unwrap().batch("DROP FUNCTION delay_task CASCADE").await.unwrap();
}
