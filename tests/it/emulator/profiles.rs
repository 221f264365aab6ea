//! A run with an executor profile, from the emulator's environment to Terraform's.

use nix::sys::signal::Signal;
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::{commit_and_push, demo_repository};
use serde_json::json;

const NEEDS_THE_PROFILE: &str = r#"resource "terraform_data" "tools" {
  provisioner "local-exec" {
    command = "printenv PATH | grep -q /opt/profile-tools"
  }
}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn an_apply_runs_with_the_profile_of_its_workspace() {
    let scratch = scratch();
    let (home, root) = (scratch.path().join("home"), scratch.path().join("git"));
    let path = format!("{}:/opt/profile-tools", std::env::var("PATH").unwrap());
    let profiles = json!({ "tools": { "business_units": ["default"], "environment": { "PATH": path } } });
    let mut up =
        command(&Vec::from_iter("up --fsync off --port 0 --store-port 0 --pg-port 0 --scan off".split(' ')));
    up.arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
    up.env("PLUMBLINE_EXECUTOR_PROFILES", profiles.to_string());
    let mut up = Up::spawn(up, &home).await;
    std::fs::create_dir(&root).unwrap();
    let repository = demo_repository(&root).await;
    std::fs::write(root.join("work/environments/dev/tools.tf"), NEEDS_THE_PROFILE).unwrap();
    commit_and_push(&root.join("work")).await;
    let session = Session::sign_in(&up.facts()).await;
    let workspace = session.import(&repository.url).await.remove(0);

    session.put(&format!("workspaces/{workspace}/executor-profile"), json!({ "profile": "tools" })).await;
    let applied = session.apply(&workspace).await;

    assert_eq!(applied["executor_profile"], "tools", "{applied}");
    up.signal(Signal::SIGTERM);
    assert_eq!(up.ended().await, Some(0));
}
