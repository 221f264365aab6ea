//! So many requests a second for each person and each key, whichever instance of the function answers.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::limits::Limits;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::{TestPlane, slug};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

/// Five a second and ten at once, by a clock that stands still.
async fn limit(plane: &mut TestPlane) {
    plane.deps.limits =
        Arc::new(Limits { requests_per_second: 5, request_burst: 10, ..(*plane.deps.limits).clone() });
    move_clock(plane, 0).await;
}

async fn move_clock(plane: &TestPlane, seconds: i64) {
    let sql = format!(
        "DO $do$ BEGIN EXECUTE format(
             'CREATE OR REPLACE FUNCTION plumbline_now() RETURNS timestamptz LANGUAGE sql AS $$ SELECT %L::timestamptz $$',
             plumbline_now() + interval '{seconds} seconds'); END $do$"
    );
    plane.db().conn().await.unwrap().batch(&sql).await.unwrap();
}

/// How many of thirty requests at once are served.
async fn served(plane: &TestPlane, token: &str) -> usize {
    let answers = join_all((0..30).map(|_| plane.call("GET", "/api/v1/workspaces", token, None))).await;
    let (served, refused): (Vec<_>, Vec<_>) = answers.iter().partition(|answer| answer.0 == StatusCode::OK);
    for (status, headers, body) in refused {
        assert_eq!(
            (status.as_u16(), slug(body), headers["retry-after"].to_str().unwrap()),
            (429, "rate-limited", "1")
        );
    }
    served.len()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_burst_is_exact_comes_back_with_time_and_is_each_principals_own() {
    let mut plane = TestPlane::start().await;
    let (one, other) = (plane.user(Role::Admin).await, plane.user(Role::Viewer).await);
    let (_, _, key) = plane
        .call("POST", "/api/v1/api-keys", one.as_str(), json!({ "name": "job", "capability": "read" }))
        .await;
    limit(&mut plane).await;
    for token in [key["token"].as_str().unwrap(), &one, &other] {
        assert_eq!(served(&plane, token).await, 10);
    }
    for (seconds, expected) in [(0, 0), (1, 5), (600, 10), (-300, 1), (1, 5)] {
        move_clock(&plane, seconds).await;
        assert_eq!(served(&plane, &one).await, expected, "after {seconds} s");
    }
    plane.advance(Duration::from_secs(7200)).await;
    assert_eq!(plumbline_core::platform::rate_limits::service::forget(&plane.deps).await.unwrap(), 3);
}

#[tokio::test]
async fn state_and_executors_are_never_limited_and_nobody_is_refused_for_a_count_that_is_lost() {
    let mut world = WorkspaceFixture::new().await;
    let admin = world.plane.user(Role::Admin).await;
    world.trigger("plan").await;
    limit(&mut world.plane).await;
    let plane = &world.plane;
    assert_eq!(served(plane, &admin).await, 10);
    let state = plane.call("GET", &format!("/api/v1/state/{}", world.workspace), admin.as_str(), None).await;
    assert!(state.0.is_success(), "{state:?}");
    assert_eq!(FakeExecutor::start(plane).await.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
    plane.db().conn().await.unwrap().batch("DROP TABLE rate_limits").await.unwrap();
    assert_eq!(served(plane, &admin).await, 30);
}
