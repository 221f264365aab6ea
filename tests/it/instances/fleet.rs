//! Upgrades of the fleet: a few at a time, and none after the first that went wrong.

use std::collections::BTreeSet;

use http::StatusCode;
use plumbline_core::formats::protocol::Operation;
use plumbline_core::platform::db::invocation;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

/// Does what is due until nothing is. The instances whose upgrades begin at these places can never be upgraded. Returns how many
/// upgrades worked.
async fn roll(world: &CatalogFixture, broken: &[usize]) -> usize {
    let (mut begun, mut worked, mut never) = (0, 0, BTreeSet::new());
    for _ in 0..2_000 {
        world.sweep().await;
        let Some(worker) = world.try_work().await else {
            if world.count("SELECT count(*) FROM tasks WHERE status = 'queued'").await == 0 {
                return worked;
            }
            world.plane.advance(world.plane.deps.limits.backoff_max).await;
            continue;
        };
        let order = &worker.bundle.order;
        let is_upgrade = order.operation == Operation::Upgrade;
        if is_upgrade && worker.bundle.attempt == 1 {
            begun += 1;
            if broken.contains(&begun) {
                never.insert(order.instance_id);
            }
        }
        if is_upgrade && never.contains(&order.instance_id) {
            worker.fail("the new version does not start").await;
        } else {
            worker.done().await;
            worked += usize::from(is_upgrade);
        }
    }
    panic!("the rollout does not end");
}

#[tokio::test]
async fn the_fleet_follows_the_catalog_a_few_at_a_time_the_operators_own_first() {
    let world = CatalogFixture::start().await;
    world.insert_ready(8).await;
    let own = world.plane.unit("default").await;
    let conn = world.plane.db().conn().await.unwrap();
    conn.batch(&format!("UPDATE instances SET business_unit_id = '{own}' WHERE release_name = 'web-8'"))
        .await
        .unwrap();
    drop(conn);
    let change = world.apply(&CATALOG.replace("1.0.0", "1.0.1")).await;
    assert_eq!(
        (&change["services"][0]["fields"], &change["services"][0]["upgrades"]),
        (&json!(["helm.version"]), &json!(8))
    );
    world.sweep().await;
    world.sweep().await;
    assert_eq!(world.count("SELECT count(*) FROM tasks WHERE kind = 'instance_upgrade'").await, 3);
    let first =
        "SELECT count(*) FROM tasks t JOIN instances i ON i.id = t.subject_id WHERE i.release_name = 'web-8'";
    assert_eq!(world.count(first).await, 1, "whoever runs the catalog finds out first");
    assert_eq!(roll(&world, &[]).await, 8);
    assert_eq!(world.count("SELECT count(*) FROM instances WHERE installed_version = '1.0.1'").await, 8);
}

#[tokio::test]
async fn after_a_version_has_failed_none_is_begun_until_a_person_resumes() {
    let world = CatalogFixture::start().await;
    world.insert_ready(20).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    let worked = roll(&world, &[5]).await;
    // Four were before it; while it was tried three times, the two other places went on.
    assert!((4..19).contains(&worked), "{worked}");
    let begun = world.count("SELECT count(DISTINCT subject_id) FROM finished_tasks WHERE kind = 'instance_upgrade' AND outcome <> 'superseded'").await;
    assert_eq!(usize::try_from(begun).unwrap(), worked + 1);
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    let service = &fleet["services"][0];
    assert_eq!(
        (&service["rollout"]["state"], &service["in_flight"]),
        (&json!("halted"), &json!(0)),
        "{fleet}"
    );
    assert!(service["rollout"]["reason"].as_str().unwrap().contains("does not start"));
    let (_, catalog) = world.call("GET", "catalog", Value::Null).await;
    let told = &catalog["services"][0]["rollout"];
    assert!(told["state"] == "halted" && told["reason"].is_null() && told["instance_id"].is_null(), "{told}");
    // Its release went back by itself: it still serves.
    assert_eq!(world.count("SELECT count(*) FROM instances WHERE status <> 'ready'").await, 0);
    assert_eq!(roll(&world, &[]).await, 0, "nobody has resumed");

    // A newer catalog is no reason to go on either.
    world.apply(&CATALOG.replace("1.0.0", "2.0.1")).await;
    assert_eq!(roll(&world, &[]).await, 0);
    let (status, rollout) =
        world.as_root("POST", "catalog/web/resume", json!({ "reason": "2.0.1 starts" })).await;
    assert_eq!((status, &rollout["state"]), (StatusCode::OK, &json!("rolling")), "{rollout}");
    assert_eq!(roll(&world, &[]).await, 20);
}

