//! Deletion protection, and the ways out of a deletion that fails.

use std::time::Duration;

use http::StatusCode;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::instances::world::CatalogFixture;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const DAY: Duration = Duration::from_secs(86_400);

async fn delete(world: &CatalogFixture, id: &str) -> u16 {
    world.call("DELETE", &format!("instances/{id}"), Value::Null).await.0.as_u16()
}

async fn cancel(world: &CatalogFixture, id: &str) -> u16 {
    world.call("POST", &format!("instances/{id}/cancel-deletion"), Value::Null).await.0.as_u16()
}

#[tokio::test]
async fn protection_holds_at_expiry_and_lifting_it_leaves_a_day() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.patch(&id, json!({ "deletion_protection": true })).await;
    assert_eq!(delete(&world, &id).await, 409);
    world.execute("UPDATE instances SET expires_at = plumbline_now()").await;
    world.sweep().await;
    assert_eq!(world.attention(&id).await, ["expired"]);

    world.patch(&id, json!({ "deletion_protection": false })).await;
    world.sweep().await;
    assert_eq!(world.status(&id).await, "ready");
    world.plane.advance(DAY).await;
    world.sweep().await;
    assert_eq!(world.count("SELECT count(*) FROM instances WHERE status = 'deleting'").await, 1);
}

#[tokio::test]
async fn a_deletion_can_be_cancelled_only_while_the_release_is_known_to_be_whole() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    delete(&world, &id).await;
    let attempt = world.work().await;
    assert_eq!(cancel(&world, &id).await, 409);
    attempt.refuse("the pre-delete hook failed").await;
    assert_eq!(world.fleet().await["status"], "needs_attention");
    let (_, overview) = world.as_root("GET", "overview", Value::Null).await;
    assert_eq!(overview["instances"][0]["attention"][0]["code"], "deletion_failed", "{overview}");

    assert_eq!(cancel(&world, &id).await, 200);
    assert_eq!(world.status(&id).await, "ready");
    assert!(world.attention(&id).await.is_empty() && world.try_work().await.is_none());
    delete(&world, &id).await;
    world.work().await.fail("timed out").await;
    assert_eq!(cancel(&world, &id).await, 409);
}

#[tokio::test]
async fn a_failed_deletion_is_retried_at_once_then_without_hooks_and_then_forgotten() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    world.work().await.report(json!({ "live": { "claims": { "data": "uid" } } })).await;
    let force = async |mode: &str| {
        world
            .as_root("POST", &format!("instances/{id}/force-delete"), json!({ "mode": mode }))
            .await
            .0
            .as_u16()
    };
    assert_eq!(force("forget").await, 409);
    for _ in 0..2 {
        delete(&world, &id).await;
        world.work().await.refuse("the pre-delete hook failed").await;
    }

    assert_eq!([force("current_version").await, force("skip_hooks").await], [409, 202]);
    let attempt = world.work().await;
    assert!(attempt.bundle.order.skips_hooks);
    attempt.fail("the cluster is unreachable").await;
    assert_eq!(force("forget").await, 202);
    let forgotten = world.instance(&id).await;
    assert_eq!([&forgotten["status"], &forgotten["retained_volumes"][0]["claim"]], ["deleted", "data"]);
}

#[tokio::test]
async fn an_approved_destroy_does_not_begin_once_its_instance_is_protected() {
    let world = CatalogFixture::start().await;
    let instance = world.ready().await;
    world.patch(&instance, json!({ "deletion_protection": true })).await;
    let runs = WorkspaceFixture::on(world.plane).await;
    let run = runs.trigger("destroy").await;
    FakeExecutor::start(&runs.plane).await.plan(ADDS_ONE).await;
    runs.post(&format!("approvals/{run}/approve"), json!({})).await;
    let executor = FakeExecutor::start(&runs.plane).await;
    // Linked only now, so that every earlier check has passed.
    runs.run_sql(&format!(
        "UPDATE workspaces SET instance_id = '{instance}' WHERE id = '{}'",
        runs.workspace
    ))
    .await;

    let (status, problem) = executor.begin_apply().await;

    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
    let run = runs.run(&run).await;
    assert!(
        run["status"] == "failed" && run["error"].to_string().contains("protected instance blue/"),
        "{run}"
    );
}
