//! Runs of uploaded code.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::uploads::ARCHIVE_BYTES_MAX;
use plumbline_core::platform::access::Role;
use plumbline_runtime::Function;
use plumbline_test_support::api::auto_apply::auto_apply_rule;
use plumbline_test_support::api::pools::{assign_pool, redeem, update_pool};
use plumbline_test_support::api::runs::uploads::{archive, key_in, send};
use plumbline_test_support::executors::{self, ADDS_ONE, FakeExecutor, NO_CHANGES, claim_and_prepare, nonce};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

use crate::api::gates::scan_options::ScanOptionsExt as _;

fn id_of(object: &Value) -> String {
    object["id"].as_str().unwrap().to_owned()
}

fn assert_refused((status, problem): (StatusCode, Value), reason: &str) {
    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
    assert!(problem["detail"].as_str().unwrap().contains(reason), "{reason}: {problem}");
}

fn uploads_of(world: &WorkspaceFixture) -> String {
    format!("workspaces/{}/uploads", world.workspace)
}

async fn set_mode(world: &WorkspaceFixture, mode: &str) -> Value {
    let path = format!("/api/v1/workspaces/{}/upload-mode", world.workspace);
    let (status, _, set) =
        world.plane.call("PUT", &path, world.token.as_str(), json!({ "uploads": mode })).await;
    assert_eq!(status, StatusCode::OK, "{set}");
    set
}

/// The ID of a finished upload with one file of this name.
async fn upload(world: &WorkspaceFixture, file: &str) -> String {
    let (status, created) = world.post(&uploads_of(world), json!({})).await;
    assert_eq!(status, StatusCode::CREATED, "{created}");
    send(&world.plane, &created, archive(file)).await;
    let finish = format!("{}/{}/finish", uploads_of(world), id_of(&created));
    let (status, finished) = world.post(&finish, json!({})).await;
    assert_eq!((status, &finished["status"]), (StatusCode::OK, &json!("uploaded")), "{finished}");
    id_of(&finished)
}

async fn start(world: &WorkspaceFixture, command: &str, upload: &str) -> (StatusCode, Value) {
    world
        .post("runs", json!({ "workspace_id": world.workspace, "command": command, "upload_id": upload }))
        .await
}

/// The ID of a run of the upload that has its plan.
async fn planned(world: &WorkspaceFixture, command: &str, upload: &str) -> String {
    let (status, run) = start(world, command, upload).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    let (status, answer) = FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    id_of(&run)
}

