//! Instance health, recovery after a failed upgrade, and the notifications about both.

use std::time::Duration;

use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::{self, TaskClass};
use plumbline_core::provisioning::instances::observations::{self, Observed};
use plumbline_core::provisioning::instances::sweeps;
use plumbline_outbound::TaskReference;
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use plumbline_test_support::receiver::Receiver;
use serde_json::{Value, json};

const HOUR: Duration = Duration::from_secs(3600);

/// A world in which `blue` and the catalog's unit send their events to the receiver.
pub(super) async fn subscribed() -> (CatalogFixture, Receiver) {
    let (mut world, receiver) = (CatalogFixture::start().await, Receiver::start().await);
    world.plane.deps.allow_private_addresses = true;
    for unit in ["blue", "default"] {
        let (path, body) = (
            "/api/v1/integrations/notification",
            json!({ "webhook_url": format!("{}/events", receiver.url) }),
        );
        let headers = [("x-business-unit", unit), ("if-match", "*")];
        let answer = world.plane.call_with("PUT", path, world.root.as_str(), body, &headers).await;
        assert_eq!(answer.0, 200, "{}", answer.2);
    }
    (world, receiver)
}

/// Delivers the queued notifications. Returns unit, event and kind of failure of each, oldest first.
pub(super) async fn delivered(world: &CatalogFixture, receiver: &Receiver) -> Value {
    let outbound = world.plane.as_function(Function::Outbound);
    let (db, limits) = (world.plane.db(), &world.plane.deps.limits);
    while let Some(task) = tasks::service::claim(db, TaskClass::Short, "test", 1, limits).await.unwrap().pop()
    {
        let reference = TaskReference { task_id: task.lease.task_id, lease_token: task.lease.token };
        plumbline_outbound::invoke(&outbound, reference).await.unwrap();
    }
    let mut bodies: Vec<Value> = receiver.take().iter().map(|posted| posted.json()).collect();
    bodies.sort_by_key(|body| body["id"].to_string());
    bodies
        .iter()
        .map(|body| json!([body["business_unit"], body["event"], body["instance"]["failure"]]))
        .collect()
}

/// Fails the task that is due, on its last attempt.
async fn give_up(world: &CatalogFixture) {
    world.execute("UPDATE tasks SET attempts = attempts_max - 1 WHERE kind = 'instance_upgrade'").await;
    let worker = world.work().await;
    assert_eq!(worker.call("health", json!({ "unready": "0 of 1 pods are ready" })).await.0, 204);
    worker.fail("it does not start").await;
}

#[tokio::test]
async fn a_scan_marks_an_instance_down_and_recovered_once_and_yields_to_newer_reports() {
    let world = CatalogFixture::start().await;
    let early = world.now().await;
    let id = world.ready().await;
    let release = format!("services-blue/{}", world.instance(&id).await["release_name"].as_str().unwrap());
    let down =
        Observed { unready: [(release, "0 of 1 pods are ready".to_owned())].into(), ..Observed::default() };
    world.observe(early, &down).await;
    assert_eq!(world.instance(&id).await["health"], "healthy");

    for _ in 0..2 {
        world.observe(world.now().await, &down).await;
    }
    let found = world.instance(&id).await;
    assert_eq!(
        [&found["status"], &found["health"], &found["health_reason"]],
        ["ready", "down", "0 of 1 pods are ready"]
    );
    assert_eq!(world.as_root("GET", "fleet", Value::Null).await.1["services"][0]["down"], 1);
    for _ in 0..2 {
        world.observe(world.now().await, &Observed::default()).await;
    }
    assert_eq!(world.events(&id).await, ["requested", "ready", "down", "recovered"]);

    world.call("PATCH", &format!("instances/{id}"), json!({ "size": "large" })).await;
    world.observe(world.now().await, &down).await;
    assert_eq!(world.instance(&id).await["health"], "healthy", "pods restart during an upgrade");
}

#[tokio::test]
async fn health_is_unknown_after_a_scan_that_could_not_read_the_cluster() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    assert_eq!(world.instance(&id).await["health"], "healthy");
    let conn = world.plane.db().conn().await.unwrap();
    let cluster = conn.query_one("SELECT id FROM clusters", &[]).await.unwrap().get(0);
    let outbound = world.plane.as_function(Function::Outbound);
    observations::forget_health(&outbound, cluster, world.now().await).await.unwrap();
    assert_eq!(world.instance(&id).await["health"], "unknown");
}

#[tokio::test]
async fn healthy_expires_without_scans_and_down_does_not() {
    let mut world = CatalogFixture::start().await;
    let id = world.ready().await;
    let release = format!("services-blue/{}", world.instance(&id).await["release_name"].as_str().unwrap());
    let down = Observed { unready: [(release, "no pod is ready".to_owned())].into(), ..Observed::default() };
    for (observed, wait, expected) in [
        (Observed::default(), HOUR, "unknown"),
        (Observed::default(), HOUR / 4, "healthy"),
        (down, HOUR, "down"),
    ] {
        world.observe(world.now().await, &observed).await;
        world.plane.advance(wait).await;
        world.operator = world.plane.member(world.blue, Role::Operator).await;
        let found = world.instance(&id).await;
        assert!(found["health"] == expected && found["health_checked_at"].is_string(), "{found}");
    }
}

