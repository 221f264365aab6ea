//! Downloads with `redirect=false`.

use http::StatusCode;
use plumbline_core::delivery::runs::sweeps;
use plumbline_runtime::Function;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::{TestPlane, slug};
use plumbline_test_support::store::object_stores::{self, Store};
use plumbline_test_support::store::state_client::{Backend, state};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

/// A plane whose presigned URLs work for as long as the store lives.
async fn served() -> (TestPlane, Store) {
    let store = object_stores::directory().await;
    let mut plane = TestPlane::start().await;
    plane.deps.blobs = store.blobs.clone();
    (plane, store)
}

async fn follow((status, link): (StatusCode, Value)) -> String {
    assert_eq!(status, StatusCode::OK, "{link}");
    let response = reqwest::get(link["url"].as_str().unwrap()).await.unwrap();
    response.error_for_status().unwrap().text().await.unwrap()
}

#[tokio::test]
async fn a_plan_text_is_linked_on_request_and_redirected_to_otherwise() {
    let (plane, _store) = served().await;
    let world = WorkspaceFixture::on(plane).await;
    let run = world.planned().await;
    for path in [format!("runs/{run}/plan/text"), format!("runs/{run}/artifacts/plan_text")] {
        assert_eq!(follow(world.get(&format!("{path}?redirect=false")).await).await, "a plan in words");
        assert_eq!(world.get(&path).await.0, StatusCode::TEMPORARY_REDIRECT);
        assert_eq!(world.get(&format!("{path}?redirect=true")).await.0, StatusCode::TEMPORARY_REDIRECT);
        assert_eq!(world.get(&format!("{path}?redirect=no")).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    }
}

#[tokio::test]
async fn a_log_has_a_link_only_once_it_is_stored() {
    let (plane, _store) = served().await;
    let world = WorkspaceFixture::on(plane).await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.log(1, 0, b"cloned").await;
    let path = format!("runs/{run}/artifacts/log-1?redirect=false");

    let (status, problem) = world.get(&path).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "no-download-link"));

    executor.step(1, json!({"status": "succeeded"})).await;
    executor.fail("permanent", "enough").await;
    sweeps::compact_logs(&world.plane.as_function(Function::Reconciler)).await.unwrap();
    assert_eq!(follow(world.get(&path).await).await, "cloned");
}

#[tokio::test]
async fn a_small_state_is_linked_too_and_the_download_is_audited() {
    let (plane, _store) = served().await;
    let backend = Backend::on(plane).await;
    let body = state(1, "l", "a");
    backend.lock("l-1").await;
    backend.write(Some("l-1"), &body).await;
    let versions = backend.versions().await;
    let path = format!("state-versions/{}/download?redirect=false", versions[0]["id"].as_str().unwrap());

    assert_eq!(follow(backend.api("GET", &path).await).await, body);
    let (_, log) = backend.api("GET", "audit?action=state.read").await;
    assert_eq!(log["items"][0]["details"]["version_id"], versions[0]["id"]);
}
