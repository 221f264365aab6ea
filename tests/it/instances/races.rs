//! Things that happen at the same instant, in the wrong order, or to the clock.

use std::time::Duration;

use chrono::{DateTime, Utc};
use http::StatusCode;
use plumbline_core::platform::db::invocation;
use plumbline_core::platform::db::testing::set_clock_offset;
use plumbline_core::platform::tasks::{self, TaskClass};
use plumbline_core::provisioning::instances::{modules, releases};
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::{Value, json};

const TASKS: &str = "SELECT count(*) FROM tasks";

#[tokio::test(flavor = "multi_thread")]
async fn of_a_report_and_the_reaper_at_the_same_instant_exactly_one_counts() {
    let world = CatalogFixture::start().await;
    for round in 0..40 {
        let id = world.order().await;
        let worker = world.work().await;
        world.kill_executors().await;
        // Now one, now the other is a little ahead.
        let reaping = async {
            tokio::time::sleep(Duration::from_millis(round % 20)).await;
            world.reap().await
        };
        let ((status, _), reaped) = tokio::join!(worker.call("result", json!({})), reaping);
        let found = (status.as_u16(), reaped, world.count(TASKS).await, world.status(&id).await);
        assert!(
            [(204, 0, 0, "ready".into()), (409, 1, 1, "provisioning".into())].contains(&found),
            "{found:?}"
        );
        world.execute("DELETE FROM tasks").await;
    }
    assert_eq!(world.count("SELECT sum(running) FROM queue_units").await, 0);
}

#[tokio::test]
async fn more_than_a_page_of_leases_that_stay_does_not_hide_one_that_is_over() {
    let world = CatalogFixture::start().await;
    let mut last = String::new();
    for _ in 0..210 {
        last = world.order().await;
        world.work().await;
    }
    let stop = format!(
        "UPDATE executors SET status = 'stopped', stopped_at = plumbline_now() WHERE subject_id = '{last}'"
    );
    // Past their wall clock, the others are looked at in every tick and stay until they have stopped.
    for others in ["SELECT", "UPDATE tasks SET attempt_ends_at = plumbline_now()"] {
        world.execute(&format!("{others}; {stop}")).await;
        world.reap().await;
        assert_eq!(world.count("SELECT count(*) FROM tasks WHERE status = 'queued'").await, 1);
        world.execute("UPDATE tasks SET run_after = plumbline_now()").await;
        assert_eq!(world.work().await.bundle.order.instance_id.to_string(), last);
    }
}

#[tokio::test]
async fn an_installation_that_kills_every_executor_fails_after_the_last_one() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    for _ in 0..5 {
        world.work().await;
        world.kill_executors().await;
        world.reap().await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
    let instance = world.instance(&id).await;
    assert_eq!(
        [&instance["status"], &instance["error"]],
        ["failed", "the attempt ended without reporting a result"]
    );
    assert_eq!(world.count(TASKS).await, 0);
}

#[tokio::test]
async fn a_clock_that_is_stepped_back_ends_no_lease_revives_nothing_and_stops_no_new_work() {
    let world = CatalogFixture::start().await;
    world.plane.advance(Duration::from_secs(3600)).await;
    let expired = world.ready().await;
    world.execute("UPDATE instances SET expires_at = plumbline_now()").await;
    world.sweep().await;
    let removal = world.work().await;
    world.reap().await;

    set_clock_offset(&world.plane.db().conn().await.unwrap(), Duration::ZERO).await.unwrap();

    world.sweep().await;
    assert_eq!((world.reap().await, world.count(TASKS).await), (0, 1));
    assert_eq!(removal.call("heartbeat", json!({})).await.0, StatusCode::OK);
    removal.done().await;
    assert_eq!(world.status(&expired).await, "deleted");
    world.ready().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tick_that_is_delivered_twice_queues_everything_once() {
    let world = CatalogFixture::start().await;
    world.insert_ready(3).await;
    let due = "
        UPDATE instances SET expires_at = plumbline_now() WHERE release_name = 'web-1';
        UPDATE instances SET status = 'deleting', status_changed_at = 'epoch' WHERE release_name = 'web-2'";
    world.execute(due).await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    let tick = async || {
        world.sweep().await;
        releases::enqueue_due(&world.plane.as_function(Function::Reconciler)).await.unwrap();
        while world.try_work().await.is_some() {}
    };
    tokio::join!(invocation(Box::pin(tick())), invocation(Box::pin(tick())));
    tick().await;
    assert_eq!(
        (world.count(TASKS).await, world.count("SELECT count(DISTINCT subject_id) FROM tasks").await),
        (4, 4)
    );
}

#[tokio::test]
async fn heads_of_the_queue_that_can_never_run_keep_nobody_waiting() {
    let world = CatalogFixture::start().await;
    let (unknown, gone, wanted) = (world.order().await, world.order().await, world.order().await);
    world
        .execute(&format!("UPDATE tasks SET kind = 'of_a_later_release' WHERE subject_id = '{unknown}'"))
        .await;
    world
        .execute(&format!("UPDATE tasks SET subject_id = gen_random_uuid() WHERE subject_id = '{gone}'"))
        .await;
    world.work().await.done().await;
    assert_eq!(world.status(&wanted).await, "ready");
}

#[tokio::test]
async fn an_upgrade_whose_instance_is_deleted_halts_nothing_however_it_ends() {
    for ending in ["done", "failed", "killed"] {
        let world = CatalogFixture::start().await;
        let id = world.ready().await;
        world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
        world.sweep().await;
        world.execute("UPDATE tasks SET attempts = attempts_max - 1").await;
        let upgrade = world.work().await;
        world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
        match ending {
            "done" => upgrade.done().await,
            "failed" => upgrade.fail("interrupted").await,
            _ => world.kill_executors().await,
        }
        world.reap().await;
        world.work().await.done().await;
        assert_eq!((world.status(&id).await.as_str(), world.count(TASKS).await), ("deleted", 0), "{ending}");
        assert_eq!(world.rollout().await["state"], "rolling", "{ending}");
    }
}

#[tokio::test]
async fn a_pause_holds_back_neither_what_is_in_flight_nor_a_resize() {
    let world = CatalogFixture::start().await;
    let ids = [world.ready().await, world.ready().await, world.ready().await];
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    let in_flight = world.work().await;
    world.as_root("POST", "catalog/web/pause", json!({})).await;
    assert!(world.try_work().await.is_none(), "what was only queued is dropped");
    in_flight.fail("left in the middle").await;
    world.call("PATCH", &format!("instances/{}", ids[1]), json!({ "size": "large" })).await;
    world.plane.advance(world.plane.deps.limits.backoff_max).await;
    while let Some(worker) = world.try_work().await {
        worker.done().await;
    }
    for (id, version) in ids.iter().zip(["2.0.0", "2.0.0", "1.0.0"]) {
        assert_eq!(world.instance(id).await["chart_version"], version);
    }
}

#[tokio::test]
async fn a_report_that_waits_for_a_resize_still_finds_its_instance() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let worker = world.work().await;
    let resize = world.plane.db().conn().await.unwrap();
    resize.batch("BEGIN; UPDATE instances SET size = 'large'").await.unwrap();
    tokio::join!(worker.done(), async {
        world.plane.until_a_lock_is_waited_for().await;
        resize.batch("COMMIT").await.unwrap();
    });
    assert_eq!(world.instance(&id).await["is_behind"], true);
}

