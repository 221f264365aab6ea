//! A viewer's way from a plan to an apply through the CLI, one granted right at a time.

use super::{Estate, PLAIN};

const PASSWORD: &str = "correct horse battery";

#[tokio::test]
async fn a_viewer_plans_applies_approves_and_sets_a_variable_with_the_right_for_each() {
    let estate = Estate::with(&[("app/main.tf", PLAIN)]).await;
    estate.create("app", "").await;
    let invite = estate.terminal.json("plumb user invite ada@example.com --member default=viewer").await;
    let (server, token) = (&estate.terminal.emulator.facts.url, invite["token"].as_str().expect("a token"));
    let as_ada = async |line: &str, code: i32| {
        let line = format!("PLUMB_SERVER={server} PLUMB_CONFIG_DIR=$HOME/ada {line}");
        let printed = estate.terminal.run(&line).await;
        let output = printed.stderr + &printed.stdout;
        assert_eq!(printed.code, Some(code), "{line}:\n{output}");
        output
    };
    as_ada(&format!("PLUMB_INVITE_TOKEN='{token}' PLUMB_NEW_PASSWORD='{PASSWORD}' plumb accept-invite"), 0)
        .await;
    as_ada(&format!("PLUMB_PASSWORD='{PASSWORD}' plumb login --email ada@example.com"), 0).await;

    for (right, command, code) in [
        ("plan", "run plan app", 0),
        ("apply", "run apply app", 3),
        ("approve", "approve RUN --yes", 0),
        ("edit_variables", "var set size 3 --workspace app", 0),
    ] {
        let mut line = format!("plumb {command}");
        if line.contains("RUN") {
            line = line.replace("RUN", estate.newest().await["id"].as_str().expect("a run"));
        }
        let refused = as_ada(&line, 1).await;
        assert!(refused.contains(&format!("grant of {right}")), "{refused}");
        assert!(refused.contains("plumb access explain"), "{refused}");

        let grant = format!("access grant create --user ada@example.com --rights {right} --workspace app");
        estate.plumb(&grant, 0).await;
        let output = as_ada(&line, code).await;
        let shows_logs = output.lines().any(|line| line.starts_with("  │ "));
        assert_eq!(shows_logs, right != "edit_variables", "{output}");
    }
    estate.stop().await;
}
