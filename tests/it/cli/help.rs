//! The top-level help groups commands by task, and the help of each command stays its own.

use plumbline_test_support::cli::server::{FakeServer, Plumb};

#[tokio::test]
async fn every_way_to_ask_for_help_works_without_a_server() {
    let plumb = Plumb::new("http://127.0.0.1:9");
    for words in [&["--help"][..], &["-h"], &["help"]] {
        let ran = plumb.run(words).await;
        assert_eq!(ran.code, 0, "{ran:?}");
        for part in
            ["Daily commands:\n  login ", "rule, gate", "plumb help COMMAND", "--server", "Exit codes:"]
        {
            assert!(ran.stdout.contains(part), "{part}: {ran:?}");
        }
        assert!(ran.stdout.lines().count() <= 45, "{}", ran.stdout);
        assert!(!ran.stdout.contains('\u{1b}'), "no colors in a pipe: {ran:?}");
    }
    for words in [["help", "rule"], ["rule", "-h"]] {
        let ran = plumb.run(&words).await;
        assert!(ran.code == 0 && ran.stdout.contains("Commands:\n  list "), "{ran:?}");
        assert!(!ran.stdout.contains("Daily commands:"), "{ran:?}");
    }
}

#[tokio::test]
async fn suggestions_and_completions_have_the_commands_that_the_help_only_names() {
    let plumb = Plumb::new(&FakeServer::start().await.url());

    let mistyped = plumb.run(&["auto-aply"]).await;
    let script = plumb.run(&["completions", "bash"]).await.stdout;

    assert!(mistyped.code == 2 && mistyped.stderr.contains("'auto-apply'"), "{mistyped:?}");
    assert!(script.contains("auto-apply") && script.contains("--attention"));
}

#[tokio::test]
async fn the_commands_of_admins_are_listed_apart() {
    let plumb = Plumb::new(&FakeServer::start().await.url());

    let (top, admin) = (plumb.run(&["help"]).await.stdout, plumb.run(&["help", "admin"]).await.stdout);

    assert!(top.contains("plumb help admin"), "{top}");
    for command in ["changelog", "fleet", "git-credential"] {
        assert!(admin.contains(command) && !top.contains(command), "{command}");
    }
}
