//! The overview of a business unit.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::tenants::Foreign;

const LISTS: [&str; 5] = ["awaiting_approval", "failed", "active", "blocked", "drifted"];

/// The total of a list and the IDs of its items.
fn summary(list: &Value) -> Value {
    let ids: Vec<&Value> = list["items"].as_array().unwrap().iter().map(|item| &item["id"]).collect();
    json!([list["total"], ids])
}

async fn failed_run(world: &WorkspaceFixture) -> String {
    let run = world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await.fail("permanent", "broken").await;
    run
}

#[tokio::test]
async fn a_failure_is_listed_until_the_workspace_runs_again() {
    let world = WorkspaceFixture::new().await;
    let failed = failed_run(&world).await;
    let overview = world.read_as(&world.token, "overview").await;
    assert_eq!(summary(&overview["failed"]), json!([1, [failed]]));
    assert_eq!(overview["failed"]["items"][0]["workspace_name"], "net");

    let planned = world.planned().await;
    let overview = world.read_as(&world.token, "overview").await;
    assert_eq!(summary(&overview["failed"]), json!([0, []]));
    assert_eq!(summary(&overview["awaiting_approval"]), json!([1, [planned]]));
    assert_eq!(
        (&overview["workspaces"], &overview["runs"], &overview["applied"]),
        (&json!(1), &json!(2), &json!(false))
    );
}

#[tokio::test]
async fn a_run_is_active_until_it_is_applied() {
    let world = WorkspaceFixture::new().await;
    let (run, executor) = world.applying().await;
    assert_eq!(summary(&world.read_as(&world.token, "overview").await["active"]), json!([1, [run]]));

    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);

    let overview = world.read_as(&world.token, "overview").await;
    assert_eq!((&overview["active"]["total"], &overview["applied"]), (&json!(0), &json!(true)));
}

#[tokio::test]
async fn a_list_has_its_ten_newest_items_and_the_full_total() {
    let world = WorkspaceFixture::new().await;
    let mut ids = Vec::new();
    for _ in 0..10 {
        ids.push(world.add_workspace(json!({})).await);
    }
    ids.reverse();
    world
        .run_sql(
            "UPDATE workspaces SET drift_status = 'drifted', blocked_at = now(), blocked_reason = 'lost'",
        )
        .await;

    let overview = world.read_as(&world.token, "overview").await;

    assert_eq!(summary(&overview["drifted"]), json!([11, ids]));
    assert_eq!(summary(&overview["blocked"]), json!([11, ids]));
}

#[tokio::test]
async fn other_units_and_scoped_keys_see_nothing_of_other_workspaces() {
    let world = WorkspaceFixture::new().await;
    world.planned().await;
    let world = WorkspaceFixture { workspace: world.add_workspace(json!({})).await, ..world };
    failed_run(&world).await;
    let world = WorkspaceFixture { workspace: world.add_workspace(json!({})).await, ..world };
    world.trigger("plan").await;
    world
        .run_sql(
            "UPDATE workspaces SET drift_status = 'drifted', blocked_at = now(), blocked_reason = 'lost'",
        )
        .await;
    let key = world.scoped_key(&world.add_workspace(json!({})).await).await;
    let stranger = world.plane.member(world.plane.unit("other").await, Role::Admin).await;

    let own = world.read_as(&world.token, "overview").await;
    assert!(LISTS.iter().all(|list| own[*list]["total"] != 0), "{own}");
    for (token, workspaces, members) in [(&key, 1, 0), (&stranger, 0, 1)] {
        let overview = world.read_as(token, "overview").await;
        for list in LISTS {
            assert_eq!(summary(&overview[list]), json!([0, []]), "{list}");
        }
        let counts = json!([overview["workspaces"], overview["members"], overview["runs"]]);
        assert_eq!(counts, json!([workspaces, members, 0]));
    }
}

#[tokio::test]
async fn only_superadmins_see_why_a_rollout_halted() {
    let unit = Foreign::start().await;
    let plane = unit.plane();
    let halt = "UPDATE services SET rollout_state = 'halted', rollout_reason = 'upgrade failed'";
    plane.db().conn().await.unwrap().batch(halt).await.unwrap();

    let callers =
        [(plane.admin_token().await, json!("upgrade failed")), (plane.user(Role::Admin).await, Value::Null)];
    for (token, reason) in callers {
        let (_, _, overview) = plane.call("GET", "/api/v1/overview", token.as_str(), None).await;
        assert!(overview["halted_rollouts"][0]["service"].is_string(), "{overview}");
        assert_eq!(overview["halted_rollouts"][0]["reason"], reason);
    }
}
