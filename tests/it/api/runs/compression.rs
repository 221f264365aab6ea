//! Plan JSON is compressed in the object store, and plain for every reader.

use std::process::Command;

use plumbline_core::delivery::runs::compression;
use plumbline_core::targets::objects;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::store::object_stores;

use super::*;

fn plan() -> String {
    let delete = |n: u32| json!({ "address": format!("terraform_data.a{n}"), "mode": "managed", "change": { "actions": ["delete"] } });
    json!({ "format_version": "1.2", "resource_changes": Vec::from_iter((0..80).map(delete)) }).to_string()
}

async fn planned(world: &WorkspaceFixture) -> String {
    let run = world.trigger("plan").await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(&plan()).await.0, StatusCode::NO_CONTENT);
    run
}

async fn sweep_after(world: &mut WorkspaceFixture, minutes: u64) -> usize {
    world.plane.advance(Duration::from_secs(minutes * 60)).await;
    world.token = world.plane.user(Role::Admin).await;
    let reconciler = world.plane.as_function(Function::Reconciler);
    let processed = compression::sweep(&reconciler).await.unwrap();
    Box::pin(objects::sweep(&reconciler)).await.unwrap();
    processed
}

async fn keys(world: &WorkspaceFixture) -> Vec<String> {
    let conn = world.plane.db().conn().await.unwrap();
    let rows = conn.query("SELECT key FROM blobs WHERE key LIKE '%/plan_json%'", &[]).await.unwrap();
    rows.iter().map(|row| row.get(0)).collect()
}

async fn assert_downloads(world: &WorkspaceFixture, run: &str) {
    let json_output = format!("/api/v2/plans/plan-{}/json-output", run.replace('-', ""));
    let artifact = |kind: &str| format!("/api/v1/runs/{run}/artifacts/{kind}");
    let token = world.token.as_str();
    for path in [artifact("plan_json"), artifact("plan_json_redacted"), json_output.clone()] {
        let (status, headers, problem) = world.plane.call("GET", &path, token, None).await;
        assert_eq!(status, StatusCode::TEMPORARY_REDIRECT, "{problem}");
        let stored = reqwest::get(headers["location"].to_str().unwrap()).await.unwrap();
        assert_eq!(stored.text().await.unwrap(), plan(), "{path}");
    }
    let relayed = world.plane.call_with("GET", &json_output, token, None, &[("user-agent", "pytfe/1")]).await;
    assert_eq!(relayed.2.to_string(), plan());
}

#[tokio::test]
async fn clients_get_the_same_plan_after_compression_and_no_plain_copy_stays() {
    let store = object_stores::directory().await;
    let mut plane = TestPlane::start().await;
    plane.deps.blobs = store.blobs.clone();
    let mut world = WorkspaceFixture::on(plane).await;
    let run = planned(&world).await;
    let listed = world.get(&format!("runs/{run}/artifacts")).await;
    assert_eq!(sweep_after(&mut world, 1).await, 0);
    assert_downloads(&world, &run).await;

    assert_eq!(sweep_after(&mut world, 60).await, 2);
    assert_downloads(&world, &run).await;
    assert_eq!(world.get(&format!("runs/{run}/artifacts")).await, listed);
    let all = keys(&world).await;
    for key in &all {
        assert!(store.blobs.get(key).await.is_ok(), "a signed URL may still name {key}");
    }

    sweep_after(&mut world, 22).await;
    for key in &all {
        let is_small = store.blobs.get(key).await.ok().map(|bytes| bytes.len() * 10 < plan().len());
        assert_eq!(is_small, key.contains(".gz/").then_some(true), "{key}");
    }

    // A database from before the compression names the plain objects.
    world.run_sql("UPDATE blobs SET key = replace(key, '.gz/', '/'), stored_bytes = NULL").await;
    assert_downloads(&world, &run).await;
    assert_eq!(sweep_after(&mut world, 1).await, 2);
    sweep_after(&mut world, 22).await;
    assert_downloads(&world, &run).await;

    world.post("policies/test", json!({ "run_id": run, "bundled": true })).await;
    let found = world.plane.do_short_and_settle().await.unwrap();
    assert_eq!(found["findings"][0]["policy"], "bundled/destroy", "{found}");
}

#[tokio::test]
async fn an_upgraded_installation_keeps_plain_plans_until_it_opts_in() {
    let mut world = WorkspaceFixture::new().await;
    planned(&world).await;
    world.run_sql("UPDATE installation SET default_retention_enabled = false").await;
    assert_eq!(sweep_after(&mut world, 61).await, 0);
}

#[tokio::test]
async fn a_corrupt_or_oversized_object_is_not_served() {
    let mut world = WorkspaceFixture::new().await;
    let run = planned(&world).await;
    assert_eq!(sweep_after(&mut world, 61).await, 2);
    let key = keys(&world).await.into_iter().find(|key| key.ends_with(".gz/plan_json")).unwrap();
    let blobs = &world.plane.deps.blobs;
    let truncated = blobs.get(&key).await.unwrap().slice(..100);
    let oversized = Command::new("sh").args(["-c", "head -c 68000000 /dev/zero | gzip"]).output().unwrap();
    assert!(oversized.status.success());
    for bytes in [truncated, oversized.stdout.into()] {
        blobs.delete(&key).await.unwrap();
        blobs.put(&key, bytes, "application/gzip").await.unwrap();
        let (status, _) = world.get(&format!("runs/{run}/artifacts/plan_json")).await;
        assert_eq!(status, StatusCode::INTERNAL_SERVER_ERROR);
    }
}
