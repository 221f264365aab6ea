//! `up --examples`: a first run and a first service order, also after a restart.

use std::path::Path;

use nix::sys::signal::Signal;
use plumbline_test_support::cli::server::Plumb;
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::git::git_command;
use plumbline_test_support::polling::eventually;
use serde_json::Value;

/// The commands that the start message recommends.
const PLAN: &str = "run plan example";
const ORDER: &str = "instance order web --size small --wait";

async fn start(home: &Path, helm: &Path) -> (Up, Plumb) {
    let line = "up --examples --fsync off --port 0 --store-port 0 --pg-port 0 --scan off --install-tools off";
    let mut up = command(&Vec::from_iter(line.split(' ')));
    up.arg("--dir").arg(home).arg("--cache").arg(home.with_file_name("cache"));
    up.env("PLUMBLINE_TOOL_DIRS", helm.with_file_name(""));
    let up = Up::first_start(up, home).await;
    eventually("it is ready", || !up.out().is_empty()).await;
    for next in [PLAN, ORDER] {
        assert!(up.out().contains(&format!("plumb {next}\n")), "{}", up.log());
    }
    let (plumb, facts) = (Plumb::new(&up.facts().url), up.facts());
    let password = std::fs::read_to_string(&facts.password_file).expect("a password");
    let login =
        plumb.run_with(&["login", "--email", &facts.admin_email, "--password-stdin"], &password).await;
    assert_eq!(login.code, 0, "{login:?}");
    (up, plumb)
}

async fn json(plumb: &Plumb, line: &str) -> Value {
    let done = plumb.run(&Vec::from_iter(line.split(' ').chain(["--json"]))).await;
    assert_eq!(done.code, 0, "{line}: {done:?}");
    done.json()
}

#[tokio::test]
async fn a_run_and_an_order_are_one_command_each_and_a_restart_registers_nothing_twice() {
    let Some(helm) = std::env::var_os("PLUMBLINE_TEST_HELM3") else {
        eprintln!("SKIP: PLUMBLINE_TEST_HELM3 is not set");
        return;
    };
    let scratch = scratch();
    let home = scratch.path().join("home");
    for round in 1..=3 {
        let (mut up, plumb) = start(&home, Path::new(&helm)).await;
        if round < 3 {
            assert_eq!(json(&plumb, PLAN).await["plan_summary"]["add"], 8);
            assert_eq!(json(&plumb, ORDER).await["status"], "ready");
        }
        assert_eq!(json(&plumb, "catalog show").await["version"], 1);
        for list in ["workspace list", "cluster list"] {
            assert_eq!(json(&plumb, list).await["items"].as_array().map(Vec::len), Some(1), "{list}");
        }
        let url = std::fs::read_to_string(home.join("examples/url")).expect("the URL") + "/example.git";
        let push = git_command(&home.join("examples/demo-stack"), &["push", &url, "main:other"]).output();
        let refusal = String::from_utf8_lossy(&push.expect("git runs").stderr).into_owned();
        assert!(refusal.contains("403"), "{refusal}");
        up.signal(Signal::SIGTERM);
        assert_eq!(up.ended().await, Some(0));
        if round == 2 {
            // As after a start that was interrupted while it registered the examples.
            std::fs::remove_file(home.join("examples/registered")).expect("removed");
        }
    }
}
