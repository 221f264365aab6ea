//! Instance operations during a freeze and after a restore.

use http::StatusCode;
use plumbline_test_support::api::restores::recover;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::json;

async fn set_frozen(world: &CatalogFixture, is_frozen: bool) {
    let (method, body) =
        if is_frozen { ("PUT", Some(json!({ "reason": "release" }))) } else { ("DELETE", None) };
    let headers = [("x-business-unit", "blue")];
    let answer = world.plane.call_with(method, "/api/v1/freeze", world.root.as_str(), body, &headers).await;
    assert_eq!(answer.0, StatusCode::OK, "{}", answer.2);
}

#[tokio::test]
async fn a_freeze_holds_installations_and_the_deletion_of_expired_instances() {
    let world = CatalogFixture::start().await;
    let expired = world.ready().await;
    set_frozen(&world, true).await;
    world.execute("UPDATE instances SET expires_at = plumbline_now()").await;
    world.sweep().await;
    let ordered = world.order().await;
    assert!(world.try_work().await.is_none());

    set_frozen(&world, false).await;
    world.work().await.done().await;
    world.work().await.done().await;
    assert_eq!([world.status(&expired).await, world.status(&ordered).await], ["deleted", "ready"]);
}

#[tokio::test]
async fn a_rollout_skips_a_frozen_unit_until_the_freeze_ends() {
    const UPGRADES: &str = "SELECT count(*) FROM tasks WHERE kind = 'instance_upgrade'";
    let world = CatalogFixture::start().await;
    world.ready().await;
    set_frozen(&world, true).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    assert_eq!(world.count(UPGRADES).await, 0, "a held upgrade would take a place of the rollout");

    set_frozen(&world, false).await;
    world.sweep().await;
    assert_eq!(world.count(UPGRADES).await, 1);
}

#[tokio::test]
async fn queued_operations_fail_after_a_restore() {
    let world = CatalogFixture::start().await;
    let upgraded = world.ready().await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    let ordered = world.order().await;

    let findings = recover(&world.plane).await;
    let found: Vec<_> = findings.iter().map(|it| json!([it["id"], it["detail"]])).collect();
    assert_eq!(found, [json!([upgraded, "instance_upgrade"]), json!([ordered, "instance_provision"])]);
    assert_eq!(world.count("SELECT count(*) FROM tasks WHERE class = 'executor'").await, 0);
    assert_eq!(world.count("SELECT count(*) FROM instances WHERE status = 'failed'").await, 1);
    assert_eq!(world.count("SELECT count(*) FROM services WHERE rollout_state = 'halted'").await, 1);
}

#[tokio::test]
async fn no_instance_expires_while_the_installation_is_paused() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.execute("UPDATE launch_budget SET paused_at = plumbline_now()").await;
    world.execute("UPDATE instances SET expires_at = plumbline_now()").await;
    world.sweep().await;
    assert_eq!(world.status(&id).await, "ready");

    world.execute("UPDATE launch_budget SET paused_at = NULL").await;
    world.sweep().await;
    assert_eq!(world.status(&id).await, "deleting");
}