#[tokio::test]
async fn a_window_holds_over_midnight_and_at_both_changes_of_the_clock_also_for_what_was_queued() {
    let world = CatalogFixture::start().await;
    world.insert_ready(1).await;
    world.execute("UPDATE instances SET expires_at = NULL").await;
    let window =
        "maintenance_window: { days: [sat], from: '23:00', to: '02:30', zone: Europe/Vienna }\n    quota:";
    world.apply(&CATALOG.replace("1.0.0", "2.0.0").replace("quota:", window)).await;
    for (utc, is_open) in [
        ("2036-03-29T21:59:35Z", false),
        ("2036-03-29T22:00:01Z", true),
        ("2036-03-29T23:30:00Z", true),
        // 01:59, and then 03:00: its end never comes.
        ("2036-03-30T00:59:00Z", true),
        ("2036-03-30T01:00:01Z", false),
        ("2036-03-30T21:30:00Z", false),
        ("2036-10-25T20:59:00Z", false),
        ("2036-10-25T21:00:01Z", true),
        // 02:15 and 02:45, twice.
        ("2036-10-26T00:15:00Z", true),
        ("2036-10-26T00:45:00Z", false),
        ("2036-10-26T01:15:00Z", true),
        ("2036-10-26T01:45:00Z", false),
    ] {
        let offset = (utc.parse::<DateTime<Utc>>().unwrap() - Utc::now()).to_std().unwrap();
        set_clock_offset(&world.plane.db().conn().await.unwrap(), offset).await.unwrap();
        if is_open {
            world.execute("DELETE FROM tasks").await;
        } else {
            assert!(world.try_work().await.is_none(), "{utc}");
        }
        world.sweep().await;
        assert_eq!(world.count(TASKS).await, i64::from(is_open), "{utc}");
    }
}

#[tokio::test]
async fn an_instance_has_what_its_attempt_was_given_though_the_catalog_has_moved_on_meanwhile() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let attempt = world.work().await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    attempt.done().await;
    let found = world.instance(&id).await;
    assert_eq!([&found["chart_version"], &found["is_behind"]], [&json!("1.0.0"), &json!(true)]);
}

#[tokio::test]
async fn the_attempt_after_a_workers_death_takes_over_the_run_of_a_module() {
    const MODULE: &str = "
services:
  db: { description: A database, terraform: { repo: 'https://git.example.com/db.git', version: v1 }, sizes: { small: {} } }";
    let world = CatalogFixture::start().await;
    world.apply(MODULE).await;
    world.call("POST", "instances", json!({ "service_type": "db", "size": "small" })).await;
    let worker = world.plane.as_function(Function::Worker);
    let claim = async || {
        world.execute("UPDATE tasks SET run_after = plumbline_now()").await;
        tasks::service::claim(&worker.db, TaskClass::Short, "worker", 1, &worker.limits)
            .await
            .unwrap()
            .remove(0)
    };
    modules::advance(&worker, &claim().await).await.unwrap();

    let dying = claim().await;
    world.execute("UPDATE tasks SET lease_expires_at = plumbline_now() - interval '1 hour' WHERE status = 'running'").await;
    assert_eq!(world.reap().await, 1);
    let next = claim().await;
    assert_eq!(next.attempts, dying.attempts + 1);
    for task in [&next, &dying] {
        modules::advance(&worker, task).await.unwrap();
    }

    assert_eq!(world.count("SELECT count(*) FROM runs").await, 1);
    let adopted = "SELECT o.attempt::bigint FROM ordered_runs o JOIN runs r ON r.id = o.run_id WHERE r.status = 'pending'";
    assert_eq!(world.count(adopted).await, i64::from(next.attempts));
}
