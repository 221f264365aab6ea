//! Who gets an early diff, how long it is shown, and when it is suggested.

use plumbline_core::delivery::runs::pipeline::names;

use super::*;

fn diff() -> Value {
    let change = json!({ "address": "a.b", "kind": "resource", "action": "update", "risk": ["in_place"],
                         "attributes": [{ "path": "size", "after": "large" }] });
    json!({ "changes": [change], "omitted": 0 })
}

async fn stored(world: &WorkspaceFixture) -> i64 {
    world.plane.count("SELECT count(early_diff) FROM runs").await
}

#[tokio::test]
async fn only_plans_that_refresh_and_change_code_get_one_and_helm_refuses_the_setting() {
    let world = WorkspaceFixture::new().await;
    let on = world.add_workspace(json!({ "early_diff": true })).await;
    for (workspace, command, options, expected) in [
        (&world.workspace, "plan", json!({}), false),
        (&on, "plan", json!({}), true),
        (&on, "plan", json!({ "refresh": false }), false),
        (&on, "plan", json!({ "refresh_only": true }), false),
        (&on, "drift", json!({}), false),
        (&on, "destroy", json!({}), true),
    ] {
        let run = json!({ "workspace_id": workspace, "command": command, "options": options });
        assert_eq!(world.post("runs", run).await.0, StatusCode::CREATED, "{command} {options}");
        let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
        let bundle = trade(&world.plane, &launch.ticket, &nonce(1)).await.1;
        assert_eq!(bundle["early_diff"], expected, "{command} {options}");
    }

    let chart = json!({ "name": "chart", "environment": "dev", "kind": "helm", "early_diff": true,
                        "repo_url": "https://git.example.com/chart.git" });
    let (status, refusal) = world.post("workspaces", chart).await;
    assert!(status == 422 && refusal.to_string().contains("early_diff"), "{refusal}");
}

#[tokio::test]
async fn it_cannot_be_approved_and_goes_with_the_plan_the_attempt_or_the_run() {
    for ending in ["plan", "retry", "cancel"] {
        let world = WorkspaceFixture::new().await;
        let id = world.trigger("apply").await;
        let path = format!("runs/{id}/early-diff");
        let executor = FakeExecutor::start(&world.plane).await;
        executor.pin().await;
        let empty = json!({ "changes": [], "omitted": 0 });
        assert_eq!(executor.call(Method::PUT, "plan/early-diff", empty).await.0, 422);
        assert_eq!(executor.call(Method::PUT, "plan/early-diff", diff()).await.0, 204);

        let run = world.run(&id).await;
        assert_eq!(
            json!([run["early_diff"], run["status"], run["has_changes"]]),
            json!(["available", "planning", null])
        );
        assert_eq!(world.get(&path).await.1["early_diff"], diff());
        let viewed = world.read_as(&world.plane.user(Role::Viewer).await, &path).await.to_string();
        assert!(viewed.contains("a.b") && !viewed.contains("large"), "{viewed}");
        assert_eq!(world.post(&format!("approvals/{id}/approve"), json!({})).await.0, 409);

        match ending {
            "plan" => assert!(executor.plan(ADDS_ONE).await.0.is_success()),
            "cancel" => assert!(world.post(&format!("runs/{id}/cancel"), json!({})).await.0.is_success()),
            _ => {
                executor.fail("transient", "the host was lost").await;
                world.plane.advance(Duration::from_mins(2)).await;
                FakeExecutor::start(&world.plane).await;
            }
        }

        assert!(executor.call(Method::PUT, "plan/early-diff", diff()).await.0.is_client_error(), "{ending}");
        assert_eq!(
            (stored(&world).await, &world.get(&path).await.1["early_diff"]),
            (0, &Value::Null),
            "{ending}"
        );
    }
}

#[tokio::test]
async fn a_slow_plan_suggests_it_to_admins_until_it_is_on() {
    let world = WorkspaceFixture::new().await;
    let id = world.planned().await;
    world.run_sql("UPDATE runs SET started_at = started_at - interval '2 minutes'").await;
    assert_eq!(world.run(&id).await["early_diff"], Value::Null, "another step was slow");

    let slow = format!(
        "UPDATE run_steps SET started_at = completed_at - interval '1 minute' WHERE name = '{}'",
        names::PLAN
    );
    world.run_sql(&slow).await;
    assert_eq!(world.run(&id).await["early_diff"], "suggested");
    let operator = world.plane.user(Role::Operator).await;
    assert_eq!(world.read_as(&operator, &format!("runs/{id}")).await["early_diff"], Value::Null);

    world.run_sql("UPDATE workspaces SET early_diff = true").await;
    assert_eq!(world.run(&id).await["early_diff"], Value::Null);
}