async fn apply(world: &WorkspaceFixture, run: &str) {
    let (status, answer) = world.post(&format!("approvals/{run}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
}

async fn is_stored(world: &WorkspaceFixture, key: &str) -> bool {
    world.plane.deps.blobs.head(key).await.unwrap().is_some()
}

#[tokio::test]
async fn an_upload_is_pinned_by_its_digest_and_applied_only_by_a_user() {
    let world = WorkspaceFixture::new().await;
    assert_eq!(world.post("auto-apply-rules", auto_apply_rule("all")).await.0, StatusCode::CREATED);
    assert_refused(world.post(&uploads_of(&world), json!({})).await, "does not accept uploaded code");
    assert!(set_mode(&world, "plan").await["warnings"][0].as_str().unwrap().contains("plan role"));
    let (upload, sha256) = (upload(&world, "main.tf").await, json!(Sha256Digest::of(&archive("main.tf"))));
    assert_refused(start(&world, "apply", &upload).await, "only plans uploaded code");
    set_mode(&world, "apply").await;

    let run = id_of(&start(&world, "apply", &upload).await.1);
    let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
    let (_, bundle) = executors::trade(&world.plane, &launch.ticket, &nonce(1)).await;
    let source = &bundle["upload"];
    assert_eq!((&source["sha256"], &bundle["source"]["branch"]), (&sha256, &json!("~upload")));
    assert_eq!(
        world.plane.deps.blobs.get(key_in(&source["download"]["url"])).await.unwrap(),
        archive("main.tf")
    );
    let executor = FakeExecutor::traded(&world.plane, launch, serde_json::from_value(bundle).unwrap());
    let (status, _) = executor.step(1, json!({ "status": "succeeded", "commit": "a".repeat(40) })).await;
    assert!(status.is_client_error(), "an upload cannot pass for a commit");
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);

    let shown = world.run(&run).await;
    assert_eq!((&shown["status"], &shown["commit_sha"]), (&json!("awaiting_approval"), &Value::Null));
    assert_eq!(shown["upload"]["sha256"], sha256);
    assert!(shown.to_string().contains("the run uses uploaded code"), "{shown}");
    let entries = world.get(&format!("audit?run_id={run}")).await.1.to_string();
    assert!(entries.contains(sha256.as_str().unwrap()), "{entries}");
    world.run_sql("UPDATE runs SET upload_sha256 = sha256(upload_sha256)").await;
    assert_ne!(world.run(&run).await["approval_digest"], shown["approval_digest"]);

    set_mode(&world, "plan").await;
    assert_refused(world.post(&format!("approvals/{run}/approve"), json!({})).await, "only plans");
    set_mode(&world, "apply").await;
    apply(&world, &run).await;
    let (status, problem) = world.post(&format!("environments/{}/promote", world.workspace), json!({})).await;
    assert!(status.is_client_error() && problem.to_string().contains("uploaded code"), "{problem}");
}

#[tokio::test]
async fn a_bad_archive_is_refused_and_nothing_of_it_is_kept() {
    let world = WorkspaceFixture::new().await;
    set_mode(&world, "plan").await;
    let (whole, too_many) = (archive("main.tf"), usize::try_from(ARCHIVE_BYTES_MAX).unwrap() + 1);
    for (bytes, request, reason) in [
        (archive("../main.tf"), json!({}), "outside the root"),
        (whole[..whole.len() - 4].to_vec(), json!({}), "truncated"),
        (vec![0; too_many], json!({}), "larger than 100 MiB"),
        (whole.clone(), json!({ "sha256": Sha256Digest::of(b"other") }), "checksum"),
    ] {
        let created = world.post(&uploads_of(&world), json!({})).await.1;
        let id = id_of(&created);
        let finish = format!("{}/{id}/finish", uploads_of(&world));
        assert_refused(world.post(&finish, request.clone()).await, "has been received");
        send(&world.plane, &created, bytes).await;

        assert_refused(world.post(&finish, request).await, reason);

        assert_refused(start(&world, "plan", &id).await, reason);
        assert!(!is_stored(&world, key_in(&created["put"]["url"])).await, "{reason}");
        assert!(!is_stored(&world, &format!("uploads/{id}.tar.gz")).await, "{reason}");
    }
    assert_eq!(world.get("runs").await.1["items"], json!([]));
}

#[tokio::test]
async fn even_a_plan_of_an_upload_needs_the_right_to_apply_in_its_own_workspace() {
    let mut world = WorkspaceFixture::new().await;
    set_mode(&world, "plan").await;
    let upload = upload(&world, "main.tf").await;
    let run = planned(&world, "plan", &upload).await;
    let key = world.post("api-keys", json!({ "name": "ci", "capability": "plan" })).await.1;
    let mut callers = vec![(key["token"].as_str().unwrap().to_owned(), StatusCode::FORBIDDEN)];
    for (right, expected) in [("plan", StatusCode::FORBIDDEN), ("apply", StatusCode::CREATED)] {
        let viewer = world.plane.user(Role::Viewer).await;
        let user = world.read_as(&viewer, "me").await["email"].clone();
        let grant = json!({ "user": user, "rights": [right], "selector": { "names": ["net"] } });
        assert_eq!(world.post("grants", grant).await.0, StatusCode::CREATED);
        callers.push((viewer, expected));
    }

    let new = json!({ "workspace_id": world.workspace, "command": "plan", "upload_id": upload });
    for (token, expected) in callers {
        for (path, body) in [("runs".to_owned(), new.clone()), (format!("runs/{run}/repeat"), json!({}))] {
            let (status, answer) = post(&world.plane, &token, &format!("/api/v1/{path}"), body).await;
            assert_eq!(status, expected, "{path}: {answer}");
            assert!(status != StatusCode::CREATED || answer["branch"] == "~upload", "{answer}");
        }
    }
    world.workspace = world.add_workspace(json!({ "repo_url": "" })).await;
    assert_eq!(start(&world, "plan", &upload).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_workspace_without_a_repository_keeps_checks_and_destroys_its_last_applied_upload() {
    let mut world = WorkspaceFixture::new().await;
    world.workspace = world.add_workspace(json!({ "repo_url": "" })).await;
    let own = format!("workspaces/{}", world.workspace);
    assert_eq!(world.get(&own).await.1["uploads"], "apply");
    for command in ["plan", "apply", "drift", "destroy"] {
        let new = json!({ "workspace_id": world.workspace, "command": command });
        assert_refused(world.post("runs", new).await, "has no repository");
    }
    let [replaced, applied, only_planned] =
        [upload(&world, "a.tf").await, upload(&world, "b.tf").await, upload(&world, "c.tf").await];
    apply(&world, &planned(&world, "apply", &replaced).await).await;
    apply(&world, &planned(&world, "apply", &applied).await).await;
    let plan = planned(&world, "plan", &only_planned).await;
    assert_eq!(world.get(&own).await.1["health"]["status"], "ok", "other code says nothing about drift");
    let abandoned = world.post(&uploads_of(&world), json!({})).await.1;
    send(&world.plane, &abandoned, archive("d.tf")).await;

    world.plane.advance(Duration::from_secs(8 * 24 * 3600)).await;
    let reconciler = world.plane.as_function(Function::Reconciler);
    let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
    world.token = world.plane.user(Role::Admin).await;

    let report = reports.iter().find(|report| report.name == "source_uploads.retention").unwrap();
    assert_eq!(report.outcome, Ok(3));
    for id in [&replaced, &applied, &only_planned] {
        assert_eq!(is_stored(&world, &format!("uploads/{id}.tar.gz")).await, *id == applied);
    }
    assert!(!is_stored(&world, key_in(&abandoned["put"]["url"])).await);
    assert_eq!(world.run(&plan).await["upload"]["status"], "expired");
    assert_refused(start(&world, "plan", &only_planned).await, "expired");

    let check = world.trigger("drift").await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.get(&own).await.1["drift_verdict"]["outcome"], "confirmed");
    for run in [check, world.trigger("destroy").await] {
        assert_eq!(world.run(&run).await["upload"]["id"], applied);
    }
}

#[tokio::test]
async fn the_run_variables_of_an_applied_upload_are_kept_and_reused_with_it() {
    let mut world = WorkspaceFixture::new().await;
    world.workspace = world.add_workspace(json!({ "repo_url": "" })).await;
    let own = format!("workspaces/{}", world.workspace);
    let new = json!({ "workspace_id": world.workspace, "command": "apply", "upload_id": upload(&world, "a.tf").await,
        "variables": [{ "key": "size", "value": "large", "is_secret": true }] });
    let run = id_of(&world.post("runs", new).await.1);
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    apply(&world, &run).await;

    world.plane.advance(Duration::from_secs(8 * 24 * 3600)).await;
    let reconciler = world.plane.as_function(Function::Reconciler);
    let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
    assert!(reports.iter().any(|report| report.name == "runs.retention" && report.outcome.is_ok()));
    world.token = world.plane.user(Role::Admin).await;

    for command in ["drift", "destroy"] {
        world.trigger(command).await;
        let executor = FakeExecutor::start(&world.plane).await;
        let given = Vec::from_iter(executor.bundle.variables.iter().map(|one| (&*one.key, &*one.value)));
        assert_eq!(given, [("size", "large")], "{command}");
        if command == "drift" {
            assert_eq!(executor.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
            assert_eq!(world.get(&own).await.1["drift_verdict"]["outcome"], "confirmed");
        }
    }
}

#[tokio::test]
async fn a_queued_plan_or_apply_of_an_upload_fails_once_an_admin_has_disallowed_it() {
    for (is_approved, mode, reason) in [(false, "off", "does not accept"), (true, "plan", "only plans")] {
        let world = WorkspaceFixture::new().await;
        set_mode(&world, "apply").await;
        let run = id_of(&start(&world, "apply", &upload(&world, "main.tf").await).await.1);
        if is_approved {
            FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
            assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
        }
        set_mode(&world, mode).await;

        let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
        assert!(executors::trade(&world.plane, &launch.ticket, &nonce(1)).await.0.is_client_error());

        let shown = world.run(&run).await;
        assert_eq!(shown["status"], "failed");
        assert!(shown["error"].as_str().unwrap().contains(reason), "{shown}");
    }
}

#[tokio::test]
async fn drift_from_an_upload_is_labelled_and_its_repair_needs_a_user() {
    let mut world = WorkspaceFixture::new().await;
    world.workspace = world.add_workspace(json!({ "repo_url": "" })).await;
    let rule = json!({
        "name": "sizes", "selector": { "environments": ["dev", "prod"] }, "resource_types": ["a"], "attributes": ["size"],
    });
    assert_eq!(world.post("drift-repair-rules", rule).await.0, StatusCode::CREATED);
    let (upload, sha256) = (upload(&world, "main.tf").await, json!(Sha256Digest::of(&archive("main.tf"))));
    apply(&world, &planned(&world, "apply", &upload).await).await;
    set_mode(&world, "off").await;
    let update = |before: u32, after: u32| {
        json!([{ "address": "a.b", "mode": "managed", "type": "a", "change": {
            "actions": ["update"], "before": { "size": before }, "after": { "size": after },
            "before_sensitive": {}, "after_sensitive": {},
        } }])
    };
    let plan =
        json!({ "format_version": "1.2", "resource_drift": update(1, 2), "resource_changes": update(2, 1) });
    let plan = plan.to_string();
    world.trigger("drift").await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(&plan).await.0, StatusCode::NO_CONTENT);

    let path = format!("drift/{}", world.workspace);
    let report = world.get(&path).await.1;
    assert_eq!(report["verdict"]["examined"]["upload_sha256"], sha256, "{report}");
    let repair = &report["repair"];
    assert_eq!((&repair["upload_sha256"], &repair["commit_sha"]), (&sha256, &Value::Null));
    assert!(repair["reasons"].to_string().contains("never applied automatically"), "{repair}");

    let (status, run) = world.post(&format!("{path}/repair"), json!({})).await;
    assert!(status.is_success(), "{run}");
    let entries = world.get(&format!("audit?run_id={}", id_of(&run))).await.1.to_string();
    assert!(entries.contains(sha256.as_str().unwrap()) && !entries.contains("upload:"), "{entries}");
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(&plan).await.0, StatusCode::NO_CONTENT);
    let shown = world.run(&id_of(&run)).await;
    assert_eq!((&shown["status"], &shown["upload"]["id"]), (&json!("awaiting_approval"), &json!(upload)));
    apply(&world, &id_of(&run)).await;
}

#[tokio::test]
async fn an_upload_is_always_scanned_first() {
    let world = WorkspaceFixture::new().await;
    world.enforce_scan("serious", "beside_plan").await;
    set_mode(&world, "plan").await;
    start(&world, "plan", &upload(&world, "main.tf").await).await;
    assert_eq!(
        world.start_scan().await.1,
        json!({ "blocks_only_serious": true, "plans_when_blocked": false })
    );
}

#[tokio::test]
async fn a_pool_runs_uploads_only_while_it_allows_them() {
    let world = WorkspaceFixture::new().await;
    set_mode(&world, "plan").await;
    let code = upload(&world, "main.tf").await;
    let pool = assign_pool(&world).await;
    assert!(set_mode(&world, "plan").await["warnings"].to_string().contains("--allow-uploads"));
    assert_refused(world.post(&uploads_of(&world), json!({})).await, "--allow-uploads");
    assert_refused(start(&world, "plan", &code).await, "--allow-uploads");

    update_pool(&world, &pool, json!({ "allow_uploads": true })).await;
    start(&world, "plan", &code).await;
    assert_eq!(redeem(&world.plane, &pool).await.0, StatusCode::OK);
    let queued = id_of(&start(&world, "plan", &code).await.1);

    update_pool(&world, &pool, json!({ "allow_uploads": false })).await;
    assert!(redeem(&world.plane, &pool).await.0.is_client_error());
    let run = world.run(&queued).await;
    assert!(run["status"] == "failed" && run["error"].to_string().contains("--allow-uploads"), "{run}");
}
