//! What a run leaves behind: listed, and downloaded from the object store.

use easy_ext::ext;
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::plans::{Known, read_plan};
use plumbline_core::formats::protocol::ArtifactKind;
use plumbline_test_support::plane::{TestPlane, slug};
use plumbline_test_support::store::object_stores::{self, Store};

use super::*;

/// A plane whose signed URLs are answered.
async fn served() -> (WorkspaceFixture, Store) {
    let store = object_stores::directory().await;
    let mut plane = TestPlane::start().await;
    plane.deps.blobs = store.blobs.clone();
    (WorkspaceFixture::on(plane).await, store)
}

#[ext(ArtifactsExt)]
impl WorkspaceFixture {
    /// Downloads as somebody: the way that was taken, and the bytes.
    async fn download(&self, run: &str, name: &str, token: &str) -> (StatusCode, Vec<u8>) {
        let path = format!("/api/v1/runs/{run}/artifacts/{name}");
        let request = http::Request::get(path).header("authorization", format!("Bearer {token}"));
        let response = self.plane.send(request.body(axum::body::Body::empty()).unwrap()).await;
        let status = response.status();
        if status == StatusCode::TEMPORARY_REDIRECT {
            let there = response.headers()["location"].to_str().unwrap();
            let stored = reqwest::get(there).await.unwrap().error_for_status().unwrap();
            return (status, stored.bytes().await.unwrap().to_vec());
        }
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
        (status, body.to_vec())
    }

    async fn artifacts(&self, run: &str) -> Vec<Value> {
        let (status, list) = self.get(&format!("runs/{run}/artifacts")).await;
        assert_eq!(status, StatusCode::OK, "{list}");
        list["items"].as_array().unwrap().clone()
    }
}

/// An apply that has uploaded one of every kind and logged two steps.
async fn with_everything(world: &WorkspaceFixture) -> (String, Vec<(String, Vec<u8>)>) {
    let run = world.trigger("apply").await;
    let plan = FakeExecutor::start(&world.plane).await;
    let mut expected = vec![("log-1".to_owned(), "cloned: grün\n".as_bytes().to_vec())];
    plan.log(1, 0, &expected[0].1).await;
    let warning = plumbline_core::formats::notices::Notice::warning("tool", "Deprecated");
    plan.report_notices(&[warning.detail("From the log")]).await;
    assert_eq!(plan.upload(ArtifactKind::LockFile, b"a lock file").await, StatusCode::NO_CONTENT);
    assert_eq!(plan.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    world.post(&format!("approvals/{run}/approve"), json!({})).await;
    let apply = FakeExecutor::start(&world.plane).await;
    apply.begin_apply().await;
    let position = apply.position(names::APPLY);
    apply.log(position, 0, b"made one").await;
    for (kind, bytes) in [(ArtifactKind::Outputs, b"{}".as_slice()), (ArtifactKind::ErroredState, b"{ }")] {
        assert_eq!(apply.upload(kind, bytes).await, StatusCode::NO_CONTENT);
        expected.push((kind.as_str().into(), bytes.into()));
    }
    assert_eq!(apply.apply_done().await.0, StatusCode::NO_CONTENT);
    expected.push((format!("log-{position}"), b"made one".into()));
    expected.push(("lock_file".into(), b"a lock file".into()));
    expected.push(("plan_text".into(), b"a plan in words".into()));
    expected.push(("plan_json".into(), ADDS_ONE.into()));
    expected.push(("plan_json_redacted".into(), ADDS_ONE.into()));
    expected.push(("plan_views".into(), read_plan(ADDS_ONE.as_bytes(), Known::NOTHING).unwrap().book.bytes));
    (run, expected)
}

#[tokio::test]
async fn everything_a_run_has_produced_is_listed_and_downloaded_byte_for_byte() {
    let (world, _store) = served().await;
    let (run, expected) = with_everything(&world).await;
    let viewer = world.plane.user(Role::Viewer).await;
    let operator = world.plane.user(Role::Operator).await;
    let apply_log = &expected.iter().rfind(|(name, _)| name.starts_with("log-")).unwrap().0;
    let kinds =
        |list: &[Value]| list.iter().map(|one| one["kind"].as_str().unwrap().to_owned()).collect::<Vec<_>>();
    let all = [
        "errored_state",
        "lock_file",
        "outputs",
        "plan_file",
        "plan_json",
        "plan_json_redacted",
        "plan_text",
        "plan_views",
        "log-1",
        apply_log,
    ];
    assert_eq!(kinds(&world.artifacts(&run).await), all);

    // A log is answered as it is, then moved to the object store, and is the same there.
    for stored in [false, true] {
        if stored {
            let reconciler = world.plane.as_function(Function::Reconciler);
            assert_eq!(sweeps::compact_logs(&reconciler).await.unwrap(), 2);
        }
        let list = world.artifacts(&run).await;
        assert_eq!(kinds(&list), all);
        for (name, bytes) in &expected {
            let direct = name.starts_with("log-") && !stored;
            let way = if direct { StatusCode::OK } else { StatusCode::TEMPORARY_REDIRECT };
            let got = world.download(&run, name, &operator).await;
            assert_eq!(got, (way, bytes.clone()), "{name}");
            assert_eq!(world.download(&run, name, &viewer).await.0, StatusCode::FORBIDDEN, "{name}");
            let listed = list.iter().find(|one| one["kind"] == name.as_str()).unwrap();
            assert_eq!(listed["size_bytes"], bytes.len(), "{name}");
            let digest = (!direct).then(|| Sha256Digest::of(bytes).to_string());
            assert_eq!(listed["sha256"].as_str().map(str::to_owned), digest, "{name}");
        }
    }
    assert_eq!(world.download(&run, "plan_file", &world.token).await.0, StatusCode::NOT_FOUND, "nobody may");
    let read = world.audit_actions(&run).await.iter().filter(|action| *action == "run.read").count();
    assert_eq!(read, 2 * 7 + 2, "each artifact each time, and of each log that it was read within the hour");
}

#[tokio::test]
async fn a_long_log_is_downloaded_once_it_is_stored_and_read_by_pages_before() {
    let (world, _store) = served().await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    let chunk = vec![b'x'; 400 << 10];
    for offset in [0, chunk.len(), 2 * chunk.len()] {
        assert_eq!(executor.log(5, offset as u64, &chunk).await.0, StatusCode::OK);
    }
    let (status, problem) = world.get(&format!("runs/{run}/artifacts/log-5")).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "log-not-stored"), "{problem}");
    assert_eq!(problem["bytes"], 3 * chunk.len());
    let (status, page) = world.get(&format!("runs/{run}/logs?position=5&offset=900000")).await;
    assert_eq!((status, page["offset"].as_i64()), (StatusCode::OK, Some(900_000)));

    executor.fail("permanent", "enough").await;
    assert_eq!(sweeps::compact_logs(&world.plane.as_function(Function::Reconciler)).await.unwrap(), 1);
    let (way, bytes) = world.download(&run, "log-5", &world.token).await;
    assert_eq!((way, bytes.len()), (StatusCode::TEMPORARY_REDIRECT, 3 * chunk.len()));
}

