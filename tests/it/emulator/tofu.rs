//! Runs with the real OpenTofu.

use nix::sys::signal::Signal;
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::{commit_and_push, demo_repository};
use serde_json::json;

use crate::clients::program;

#[tokio::test(flavor = "multi_thread")]
async fn opentofu_takes_over_what_terraform_has_applied() {
    let Some(tofu) = program("tofu").await else { return };
    let scratch = scratch();
    let (home, root) = (scratch.path().join("home"), scratch.path().join("git"));
    let mut up =
        command(&Vec::from_iter("up --fsync off --port 0 --store-port 0 --pg-port 0 --scan off".split(' ')));
    up.arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
    up.env("PLUMBLINE_TOOL_DIRS", tofu.path.parent().unwrap());
    let mut up = Up::spawn(up, &home).await;
    std::fs::create_dir(&root).unwrap();
    let repository = demo_repository(&root).await;
    let session = Session::sign_in(&up.facts()).await;
    let workspace = session.import(&repository.url).await.remove(0);
    session.apply(&workspace).await;

    let stack = root.join("work/environments/dev");
    std::fs::write(stack.join("plumbline.yaml"), "tool: tofu\n").unwrap();
    std::fs::write(stack.join("more.tf"), r#"resource "terraform_data" "more" {}"#).unwrap();
    commit_and_push(&root.join("work")).await;
    let applied = session.apply(&workspace).await;

    assert_eq!([&applied["tool"], &applied["plan_summary"]["add"]], [&json!("tofu"), &json!(1)], "{applied}");
    let newest = session.get(&format!("workspaces/{workspace}/state-versions")).await["items"][0].take();
    assert_eq!(newest["terraform_version"], tofu.version);
    let diff = session.get(&format!("state-versions/{}/diff", newest["id"].as_str().unwrap())).await;
    assert_eq!([&diff["added"], &diff["removed"]], [&json!(["terraform_data.more"]), &json!([])]);
    up.signal(Signal::SIGTERM);
    assert_eq!(up.ended().await, Some(0));
}
