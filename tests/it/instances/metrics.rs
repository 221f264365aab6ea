//! What Prometheus is told, and whether alerts and dashboard speak of the same.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use http::{Request, StatusCode};
use plumbline_core::platform::tasks::background;
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::json;

const TOKEN: &str = "hunter2-of-the-scraper";

async fn allow(world: &CatalogFixture) {
    let (status, answer) =
        world.as_root("PUT", "runtime-config/metrics.token", json!({ "value": TOKEN })).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
}

/// Every series with its value.
async fn scrape(world: &CatalogFixture, token: &str) -> Result<BTreeMap<String, i64>, StatusCode> {
    let request = Request::get("/metrics").header("authorization", format!("Bearer {token}"));
    let response = world.plane.send(request.body(Body::empty()).unwrap()).await;
    if response.status() != StatusCode::OK {
        return Err(response.status());
    }
    let body = to_bytes(response.into_body(), 1 << 20).await.unwrap();
    let samples = std::str::from_utf8(&body).unwrap().lines().filter(|line| !line.starts_with('#'));
    Ok(samples
        .map(|line| line.rsplit_once(' ').unwrap())
        .map(|(name, value)| (name.into(), value.parse().unwrap()))
        .collect())
}

#[tokio::test]
async fn nothing_but_their_own_token_opens_the_metrics() {
    let world = CatalogFixture::start().await;
    assert_eq!(scrape(&world, TOKEN).await, Err(StatusCode::UNAUTHORIZED));
    allow(&world).await;
    for wrong in ["", &TOKEN[1..], &world.operator, &world.root] {
        assert_eq!(scrape(&world, wrong).await, Err(StatusCode::UNAUTHORIZED));
    }
    scrape(&world, TOKEN).await.unwrap();
}

#[tokio::test]
async fn failed_attempts_dead_letters_and_lost_leases_are_counted_apart_and_from_zero() {
    let world = CatalogFixture::start().await;
    allow(&world).await;
    let counts = async || {
        let all = scrape(&world, TOKEN).await.unwrap();
        let of = |name| all[&format!(r#"plumbline_{name}_total{{kind="instance_upgrade"}}"#)];
        let halted = all[r#"plumbline_rollout_state{service="web",state="halted"}"#];
        [of("task_attempts_failed"), of("task_leases_expired"), of("tasks_dead_lettered"), halted]
    };
    world.ready().await;
    world.apply(&CATALOG.replace("1.0.0", "2.0.0")).await;
    world.sweep().await;
    assert_eq!(counts().await, [0, 0, 0, 0]);
    for (is_killed, expected) in [(false, [1, 0, 0, 0]), (true, [2, 1, 0, 0]), (false, [3, 1, 1, 1])] {
        let worker = world.work().await;
        if is_killed {
            world.kill_executors().await
        } else {
            worker.fail("it does not start").await
        }
        world.reap().await;
        world.execute("DELETE FROM finished_tasks").await;
        assert_eq!(counts().await, expected);
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
}

#[tokio::test]
async fn a_stuck_queue_shows_by_kind_and_unit_and_alerts_and_dashboard_name_what_there_is() {
    let world = CatalogFixture::start().await;
    allow(&world).await;
    world
        .execute(
            "INSERT INTO agent_pools (id, business_unit_id, name) SELECT id, id, 'lab' FROM business_units",
        )
        .await;
    for _ in 0..4 {
        world.order().await;
    }
    world.plane.advance(Duration::from_secs(600)).await;
    world.work().await;
    world.work().await.fail("later").await;
    world
        .execute("UPDATE tasks SET run_after = run_after + interval '1 hour' WHERE last_error = 'later'")
        .await;
    world.reap().await;
    let all = scrape(&world, TOKEN).await.unwrap();
    let of = |name| all[&format!(r#"plumbline_{name}{{business_unit="blue",kind="instance_provision"}}"#)];
    assert_eq!([of("queue_depth"), of("tasks_running"), of("queue_oldest_age_seconds") / 100], [2, 1, 6]);
    world.execute(&format!("UPDATE tasks SET priority = {}", background::PRIORITY)).await;
    let oldest = r#"plumbline_queue_oldest_age_seconds{business_unit="blue",kind="instance_provision"}"#;
    assert_eq!(scrape(&world, TOKEN).await.unwrap()[oldest], 0, "waiting background scans are not a stall");

    let read = |path: &str| {
        std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)).unwrap()
    };
    let (alerts, runbook) = (read("infra/observability/alerts.yaml"), read("docs/operations/alerts.md"));
    let both = alerts.clone() + &read("infra/observability/dashboard.json");
    let words = both.split(|letter: char| !letter.is_ascii_lowercase() && letter != '_');
    let used: std::collections::BTreeSet<&str> =
        words.filter(|word| word.starts_with("plumbline_")).collect();
    assert_eq!(used, all.keys().map(|series| series.split('{').next().unwrap()).collect());
    let named: Vec<&str> = alerts.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    assert_eq!(named, runbook.lines().filter_map(|line| line.strip_prefix("## ")).collect::<Vec<_>>());
}

#[tokio::test]
async fn two_drift_invocations_at_once_queue_one_dispatch_and_an_overdue_scope_becomes_stale() {
    const SCANNED: &str = "
        UPDATE inventory_scopes SET scanned_at = plumbline_now();
        INSERT INTO inventory_counts (business_unit_id, provider, asset_type, iac_status, is_listed, assets)
        SELECT business_unit_id, 'aws', 's3:bucket', 'unmanaged', true, 7 FROM inventories";
    let world = CatalogFixture::start().await;
    allow(&world).await;
    // No worker runs, so the account is never contacted.
    let account = json!({
        "account_id": "123456789012",
        "name": "payments",
        "access_key_id": "AKIAIOSFODNN7EXAMPLE",
        "secret_access_key": "x".repeat(40),
    });
    world.register("aws-accounts", account).await;
    let values = async || {
        let all = scrape(&world, TOKEN).await.unwrap();
        let of = |name: &str| all[&format!("plumbline_{name}")];
        [
            of("inventory_scopes"),
            of("inventory_scopes_stale"),
            of("inventory_oldest_listing_age_seconds") / 3_600,
            of(r#"inventory_assets{class="unmanaged"}"#),
        ]
    };
    assert_eq!(values().await, [0, 0, 0, 0]);

    let deps = world.plane.as_function(Function::Drift);
    let invoke = || Box::pin(plumbline_drift::handle(&deps, None, chrono::Utc::now()));
    let (first, second) = tokio::join!(invoke(), invoke());
    assert_eq!([first, second].map(|outcome| outcome.scans.unwrap().failed_units), [0, 0]);
    let all = scrape(&world, TOKEN).await.unwrap();
    assert_eq!(all[r#"plumbline_queue_depth{business_unit="default",kind="scan_dispatch"}"#], 1);

    assert_eq!(values().await, [1, 0, 0, 0]);
    world.plane.advance(Duration::from_hours(2)).await;
    assert_eq!(values().await, [1, 1, 0, 0], "the first scan is overdue");

    world.execute(SCANNED).await;
    assert_eq!(values().await, [1, 0, 0, 7]);
    world.plane.advance(Duration::from_secs(2 * 3_600 + 60)).await;
    assert_eq!(values().await, [1, 1, 2, 7]);
}
