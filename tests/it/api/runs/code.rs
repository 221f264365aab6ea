//! A run's links to its code, the commits since the last apply, and its target.

use plumbline_test_support::api::gates::fail_scan;

use super::*;

const COMMIT: &str = "c0ffee0000000000000000000000000000000000";
const REPOSITORY: &str = "https://git.example.com/acme/ops/_git/infra";

async fn on_azure_devops() -> WorkspaceFixture {
    let world = WorkspaceFixture::new().await;
    let fields = json!({ "repo_url": REPOSITORY, "aws_account_id": "111111111111", "region": "eu-west-1" });
    WorkspaceFixture { workspace: world.add_workspace(fields).await, ..world }
}

/// Starts the due attempt, and returns the applied commit of its bundle.
async fn start(world: &WorkspaceFixture) -> (FakeExecutor<'_>, Value) {
    let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
    let (_, bundle) = trade(&world.plane, &launch.ticket, &nonce(1)).await;
    let applied = bundle["applied_commit"].clone();
    (FakeExecutor::traded(&world.plane, launch, serde_json::from_value(bundle).unwrap()), applied)
}

#[tokio::test]
async fn a_run_links_to_its_commit_and_files_and_keeps_its_target() {
    let world = on_azure_devops().await;
    let id = world.trigger("apply").await;
    assert_eq!(world.run(&id).await["target"]["aws_account_id"], "111111111111");
    let executor = FakeExecutor::start(&world.plane).await;
    let report = json!({ "author": "Ada\u{202e}\nLovelace", "other_paths": [] });
    assert_eq!(executor.call(Method::PUT, "code", report.clone()).await.0, StatusCode::NO_CONTENT);
    executor.pin().await;
    let notice = |file: &str| json!({ "code": "terraform_warning", "severity": "warning", "summary": file, "file": file, "line": 4, "count": 1 });
    let notices = [notice("net/main.tf"), notice(".terraform/modules/vpc/main.tf")];
    executor.call(Method::PUT, "steps/1/notices", json!({ "notices": notices, "notices_omitted": 0 })).await;
    fail_scan(&executor).await;
    assert!(executor.call(Method::PUT, "code", report).await.0.is_client_error(), "the attempt has ended");
    world
        .plane
        .deps
        .db
        .conn()
        .await
        .unwrap()
        .batch("UPDATE workspaces SET region = 'us-east-1'")
        .await
        .unwrap();

    let file = |path: &str, line: u32| {
        let lines = format!("line={line}&lineEnd={}&lineStartColumn=1&lineEndColumn=1", line + 1);
        format!("{REPOSITORY}?path=/{path}&version=GC{COMMIT}&{lines}")
    };
    let run = world.run(&id).await;
    let code = json!({
        "commit_url": format!("{REPOSITORY}/commit/{COMMIT}"), "commit_author": "Ada", "since_last_apply": null,
        "file_urls": { "net/main.tf:4": file("net/main.tf", 4) },
    });
    assert_eq!(run["code"], code);
    assert_eq!(run["target"]["region"], "eu-west-1");
    let (_, findings) = world.get(&format!("runs/{id}/findings")).await;
    assert_eq!(findings["file_urls"], json!({ "main.tf:3": file("main.tf", 3) }));
}

#[tokio::test]
async fn the_commits_since_the_last_apply_are_bounded_or_unknown() {
    let world = on_azure_devops().await;
    let first = world.trigger("apply").await;
    let (executor, applied) = start(&world).await;
    assert_eq!(applied, Value::Null);
    executor.plan(ADDS_ONE).await;
    assert_eq!(world.post(&format!("approvals/{first}/approve"), json!({})).await.0, StatusCode::OK);
    let apply = FakeExecutor::start(&world.plane).await;
    apply.begin_apply().await;
    apply.apply_done().await;

    let id = world.trigger("plan").await;
    let (executor, applied) = start(&world).await;
    assert_eq!(applied, COMMIT);
    let head = "d".repeat(40);
    executor.step(1, json!({ "status": "succeeded", "commit": head })).await;
    let commits = vec![json!({ "sha": head, "subject": "Add a queue", "author": "Ada" }); 60];
    let compare_url = format!("{REPOSITORY}/branchCompare?baseVersion=GC{COMMIT}&targetVersion=GC{head}");
    for (history, total, listed) in [
        (Value::Null, Value::Null, 0),
        (json!({ "commits": commits, "total": 60, "missing": 0 }), json!(60), 50),
    ] {
        let report = json!({ "applied_commit": applied, "history": history, "other_paths": [] });
        assert_eq!(executor.call(Method::PUT, "code", report).await.0, StatusCode::NO_CONTENT);
        let run = world.run(&id).await;
        let since = &run["code"]["since_last_apply"];
        assert_eq!((&since["total"], since["commits"].as_array().unwrap().len()), (&total, listed));
        assert_eq!(since["compare_url"], compare_url);
    }
}

#[tokio::test]
async fn an_unknown_git_host_has_no_links() {
    let world = WorkspaceFixture::new().await;
    let run = world.run(&world.planned().await).await;
    assert_eq!((&run["commit_sha"], &run["code"]["commit_url"]), (&json!(COMMIT), &Value::Null));
}
