//! Instances that go down after their upgrade.

use std::time::Duration;

use plumbline_core::provisioning::instances::observations::Observed;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::json;

use super::health::{delivered, subscribed};

/// Three instances, of which the first has passed its health check on the new version.
async fn start_rollout(world: &CatalogFixture, setting: &str) -> String {
    let first = world.ready().await;
    world.ready().await;
    world.ready().await;
    let lines = CATALOG.lines().filter(|line| !line.contains("max_in_flight"));
    let catalog = Vec::from_iter(lines).join("\n").replace("1.0.0", "2.0.0");
    world
        .apply(&catalog.replace("    sizes:", &format!("    max_in_flight: 1\n    {setting}\n    sizes:")))
        .await;
    upgrade_one(world).await;
    first
}

async fn upgrade_one(world: &CatalogFixture) {
    world.sweep().await;
    for _upgrade_and_verify in 0..2 {
        world.work().await.done().await;
    }
}

/// Returns the state of the rollout, and whether it has begun another upgrade.
async fn scan_after(world: &CatalogFixture, seconds: u64, down: Option<&str>) -> (String, bool) {
    world.plane.advance(Duration::from_secs(seconds)).await;
    let mut observed = Observed::default();
    if let Some(id) = down {
        let release = format!("services-blue/{}", world.instance(id).await["release_name"].as_str().unwrap());
        observed.unready.insert(release, "no pod is ready".into());
    }
    world.observe(world.now().await, &observed).await;
    world.sweep().await;
    let has_begun = world.count("SELECT count(*) FROM tasks WHERE kind = 'instance_upgrade'").await > 0;
    (world.rollout().await["state"].as_str().unwrap().to_owned(), has_begun)
}

#[tokio::test]
async fn a_casualty_halts_once_and_is_named_to_the_team_of_the_catalog() {
    let (world, receiver) = subscribed().await;
    let id = start_rollout(&world, "").await;
    delivered(&world, &receiver).await;

    assert_eq!(scan_after(&world, 1, Some(&id)).await, ("rolling".into(), false));
    assert_eq!(scan_after(&world, 130, Some(&id)).await, ("halted".into(), false));
    assert_eq!(delivered(&world, &receiver).await[1], json!(["default", "rollout_halted", null]));

    world.resume().await;
    assert_eq!(scan_after(&world, 130, Some(&id)).await, ("rolling".into(), true));
}

#[tokio::test]
async fn a_restart_only_delays_the_rollout() {
    let world = CatalogFixture::start().await;
    let id = start_rollout(&world, "").await;

    assert_eq!(scan_after(&world, 1, Some(&id)).await, ("rolling".into(), false));
    assert_eq!(scan_after(&world, 130, None).await, ("rolling".into(), true));
}

#[tokio::test]
async fn the_next_upgrade_waits_for_a_health_check_after_the_wait_of_the_service() {
    let world = CatalogFixture::start().await;
    start_rollout(&world, "wait_between_upgrades: 10m").await;

    assert_eq!(scan_after(&world, 500, None).await, ("rolling".into(), false));
    assert_eq!(scan_after(&world, 101, None).await, ("rolling".into(), true));
}

#[tokio::test]
async fn the_wait_does_not_end_while_the_pods_have_the_earlier_version() {
    let world = CatalogFixture::start().await;
    let id = start_rollout(&world, "wait_between_upgrades: 10m").await;
    world.execute(&format!("UPDATE instances SET outdated_pods = 'OnDelete' WHERE id = '{id}'")).await;

    assert_eq!(scan_after(&world, 601, None).await, ("rolling".into(), false));
}
