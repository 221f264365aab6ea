//! A unit's webhook hears of a real run, through every function, and no secret of it.

use plumbline_emulator::Emulator;
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::receiver::Receiver;
use serde_json::json;

const STACK: &str = r#"
variable "key" {}
resource "terraform_data" "one" { input = var.key }
"#;
const SECRET: &str = "planted-81c2-in-a-variable";

async fn set(session: &Session, integration: &str, url: &str) {
    let call = session.http.put(format!("{}/api/v1/integrations/{integration}", session.url));
    let call = call.bearer_auth(&session.token).header("X-Business-Unit", "default").header("If-Match", "*");
    let answer = call.json(&json!({ "webhook_url": url })).send().await.expect("an answer");
    assert_eq!(answer.status(), 200, "{integration}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_webhook_hears_once_of_each_event_of_a_real_run_while_another_channel_is_dead() {
    let scratch = scratch();
    let emulator = Emulator::start(initialised(scratch.path().join("home")).await).await;
    let emulator = emulator.expect("it starts");
    let root = scratch.path().join("git");
    std::fs::create_dir(&root).expect("created");
    let repository = serve(&root, None).await;
    init_with_work_tree(&root, &repository.url);
    let work = root.join("work");
    std::fs::write(work.join("main.tf"), STACK).expect("written");
    commit_and_push(&work).await;

    let session = Session::sign_in(&emulator.facts).await;
    let receiver = Receiver::start().await;
    let dead = format!("http://127.0.0.1:{}/hook", reserved_port());
    set(&session, "teams", &dead).await;
    set(&session, "notification", &receiver.url).await;
    let secret = json!({ "key": "key", "value": SECRET, "is_secret": true });
    session.post("variables", secret).await;
    let new = json!({ "name": "net", "environment": "dev", "repo_url": repository.url });
    let workspace = session.post("workspaces", new).await["id"].as_str().expect("an id").to_owned();
    let run = session.post("runs", json!({ "workspace_id": workspace, "command": "apply" })).await;
    let run = run["id"].as_str().expect("an id");
    let digest = &session.run(run, "awaiting_approval").await["approval_digest"];
    // Each event is a task of its own, so a later one could be delivered first.
    let mut posted = receiver.wait_for(1).await;
    session.post(&format!("approvals/{run}/approve"), json!({ "digest": digest })).await;
    session.run(run, "applied").await;

    posted.extend(receiver.wait_for(1).await);
    let events: Vec<String> = posted.iter().map(|one| one.json()["event"].to_string()).collect();
    assert_eq!(events, ["\"awaiting_approval\"", "\"applied\""]);
    assert!(posted.iter().all(|one| !one.body.contains(SECRET)), "{posted:?}");
    let tasks = session.get("tasks?kind=notification").await;
    assert_eq!(tasks["items"].as_array().map(Vec::len), Some(4), "two for each channel: {tasks}");
    emulator.stop().await.expect("it stops");
}
