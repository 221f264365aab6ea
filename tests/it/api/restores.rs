//! Recovery after the database was restored to an earlier point, while the object store kept its newer objects.

use http::StatusCode;
use plumbline_core::platform::audit;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::api::restores::recover;
use plumbline_test_support::executors::{FakeExecutor, claim_and_prepare, nonce, trade};
use plumbline_test_support::plane::{ADMIN_EMAIL, TestPlane};
use plumbline_test_support::store::hooked_store::{Before, Hooked};
use plumbline_test_support::store::state_client::{Backend, insert_workspace, state};
use serde_json::{Value, json};

use super::maintenance::world;

pub(super) async fn back_up(plane: &TestPlane) {
    let conn = plane.db().conn().await.unwrap();
    conn.batch(include_str!("restores.sql")).await.unwrap();
    conn.batch("CALL backup.take()").await.unwrap();
}

pub(super) async fn restore(plane: &TestPlane) {
    plane.db().conn().await.unwrap().batch("CALL backup.restore()").await.unwrap();
}

fn kinds(findings: &[Value]) -> Vec<&str> {
    findings.iter().map(|finding| finding["kind"].as_str().unwrap()).collect()
}

/// A request in a new session of the superadmin.
async fn as_root(plane: &TestPlane, method: &str, path: &str) -> Value {
    let token = plane.login(ADMIN_EMAIL).await;
    let (status, _, answer) = plane.call(method, &format!("/api/v1/{path}"), token.as_str(), None).await;
    assert_eq!(status, StatusCode::OK, "{path}: {answer}");
    answer
}

async fn unblock(backend: &Backend, discard: bool) -> (StatusCode, Value) {
    let token = backend.plane.login(ADMIN_EMAIL).await;
    let path = format!("/api/v1/workspaces/{}/unblock", backend.workspace);
    let body = json!({ "note": "checked", "discard_newer_state": discard });
    let (status, _, answer) = backend.plane.call("POST", &path, token.as_str(), body).await;
    (status, answer)
}

/// Creates checkpoints, each after a new audit entry.
async fn add_checkpoints(plane: &TestPlane, count: usize) {
    for _ in 0..count {
        // Stays below the rate limit for sign-ins.
        plane.advance(std::time::Duration::from_secs(61)).await;
        plane.login(ADMIN_EMAIL).await;
        assert!(audit::service::checkpoint(&plane.as_function(Function::Reconciler)).await.unwrap());
    }
}

async fn assert_lost(plane: &TestPlane, numbers: &str) {
    let found = as_root(plane, "GET", "audit/verify").await;
    assert!(found["ok"] == false && found["checkpoint"]["faults"].to_string().contains(numbers), "{found}");
}

async fn backend() -> Backend {
    let plane = TestPlane::start().await;
    plane.admin_token().await;
    Backend::on(plane).await
}

#[tokio::test]
async fn an_apply_that_ran_after_the_backup_does_not_run_again() {
    let world = world().await;
    let plane = &world.plane;
    let approved = world.planned().await;
    let waiting = world.trigger("destroy").await;
    assert_eq!(world.post(&format!("approvals/{approved}/approve"), json!({})).await.0, StatusCode::OK);
    back_up(plane).await;
    assert_eq!(FakeExecutor::start(plane).await.begin_apply().await.0, StatusCode::NO_CONTENT);
    restore(plane).await;

    assert_eq!(kinds(&recover(plane).await), ["apply_lost", "run_cancelled"]);
    assert_eq!(world.get("me").await.0, StatusCode::UNAUTHORIZED, "sessions from before have ended");
    assert_eq!(as_root(plane, "GET", &format!("runs/{approved}")).await["status_reason"], "lost");
    assert_eq!(as_root(plane, "GET", &format!("runs/{waiting}")).await["status"], "cancelled");
    let workspace = as_root(plane, "GET", &format!("workspaces/{}", world.workspace)).await;
    assert_eq!(workspace["blocked"]["run_id"], approved);
    assert!(as_root(plane, "GET", "admin/status").await["paused"].is_object());

    assert!(recover(plane).await.is_empty(), "it can be repeated");
    as_root(plane, "POST", "admin/resume").await;
    assert!(FakeExecutor::try_start(plane).await.is_none());
}

