//! From dev to staging with the real terraform.

use plumbline_emulator::Emulator;
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::{commit_and_push, demo_repository};
use serde_json::json;

#[tokio::test]
async fn the_commit_that_was_applied_is_planned_and_applied_in_staging_with_a_state_of_its_own() {
    let scratch = scratch();
    let options = initialised(scratch.path().join("home")).await;
    let emulator = Emulator::start(options).await.expect("it starts");
    let root = scratch.path().join("git");
    std::fs::create_dir(&root).expect("created");
    let repository = demo_repository(&root).await;
    let session = Session::sign_in(&emulator.facts).await;
    let workspaces = session.import(&repository.url).await;
    let [dev] = workspaces.as_slice() else { panic!("one workspace, not {workspaces:?}") };
    let proven = session.apply(dev).await;
    let state_of_dev = session.get(&format!("state/{dev}")).await;
    // The branch goes on: with this commit there would be one replica less.
    let services = repository.root.join("work/environments/dev/services.auto.tfvars");
    let text = std::fs::read_to_string(&services).expect("it is there");
    std::fs::write(&services, text.replace("replicas = 2", "replicas = 1")).expect("written");
    commit_and_push(&repository.root.join("work")).await;

    // No copy gets a directory that names the source's environment.
    let staging = json!({ "name": "staging", "environment": "staging", "repo_url": repository.url,
                          "tf_working_dir": "environments/dev" });
    session.post("workspaces", staging).await;

    let promotion = session.post(&format!("environments/{dev}/promote"), json!({})).await;

    let (staging, run) = (&promotion["workspace_id"], &promotion["run_id"]);
    let (staging, run) = (staging.as_str().expect("a workspace"), run.as_str().expect("a run"));
    let planned = session.run(run, "awaiting_approval").await;
    assert_eq!(planned["commit_sha"], proven["commit_sha"], "{planned}");
    assert_eq!(planned["plan_summary"]["add"], proven["plan_summary"]["add"], "nothing is there yet");
    session.post(&format!("approvals/{run}/approve"), json!({ "digest": planned["approval_digest"] })).await;
    session.run(run, "applied").await;
    let state_of_staging = session.get(&format!("state/{staging}")).await;
    assert_ne!(state_of_staging["lineage"], state_of_dev["lineage"]);
    assert_eq!(state_of_staging["resources"].as_array().map(Vec::is_empty), Some(false));
    assert_eq!(session.get(&format!("state/{dev}")).await, state_of_dev, "nobody touched it");
    emulator.stop().await.expect("it stops");
}