#[tokio::test]
async fn an_instance_that_stops_wanting_pods_is_down_until_an_upgrade_and_is_announced_once_an_hour() {
    let (mut world, receiver) = subscribed().await;
    let id = world.ready().await;
    delivered(&world, &receiver).await;
    let release = format!("services-blue/{}", world.instance(&id).await["release_name"].as_str().unwrap());
    let running = Observed { wanting_pods: [release].into(), ..Observed::default() };
    let announced = json!([["blue", "instance_failed", "down"]]);
    for (wait, expected) in [(HOUR / 60, announced.clone()), (HOUR / 60, json!([])), (HOUR, announced)] {
        world.plane.advance(wait).await;
        world.operator = world.plane.member(world.blue, Role::Operator).await;
        world.observe(world.now().await, &running).await;
        world.observe(world.now().await, &Observed::default()).await;
        assert_eq!(delivered(&world, &receiver).await, expected);
    }
    assert_eq!(world.count("SELECT count(*) FROM instance_events WHERE kind = 'down'").await, 3);
    assert_eq!(world.instance(&id).await["health_reason"], "no workload is running");

    world.call("PATCH", &format!("instances/{id}"), json!({ "size": "large" })).await;
    for _upgrade_and_verify in 0..2 {
        world.work().await.done().await;
    }
    world.observe(world.now().await, &Observed::default()).await;
    assert_eq!(world.instance(&id).await["health"], "healthy");
}

#[tokio::test]
async fn a_retry_during_a_halt_installs_the_last_healthy_definition() {
    let (world, receiver) = subscribed().await;
    let id = world.ready().await;
    let retry = async || world.call("POST", &format!("instances/{id}/retry"), Value::Null).await.0;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0").replace("key: password", "key: renamed")).await;
    world.sweep().await;
    give_up(&world).await;
    assert_eq!(
        delivered(&world, &receiver).await,
        json!([
            ["blue", "instance_ready", null],
            ["blue", "instance_failed", "down"],
            ["blue", "instance_failed", "upgrade"],
            ["default", "rollout_halted", null],
        ])
    );

    assert_eq!([retry().await, retry().await], [202, 409]);
    let repair = world.work().await;
    let order = &repair.bundle.order;
    assert_eq!([order.target.version.as_str(), order.outputs[0].key.as_str()], ["1.0.0", "password"]);
    repair.done().await;
    world.work().await.done().await;
    let repaired = world.instance(&id).await;
    assert_eq!(
        json!([repaired["health"], repaired["error"], repaired["is_behind"]]),
        json!(["healthy", null, true])
    );
    assert_eq!(world.rollout().await["state"], "halted");
    assert_eq!(retry().await, 409);
}

#[tokio::test]
async fn after_the_old_version_is_restored_the_failed_instance_is_upgraded_again() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    let retry = async || world.call("POST", &format!("instances/{id}/retry"), Value::Null).await.0;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    give_up(&world).await;
    world.execute("UPDATE instances SET proven_definition = NULL").await;
    assert_eq!(retry().await, 409, "only the halted version is known");

    world.apply(CATALOG).await;
    world.resume().await;
    assert_eq!(retry().await, 202);
    give_up(&world).await;
    assert_eq!(world.rollout().await["state"], "rolling", "a tenant's retry halts nothing");
    assert_eq!(world.fleet().await["status"], "rolling", "the next sweep upgrades the instance");

    world.sweep().await;
    for _upgrade_and_verify in 0..2 {
        world.work().await.done().await;
    }
    assert!(world.events(&id).await.ends_with(&["upgraded", "recovered", "verified"].map(String::from)));
}

#[tokio::test]
async fn an_expiry_is_announced_once_and_again_after_an_extension() {
    let (mut world, receiver) = subscribed().await;
    let id = world.ready().await;
    delivered(&world, &receiver).await;
    let reconciler = world.plane.as_function(Function::Reconciler);
    // A day before the end of seven days, then a quarter before the end of eight hours.
    for warns_after_hours in [6 * 24, 6_u32] {
        for (wait, warnings) in [(HOUR * warns_after_hours - HOUR / 2, 0), (HOUR, 1), (HOUR, 0)] {
            world.plane.advance(wait).await;
            assert_eq!(sweeps::warn_of_expiry(&reconciler).await.unwrap(), warnings);
        }
        assert_eq!(delivered(&world, &receiver).await, json!([["blue", "instance_expiring", null]]));
        // The operator's session has expired by now.
        world.operator = world.plane.member(world.blue, Role::Operator).await;
        assert_eq!(world.call("PATCH", &format!("instances/{id}"), json!({ "ttl": "8h" })).await.0, 200);
    }
    assert_eq!(
        world.events(&id).await,
        ["requested", "ready", "expiring", "expiry_changed", "expiring", "expiry_changed"]
    );
}