#[tokio::test]
async fn executors_from_before_are_locked_out_and_only_plans_are_retried() {
    let world = world().await;
    let plane = &world.plane;
    let (_, applying) = world.applying().await;
    let plan = world.trigger("plan").await;
    let (_, launch) = claim_and_prepare(plane).await.unwrap();

    assert_eq!(kinds(&recover(plane).await), ["apply_lost"]);
    assert_eq!(applying.heartbeat().await.0, StatusCode::UNAUTHORIZED);
    assert_eq!(trade(plane, &launch.ticket, &nonce(1)).await.0, StatusCode::GONE);
    assert_eq!(as_root(plane, "POST", "admin/resume").await["executors_running"], 0);
    let retried = FakeExecutor::start(plane).await;
    assert!(retried.launch.lease_token > launch.lease_token + 1000, "no earlier launch had this token");
    assert_eq!(as_root(plane, "GET", &format!("runs/{plan}")).await["status"], "running");
    assert_eq!(world.live_tasks("run_apply").await, 0);
}

#[tokio::test]
async fn a_state_written_after_the_backup_blocks_only_its_workspace() {
    let backend = backend().await;
    let plane = &backend.plane;
    // More than a page.
    for _ in 0..30 {
        insert_workspace(plane, backend.unit, "runs_and_people").await;
    }
    assert_eq!(backend.write(None, &state(1, "l", "old")).await.0, StatusCode::OK);
    back_up(plane).await;
    assert_eq!(backend.write(None, &state(2, "l", "newer")).await.0, StatusCode::OK);
    let newest = state(3, "l", "newest");
    assert_eq!(backend.write(None, &newest).await.0, StatusCode::OK);
    restore(plane).await;

    let findings = recover(plane).await;
    assert_eq!(kinds(&findings), ["state_moved"]);
    assert_eq!(findings[0]["id"], json!(backend.workspace));
    let key = findings[0]["detail"].as_str().unwrap().rsplit(' ').next().unwrap();
    assert_eq!(plane.deps.blobs.get(key).await.unwrap(), newest.as_bytes());
    let workspace = as_root(plane, "GET", &format!("workspaces/{}", backend.workspace)).await;
    assert!(workspace["blocked"]["reason"].as_str().unwrap().ends_with(key), "{workspace}");
    let (status, problem) = unblock(&backend, false).await;
    assert_eq!((status, problem["key"].as_str()), (StatusCode::CONFLICT, Some(key)), "{problem}");

    let token = plane.login(ADMIN_EMAIL).await;
    assert_eq!(backend.send_as(&token, "POST", &backend.path(), newest).await.0, StatusCode::OK);
    assert!(recover(plane).await.is_empty(), "pushing the named file repairs the state");
    assert_eq!(unblock(&backend, false).await.0, StatusCode::OK);
}

#[tokio::test]
async fn a_newer_state_is_quarantined_once_and_either_decision_allows_unblocking() {
    for (decision, serial) in [("promote", 2), ("discard", 1)] {
        let backend = backend().await;
        let plane = &backend.plane;
        assert_eq!(backend.write(None, &state(1, "l", "old")).await.0, StatusCode::OK);
        back_up(plane).await;
        assert_eq!(backend.write(None, &state(2, "l", "newer")).await.0, StatusCode::OK);
        restore(plane).await;
        for _ in 0..2 {
            assert_eq!(kinds(&recover(plane).await), ["state_moved"]);
        }
        assert_eq!(unblock(&backend, false).await.0, StatusCode::CONFLICT);

        let workspace = format!("workspaces/{}", backend.workspace);
        let page = as_root(plane, "GET", &format!("{workspace}/quarantined-states")).await;
        let [found] = page["items"].as_array().unwrap().as_slice() else { panic!("{page}") };
        assert_eq!(json!([found["reason"], found["resolution"]]), json!(["restored", null]));
        // Stays below the rate limit for sign-ins.
        plane.advance(std::time::Duration::from_secs(61)).await;
        as_root(plane, "POST", &format!("quarantined-states/{}/{decision}", found["id"].as_str().unwrap()))
            .await;
        assert_eq!(unblock(&backend, false).await.0, StatusCode::OK);
        assert_eq!(
            as_root(plane, "GET", &format!("{workspace}/state-versions")).await["items"][0]["serial"],
            serial
        );
    }
}