#[tokio::test]
async fn an_upgrade_that_was_queued_when_the_rollout_halted_does_not_begin() {
    let world = CatalogFixture::start().await;
    world.insert_ready(3).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 3);
    let (status, _) = world.as_root("POST", "catalog/web/pause", json!({})).await;
    assert_eq!(status, StatusCode::OK);
    for _ in 0..3 {
        let (_, launch) =
            plumbline_test_support::executors::claim_and_prepare(&world.plane).await.expect("a task");
        let (status, answer) = plumbline_test_support::executors::trade(
            &world.plane,
            &launch.ticket,
            &plumbline_test_support::executors::nonce(1),
        )
        .await;
        assert_eq!(status, StatusCode::GONE, "{answer}");
    }
    assert_eq!(world.count("SELECT count(*) FROM finished_tasks WHERE outcome = 'superseded'").await, 3);
    let (_, fleet) = world.as_root("GET", "fleet", Value::Null).await;
    assert_eq!(fleet["services"][0]["rollout"]["state"], json!("paused"), "a pause is no failure: {fleet}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn any_number_of_reconcilers_begins_no_more_upgrades_than_there_is_room_for() {
    let world = CatalogFixture::start().await;
    world.insert_ready(50).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    futures::future::join_all((0..8).map(|_| invocation(world.sweep()))).await;
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 3);
}

#[tokio::test]
async fn upgrades_begin_only_in_the_maintenance_window_of_its_own_zone() {
    let world = CatalogFixture::start().await;
    world.insert_ready(1).await;
    let window = |from: &str, to: &str| {
        let days = "[mon, tue, wed, thu, fri, sat, sun]";
        let window = format!(
            "maintenance_window: {{ days: {days}, from: '{from}', to: '{to}', zone: Asia/Kolkata }}\n    quota:"
        );
        CATALOG.replace("1.0.0", "2.0.0").replace("quota:", &window)
    };
    let row = world.plane.db().conn().await.unwrap();
    let sql = "SELECT to_char((plumbline_now() AT TIME ZONE 'Asia/Kolkata') + make_interval(hours => $1), 'HH24:MI')";
    let at = async |hours: i32| -> String {
        plumbline_core::platform::db::Query::query_one(&row, sql, &[&hours]).await.unwrap().get(0)
    };
    world.apply(&window(&at(2).await, &at(4).await)).await;
    world.sweep().await;
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 0);
    world.plane.advance(std::time::Duration::from_secs(3 * 3600)).await;
    world.sweep().await;
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 1);
}

#[tokio::test]
async fn a_resize_that_is_given_up_halts_nobody_and_the_old_size_comes_back() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.call("PATCH", &format!("instances/{id}"), json!({ "size": "large" })).await;
    for _ in 0..3 {
        world.work().await.fail("no node is that large").await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
    assert_eq!(world.rollout().await["state"], "rolling");
    world.sweep().await;
    assert_eq!(world.work().await.bundle.order.target.values["replicas"], 1);
}

