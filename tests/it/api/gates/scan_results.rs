//! Which runs may reuse a cached scan result, and how many results are kept.

use http::{Method, StatusCode};
use plumbline_core::delivery::gates::{GateKind, GateMode, Severity};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::ScanResult;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::api::gates::finding;
use plumbline_test_support::api::pools::{assign_pool, redeem};
use plumbline_test_support::executors::{FakeExecutor, send};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

use super::GatesExt as _;

/// Plans the branch or a pull request, and saves a result with this mark. Returns the marks of the offered results.
async fn scan(world: &WorkspaceFixture, pull: Option<u8>, mark: u8) -> Vec<u8> {
    let run: uuid::Uuid = world.trigger("plan").await.parse().unwrap();
    let head_ref = pull.map(|number| format!("refs/pull/{number}/head"));
    let conn = world.plane.db().conn().await.unwrap();
    conn.execute("UPDATE runs SET head_ref = $2 WHERE id = $1", &[&run, &head_ref]).await.unwrap();
    drop(conn);
    let executor = FakeExecutor::start(&world.plane).await;
    let result =
        ScanResult { input_sha256: Sha256Digest([mark; 32]), findings: vec![finding(Severity::Block)] };
    let (status, answer) = executor.call(Method::PUT, "scan-result", json!(result)).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    executor.fail("permanent", "enough").await;
    let offered = executor.bundle.gates.scan_results.as_ref().expect("the control plane has a cache");
    assert!(offered.iter().all(|one| one.findings == result.findings));
    let mut marks: Vec<u8> = offered.iter().map(|one| one.input_sha256.0[0]).collect();
    marks.sort_unstable();
    marks
}

#[tokio::test]
async fn a_pull_request_shares_its_scan_result_with_no_other_and_never_evicts_that_of_the_branch() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    assert!(scan(&world, None, 100).await.is_empty());
    assert_eq!(scan(&world, Some(1), 1).await, [100]);
    assert_eq!(scan(&world, Some(1), 11).await, [1, 100]);
    for pull in 2..=5 {
        assert_eq!(scan(&world, Some(pull), pull).await, [100]);
    }
    assert_eq!(scan(&world, Some(1), 1).await, [100], "the oldest result was evicted");
    assert_eq!(scan(&world, None, 101).await, [100]);
}

#[tokio::test]
async fn only_a_pool_reuses_the_results_that_it_reported() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    scan(&world, None, 100).await;
    let pool = assign_pool(&world).await;
    let clean = json!(ScanResult { input_sha256: Sha256Digest([1; 32]), findings: Vec::new() });
    for offered in [json!([]), json!([clean])] {
        world.trigger("plan").await;
        let bundle = redeem(&world.plane, &pool).await.1;
        assert_eq!(bundle["gates"]["scan_results"], offered);
        let (path, body) = ("/executor/v1/scan-result", clean.to_string().into_bytes());
        let saved =
            send(&world.plane, Method::PUT, path, bundle["token"].as_str(), "application/json", body).await;
        assert_eq!(saved.0, StatusCode::NO_CONTENT);
    }

    world.run_sql("UPDATE workspaces SET pool_id = NULL").await;

    assert_eq!(scan(&world, None, 101).await, [100]);
}

#[tokio::test]
async fn an_oversized_scan_result_is_rejected() {
    let world = WorkspaceFixture::new().await;
    world.trigger("plan").await;
    let mut large = finding(Severity::Block);
    large.message = "x".repeat(ScanResult::BYTES_MAX);
    let result = ScanResult { input_sha256: Sha256Digest([0; 32]), findings: vec![large] };
    let executor = FakeExecutor::start(&world.plane).await;
    let (status, _) = executor.call(Method::PUT, "scan-result", json!(result)).await;
    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY);
}