#[tokio::test]
async fn a_refused_write_does_not_hide_the_state_that_was_current() {
    let backend = backend().await;
    let plane = &backend.plane;
    back_up(plane).await;
    for serial in [1, 2] {
        assert_eq!(backend.write(None, &state(serial, "l", "accepted")).await.0, StatusCode::OK);
    }
    for refused in [state(1, "l", "late"), state(7, "other", "late")] {
        assert_eq!(backend.write(Some("lost"), &refused).await.0, StatusCode::CONFLICT);
    }
    restore(plane).await;

    assert_eq!(kinds(&recover(plane).await), ["state_moved"]);

    let page = as_root(plane, "GET", &format!("workspaces/{}/quarantined-states", backend.workspace)).await;
    let found = page["items"].as_array().unwrap().iter().map(|one| json!([one["lineage"], one["serial"]]));
    assert_eq!(Value::from_iter(found), json!([["l", 2], ["l", 1], ["other", 7]]));
}

#[tokio::test]
async fn an_unreadable_file_is_reported_and_does_not_hide_an_earlier_state() {
    let backend = backend().await;
    let plane = &backend.plane;
    back_up(plane).await;
    for serial in [1, 2] {
        assert_eq!(backend.write(None, &state(serial, "l", "accepted")).await.0, StatusCode::OK);
    }
    let newest = plane.text("SELECT key FROM state_versions WHERE serial = 2").await.unwrap();
    restore(plane).await;
    plane.deps.blobs.delete(&newest).await.unwrap();
    plane.deps.blobs.put(&newest, "{".into(), "application/json").await.unwrap();

    let findings = recover(plane).await;

    assert!(findings[0]["detail"].as_str().unwrap().contains("not all newer files"), "{findings:?}");
    let page = as_root(plane, "GET", &format!("workspaces/{}/quarantined-states", backend.workspace)).await;
    assert_eq!(page["items"][0]["serial"], 1, "{page}");
}

#[tokio::test]
async fn another_push_does_not_recover_a_newer_state_and_discarding_it_is_audited() {
    let backend = backend().await;
    let plane = &backend.plane;
    assert_eq!(backend.write(None, &state(1, "l", "old")).await.0, StatusCode::OK);
    back_up(plane).await;
    assert_eq!(backend.write(None, &state(2, "l", "newer")).await.0, StatusCode::OK);
    restore(plane).await;
    let block = "UPDATE workspaces SET blocked_at = now(), blocked_reason = 'an apply was lost'";
    plane.db().conn().await.unwrap().batch(block).await.unwrap();
    recover(plane).await;
    let (token, other) = (plane.login(ADMIN_EMAIL).await, state(2, "l", "other"));
    assert_eq!(backend.send_as(&token, "POST", &backend.path(), other).await.0, StatusCode::OK);

    assert_eq!(kinds(&recover(plane).await), ["state_moved"]);
    let (_, problem) = unblock(&backend, false).await;
    assert!(problem["type"].as_str().unwrap().ends_with("state-not-recovered"), "{problem}");
    assert_eq!(unblock(&backend, true).await.0, StatusCode::OK);
    let log = as_root(plane, "GET", "audit?action=workspace.unblock").await;
    assert_eq!(log["items"].as_array().unwrap().len(), 1);
    assert_eq!(log["items"][0]["details"]["discarded_state"], problem["key"]);
}

#[tokio::test]
async fn a_missing_state_must_be_restored_or_discarded_before_unblocking() {
    for discard in [false, true] {
        let backend = backend().await;
        let (plane, body) = (&backend.plane, state(1, "l", "only"));
        assert_eq!(backend.write(None, &body).await.0, StatusCode::OK);
        let sql = "SELECT key FROM state_versions";
        let key: String = plane.db().conn().await.unwrap().query_one(sql, &[]).await.unwrap().get(0);
        let file = plane.deps.blobs.get(&key).await.unwrap();
        plane.deps.blobs.delete(&key).await.unwrap();
        assert_eq!(kinds(&recover(plane).await), ["state_missing"]);

        let (status, problem) = unblock(&backend, false).await;
        assert_eq!((status, &problem["key"]), (StatusCode::CONFLICT, &json!(key)), "{problem}");
        if !discard {
            plane.deps.blobs.put(&key, file, "application/json").await.unwrap();
        }
        assert_eq!(unblock(&backend, discard).await.0, StatusCode::OK);
    }
}