#[tokio::test]
async fn a_resize_is_refused_during_any_upgrade_and_keeps_the_installed_version_during_a_halt() {
    let world = CatalogFixture::start().await;
    let [casualty, spared] = [world.ready().await, world.ready().await];
    let resize =
        async |id: &str, size| world.call("PATCH", &format!("instances/{id}"), json!({ "size": size })).await;
    let refused = async |id: &str, size, why| {
        let (status, problem) = resize(id, size).await;
        assert!(status == 409 && problem["detail"].as_str().unwrap().contains(why), "{problem}");
    };
    assert_eq!(resize(&casualty, "large").await.0, 200);
    for _upgrade_and_verify in 0..2 {
        refused(&casualty, "small", "upgrade is in progress").await;
        world.work().await.done().await;
    }

    world.apply(&CATALOG.replace("1.0.0", "2.0.0").replace("max_in_flight: 3", "max_in_flight: 1")).await;
    world.sweep().await;
    refused(&casualty, "small", "upgrade is in progress").await;
    world.execute("UPDATE tasks SET attempts = attempts_max - 1").await;
    world.work().await.fail("no such image").await;

    assert_eq!(resize(&spared, "large").await.0, 200);
    let target = world.work().await.bundle.order.target;
    assert_eq!(json!([target.version, target.values["replicas"]]), json!(["1.0.0", 3]));
}

#[tokio::test]
async fn a_resize_that_is_tried_again_keeps_no_upgrade_of_the_fleet_waiting() {
    let world = CatalogFixture::start().await;
    let resized = world.ready().await;
    world.insert_ready(4).await;
    world.call("PATCH", &format!("instances/{resized}"), json!({ "size": "large" })).await;
    world.work().await.fail("no node is that large").await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    assert_eq!(world.count(&format!("SELECT count(*) FROM tasks WHERE subject_id <> '{resized}'")).await, 3);
}

#[tokio::test]
async fn a_retry_brings_no_newer_version_past_a_pause() {
    let world = CatalogFixture::start().await;
    world.ready().await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    world.work().await.fail("it does not start").await;
    world.as_root("POST", "catalog/web/pause", json!({})).await;
    world.apply(&CATALOG.replace("1.0.0", "3.0.0")).await;
    assert_eq!(roll(&world, &[]).await, 0);
    // Nobody knows what the first attempt has left.
    world.apply(CATALOG).await;
    world.resume().await;
    assert_eq!(roll(&world, &[]).await, 1);
}

#[tokio::test]
async fn refused_upgrades_hold_their_instances_and_only_ten_of_them_halt_the_rollout() {
    let world = CatalogFixture::start().await;
    world.insert_ready(11).await;
    world.execute("UPDATE instances SET business_unit_id = (SELECT operator_id FROM services) WHERE release_name = 'web-1'").await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0").replace("max_in_flight: 3", "max_in_flight: 1")).await;
    for _ in 0..10 {
        world.sweep().await;
        world.work().await.refuse("the colour is gone").await;
    }
    assert_eq!(world.rollout().await["reason"], "10 instances have refused the upgrade: the colour is gone");

    for (status, held) in [("left_behind", 10), ("rolling", 0)] {
        world.resume().await;
        world.sweep().await;
        world.work().await.done().await;
        world.work().await.done().await;
        let fleet = world.fleet().await;
        assert_eq!(json!([fleet["status"], fleet["held"]]), json!([status, held]));
    }
}

#[tokio::test]
async fn an_operators_hold_stops_a_queued_upgrade_and_an_update_keeps_the_version() {
    let world = CatalogFixture::start().await;
    let (id, next) = (world.ready().await, CATALOG.replace("1.0.0", "2.0.0"));
    let hold = format!("instances/{id}/hold");
    world.apply(&next).await;
    world.sweep().await;

    world.as_root("POST", &hold, json!({ "reason": "year-end close" })).await;
    assert!(world.try_work().await.is_none());
    assert_eq!(world.attention(&id).await, ["operator_hold"]);
    assert_eq!(
        world.as_root("POST", "catalog/diff", json!({ "catalog": next })).await.1["instances"][0]["effect"],
        "held"
    );
    world.patch(&id, json!({ "size": "large" })).await;
    for _upgrade_and_verify in 0..2 {
        let worker = world.work().await;
        assert_eq!(worker.bundle.order.target.version, "1.0.0");
        worker.done().await;
    }

    world.as_root("DELETE", &hold, Value::Null).await;
    world.sweep().await;
    assert_eq!(world.work().await.bundle.order.target.version, "2.0.0");
}
