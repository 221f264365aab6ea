//! A plan and its apply on real executors that were launched before the run.

use std::time::Duration;

use nix::sys::signal::Signal;
use plumbline_test_support::emulator::program::{Up, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::demo_repository;
use plumbline_test_support::polling::{INTERVAL, ensure, poll};

async fn wait_until_ready(session: &Session) {
    poll(Duration::from_secs(60), INTERVAL, || async move {
        let checks = session.get("admin/checks").await.to_string();
        ensure(checks.contains("2 of 2 ready"), &checks)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_and_its_apply_each_use_a_warm_executor() {
    let scratch = scratch();
    let (home, root) = (scratch.path().join("home"), scratch.path().join("git"));
    let mut command = Up::command(&home, [0; 3], &["--scan", "off"]);
    command.env("PLUMBLINE_WARM_EXECUTORS", "2").env("PLUMBLINE_LOG", "info");
    let mut up = Up::spawn(command, &home).await;
    std::fs::create_dir(&root).unwrap();
    let repository = demo_repository(&root).await;
    let session = Session::sign_in(&up.facts()).await;
    let workspace = session.import(&repository.url).await.remove(0);
    wait_until_ready(&session).await;

    session.apply(&workspace).await;

    wait_until_ready(&session).await;
    assert_eq!(up.log().matches("warm executor bound").count(), 2, "{}", up.log());
    up.signal(Signal::SIGTERM);
    assert_eq!(up.ended().await, Some(0));
}