#[tokio::test]
async fn lost_checkpoints_fail_verification_until_the_restore_is_acknowledged() {
    let plane = &TestPlane::start().await;
    plane.admin_token().await;
    add_checkpoints(plane, 1).await;
    back_up(plane).await;
    add_checkpoints(plane, 3).await;
    restore(plane).await;
    // Before, while and after the database uses the numbers again.
    for count in [0, 1, 4] {
        add_checkpoints(plane, count).await;
        assert_lost(plane, "numbers 2 to 4").await;
    }
    recover(plane).await;
    let found = as_root(plane, "GET", "audit/verify?limit=1000").await;
    assert_eq!(found["ok"], true, "{found}");
    assert_eq!(found["restores"][0]["lost_checkpoints"], json!([{ "first": 2, "last": 4 }]));
}

#[tokio::test]
async fn lost_checkpoints_are_found_in_a_store_that_cannot_list() {
    #[derive(Debug)]
    struct Nothing;
    impl Before for Nothing {}

    let mut plane = TestPlane::start().await;
    plane.deps.blobs = std::sync::Arc::new(Hooked { store: plane.deps.blobs.clone(), before: Nothing });
    assert_eq!(plane.deps.blobs.list_after("audit", None).await.unwrap(), None);
    plane.admin_token().await;
    add_checkpoints(&plane, 1).await;
    back_up(&plane).await;
    add_checkpoints(&plane, 3).await;
    restore(&plane).await;
    add_checkpoints(&plane, 5).await;
    assert_lost(&plane, "numbers 2 to 4").await;
}

#[tokio::test]
async fn an_acknowledged_restore_does_not_cover_a_later_loss_of_the_same_numbers() {
    let plane = &TestPlane::start().await;
    plane.admin_token().await;
    back_up(plane).await;
    add_checkpoints(plane, 4).await;
    restore(plane).await;
    recover(plane).await;
    add_checkpoints(plane, 3).await;
    assert_eq!(as_root(plane, "GET", "audit/verify").await["ok"], true);

    let cut = "BEGIN; SET LOCAL session_replication_role = replica;
               DELETE FROM audit_checkpoints WHERE sequence > 1; COMMIT";
    plane.db().conn().await.unwrap().batch(cut).await.unwrap();
    for count in [0, 5] {
        add_checkpoints(plane, count).await;
        assert_lost(plane, "numbers 2 to 3").await;
    }
}

#[tokio::test]
async fn a_state_that_the_object_store_lacks_blocks_its_workspace() {
    let backend = backend().await;
    let plane = &backend.plane;
    assert_eq!(backend.write(None, &state(1, "l", "only")).await.0, StatusCode::OK);
    let conn = plane.db().conn().await.unwrap();
    let key: String = conn.query_one("SELECT key FROM state_versions", &[]).await.unwrap().get(0);
    plane.deps.blobs.delete(&key).await.unwrap();

    assert_eq!(kinds(&recover(plane).await), ["state_missing"]);
    assert!(as_root(plane, "GET", &format!("workspaces/{}", backend.workspace)).await["blocked"].is_object());
}

#[tokio::test]
async fn audit_checkpoints_continue_beside_those_made_after_the_backup() {
    let plane = TestPlane::start().await;
    plane.admin_token().await;
    let reconciler = plane.as_function(Function::Reconciler);
    back_up(&plane).await;
    assert!(audit::service::checkpoint(&reconciler).await.unwrap());
    let first = plane.deps.blobs.get("audit/checkpoints/1.json").await.unwrap();
    restore(&plane).await;
    recover(&plane).await;

    assert!(audit::service::checkpoint(&reconciler).await.unwrap());
    assert_eq!(plane.deps.blobs.get("audit/checkpoints/1.json").await.unwrap(), first);
    let copies = plane.deps.blobs.list_after("audit/conflicts", None).await.unwrap().unwrap();
    assert_eq!(copies.len(), 1, "{copies:?}");
}