#[tokio::test]
async fn names_that_no_artifact_has_are_not_found() {
    let world = WorkspaceFixture::new().await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.log(1, 0, b"text").await;
    for name in [
        "log",
        "log-",
        "log-0",
        "log-01",
        "log-+1",
        "log--1",
        "log-99",
        "log-70000",
        "log-1x",
        "LOG-1",
        "plan-text",
        "plan_text",
        "nonsense",
        "%00",
        "..",
        "log-1%2F..",
    ] {
        let (status, problem) = world.get(&format!("runs/{run}/artifacts/{name}")).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{name}: {problem}");
    }
    // A step without a log has an empty one.
    let (status, bytes) = world.download(&run, "log-2", &world.token).await;
    assert_eq!((status, bytes.len()), (StatusCode::OK, 0));
}

#[tokio::test]
async fn an_executor_that_did_not_restore_the_approved_working_directory_may_not_apply() {
    let world = WorkspaceFixture::new().await;
    let archive = Sha256Digest::of(b"an archive");
    for (restored, expected) in
        [(None, "failed"), (Some(Sha256Digest::of(b"another")), "failed"), (Some(archive), "applying")]
    {
        let run = world.trigger("apply").await;
        let mut plan = FakeExecutor::start(&world.plane).await;
        plan.working_directory = Some(archive);
        assert_eq!(plan.upload(ArtifactKind::WorkingDirectory, b"an archive").await, StatusCode::NO_CONTENT);
        assert_eq!(plan.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        assert_eq!(world.download(&run, "working_directory", &world.token).await.0, StatusCode::NOT_FOUND);
        world.post(&format!("approvals/{run}/approve"), json!({})).await;
        let apply = FakeExecutor::start(&world.plane).await;
        let approved = apply.bundle.plan.clone().unwrap();
        assert_eq!(approved.working_directory_sha256, Some(archive));

        let begun = json!({ "plan_sha256": approved.sha256, "working_directory_sha256": restored });
        apply.call(Method::POST, "apply/begin", begun).await;

        assert_eq!(world.status(&run).await, expected);
    }
}

#[tokio::test]
async fn plan_files_go_when_their_run_ends_and_the_rest_after_the_configured_days() {
    let (mut world, store) = served().await;
    world.run_sql("UPDATE installation SET default_retention_enabled = false").await;
    let (ended, _) = with_everything(&world).await;
    let waiting = world.trigger("apply").await;
    let plan = FakeExecutor::start(&world.plane).await;
    plan.upload(ArtifactKind::WorkingDirectory, b"an archive").await;
    plan.plan(ADDS_ONE).await;
    let reconciler = world.plane.as_function(Function::Reconciler);
    sweeps::compact_logs(&reconciler).await.unwrap();
    let rows = reconciler.db.conn().await.unwrap().query("SELECT key FROM blobs", &[]).await.unwrap();
    let stored = async || {
        let mut count = 0;
        for row in &rows {
            count += usize::from(store.blobs.get(row.get(0)).await.is_ok());
        }
        count
    };
    let sweep = async || {
        let before = stored().await;
        let deleted = plumbline_core::delivery::runs::retention::sweep(&reconciler).await.unwrap();
        assert_eq!(before - stored().await, deleted, "objects go with their rows");
        deleted
    };

    assert_eq!((sweep().await, sweep().await), (1, 0), "the plan file of the ended run");
    world.post(&format!("runs/{waiting}/cancel"), json!({})).await;
    assert_eq!(sweep().await, 2, "the plan file and the archive of the cancelled run");
    let day = Duration::from_hours(24);
    world.plane.advance(day * 400).await;
    assert_eq!(sweep().await, 0, "everything else is kept after an upgrade");

    let admin = world.plane.login(plumbline_test_support::plane::ADMIN_EMAIL).await;
    for (name, days) in [("run_log_days", 401), ("run_artifact_days", 403)] {
        let (path, body) = (format!("/api/v1/runtime-config/retention.{name}"), json!({ "value": days }));
        assert_eq!(
            world.plane.call_with("PUT", &path, admin.as_str(), body, &[("if-match", "*")]).await.0,
            200
        );
    }
    assert_eq!(sweep().await, 0, "not yet");
    world.plane.advance(day * 2).await;
    assert_eq!(sweep().await, 2, "the logs");
    let id = ended.parse::<uuid::Uuid>().unwrap().into();
    let notices =
        plumbline_core::delivery::runs::notices::of(&reconciler.db.conn().await.unwrap(), id).await.unwrap();
    assert_eq!((notices[0].summary.as_str(), &notices[0].detail), ("Deprecated", &None));
    world.plane.advance(day * 2).await;
    assert_eq!(sweep().await, 6 + 4);
    world.token = world.plane.user(Role::Admin).await;
    let left = world.artifacts(&ended).await;
    assert!(left.len() == 1 && left[0]["kind"] == "errored_state", "{left:?}");
    for path in ["artifacts/log-1", "logs?position=1", "plan"] {
        assert_eq!(slug(&world.get(&format!("runs/{ended}/{path}")).await.1), "details-expired", "{path}");
    }
    let expired = world.run(&ended).await["expired"].take();
    assert_eq!(json!([expired["logs"], expired["artifacts"], expired["steps"]]), json!([true, true, false]));
}

#[tokio::test]
async fn a_log_that_is_archived_during_a_request_is_still_returned() {
    let world = WorkspaceFixture::new().await;
    let (run, executor) = world.applying().await;
    let position = executor.position("After Apply");
    executor.log(position, 0, b"migrated").await;
    executor.apply_done().await;
    // The request is audited after it has read the step, and before it reads the chunks.
    let mut conn = world.plane.db().conn().await.unwrap();
    let held = conn.begin().await.unwrap();
    held.execute("LOCK TABLE audit_entries", &[]).await.unwrap();
    let archive = async {
        world.plane.until_a_lock_is_waited_for().await;
        assert_eq!(sweeps::compact_logs(&world.plane.as_function(Function::Reconciler)).await.unwrap(), 1);
        held.commit().await.unwrap();
    };

    let path = format!("runs/{run}/logs?position={position}");
    let ((_, page), ()) = futures::join!(world.get(&path), archive);

    assert_eq!(page["text"], "migrated");
}
