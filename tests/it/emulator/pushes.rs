//! A push to a connected repository, from the sync to the apply, with real Git and Terraform.

use plumbline_test_support::emulator::session::Session;

use super::terminal::Terminal;

#[tokio::test]
async fn a_push_starts_a_run_that_applies_the_pushed_commit() {
    let terminal = Terminal::signed_in().await;
    let first = "resource \"terraform_data\" \"first\" {}\n";
    let repository = terminal.repository(&[("main.tf", first)]).await;
    terminal.ok(&format!("plumb workspace import {}", repository.url)).await;
    terminal.ok(&format!("plumb repo connect {} --git-host none", repository.url)).await;
    terminal.ok("plumb repo sync").await;

    let commit = terminal.commit("demo", &[("second.tf", &first.replace("first", "second"))]);
    terminal.ok("plumb repo sync").await;

    let session = Session::sign_in(&terminal.emulator.facts).await;
    let runs = session.get("runs").await;
    let [run] = runs["items"].as_array().unwrap().as_slice() else { panic!("expected one run: {runs}") };
    assert_eq!(run["trigger_source"], "push", "{run}");
    let id = run["id"].as_str().unwrap();
    session.run(id, "awaiting_approval").await;
    let applied = terminal.json(&format!("plumb approve {id} --yes")).await;
    assert_eq!(applied["status"], "applied", "{applied}");
    assert_eq!(applied["commit_sha"], commit.trim(), "{applied}");
    assert_eq!(applied["plan_summary"]["add"], 2, "{applied}");
    terminal.emulator.stop().await.expect("it stops");
}
