//! An account that holds states.

use http::StatusCode;
use plumbline_core::orchestration::sweeps;
use plumbline_core::platform::db::Query as _;
use plumbline_core::state_backend::tfstates::service;
use plumbline_runtime::Function;
use plumbline_test_support::plane::slug;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::store::state_client::state;
use serde_json::json;

use super::{ONE, StateStoreFixture};

#[tokio::test]
async fn an_account_is_not_deleted_while_a_state_lies_there_or_a_workspace_would_put_one_there() {
    let mut world = StateStoreFixture::start().await;
    world.cloud.make("states-one");
    let account = world.account(ONE, Some("states-one")).await;
    world.backend.workspace = world.workspace(ONE).await;
    let path = format!("aws-accounts/{account}");
    let (status, body) = world.api("DELETE", &path, None).await;
    assert_eq!((status, slug(&body)), (StatusCode::CONFLICT, "cloud-account-in-use"));
    assert_eq!((&body["workspaces"], &body["states"]), (&json!([ONE]), &json!([])));

    world.backend.write(None, &state(1, "l", "a")).await;
    let conn = world.backend.plane.db().conn().await.unwrap();
    const MOVE: &str = "UPDATE workspaces SET aws_account_id = 'global' WHERE id = $1";
    conn.execute(MOVE, &[&world.backend.workspace]).await.unwrap();
    drop(conn);
    let (status, body) = world.api("DELETE", &path, None).await;
    assert_eq!((status, slug(&body)), (StatusCode::CONFLICT, "cloud-account-in-use"));
    assert_eq!((&body["workspaces"], &body["states"]), (&json!([]), &json!([ONE])));
    assert!(body["detail"].as_str().unwrap().contains(ONE), "{body}");
    // The newest version lies elsewhere by now, the old one still there.
    assert_eq!(world.backend.write(None, &state(2, "l", "b")).await.0, StatusCode::OK);
    assert_eq!(world.api("DELETE", &path, None).await.0, StatusCode::CONFLICT);

    let (status, body) =
        world.api("DELETE", &format!("workspaces/{}?force=true", world.backend.workspace), None).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{body}");
    assert_eq!(world.api("DELETE", &path, None).await.0, StatusCode::NO_CONTENT);
    let conn = world.backend.plane.db().conn().await.unwrap();
    let left: i64 = conn.query_one("SELECT count(*) FROM state_stores", &[]).await.unwrap().get(0);
    assert_eq!(left, 0, "its places went with it");
    drop(conn);

    let (_, audit) = world.api("GET", "audit?action=aws_account.delete", None).await;
    let key = world.cloud.keys("states-one").into_iter().next().unwrap();
    let (directory, _) = key.rsplit_once('/').unwrap();
    let expected = json!({ "files": 1, "directories": [format!("states-one/{directory}/")] });
    assert_eq!(audit["items"][0]["details"]["states_left"], expected);
}

#[tokio::test]
async fn expired_versions_leave_the_bucket_and_wait_while_it_cannot_be_used() {
    let world = StateStoreFixture::with_a_bucket().await;
    for serial in 1..=4 {
        world.backend.write(None, &state(serial, "l", "a")).await;
    }
    assert_eq!(world.cloud.keys("states-one").len(), 4);
    const EXPIRE: &str = "
        UPDATE state_versions SET expired_at = plumbline_now() WHERE serial < 4 AND workspace_id = $1";
    let conn = world.backend.plane.db().conn().await.unwrap();
    conn.execute(EXPIRE, &[&world.backend.workspace]).await.unwrap();
    drop(conn);
    let sweep = async || {
        let reconciler = world.backend.plane.as_function(Function::Reconciler);
        service::sweep_versions(&reconciler).await.unwrap();
        let conn = world.backend.plane.db().conn().await.unwrap();
        conn.query("SELECT 1 FROM object_removals", &[]).await.unwrap().len()
    };
    world.cloud.lose("states-one");
    assert_eq!(sweep().await, 3, "a body that may be there keeps its row");
    let reconciler = world.backend.plane.as_function(Function::Reconciler);
    // In the third pass, the failures wait for their retry.
    for _ in 0..3 {
        let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
        assert!(reports.iter().all(|report| report.outcome.is_ok()), "{reports:?}");
        assert_eq!(sweeps::count_failures(&reconciler).await.unwrap(), 0, "operators are not alerted");
        assert!(world.backend.plane.count("SELECT count(*) FROM sweep_failures").await > 0);
    }
    world.cloud.restore("states-one");
    assert_eq!(sweep().await, 0);
    assert_eq!(world.cloud.keys("states-one").len(), 1);
    assert_eq!(world.body().await, state(4, "l", "a"));

    let path = format!("workspaces/{}?force=true", world.backend.workspace);
    assert_eq!(world.api("DELETE", &path, None).await.0, StatusCode::NO_CONTENT);
    assert_eq!(sweep().await, 2, "a deleted workspace's state and names wait for their period");
    world.backend.plane.advance(std::time::Duration::from_hours(8 * 24)).await;
    assert_eq!(sweep().await, 0);
    assert!(world.cloud.keys("states-one").is_empty());
}
