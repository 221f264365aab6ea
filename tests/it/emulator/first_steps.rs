//! The first steps of the README, run as printed by a new user with a clean environment.

use plumbline_test_support::git::git;

use super::terminal::{Terminal, first_steps};

#[tokio::test]
async fn the_commands_of_the_readme_work_as_printed() {
    let Some(helm) = std::env::var_os("PLUMBLINE_TEST_HELM3") else {
        eprintln!("SKIP: PLUMBLINE_TEST_HELM3 is not set");
        return;
    };
    let tool_dirs = vec![std::path::Path::new(&helm).with_file_name("")];
    let terminal = Terminal::adjusted(|options| options.tool_dirs = tool_dirs).await;
    let home = terminal.checkout.join(".plumbline");
    let examples = plumbline_emulator::examples::serve(&home, &terminal.emulator.facts, "terraform").await;
    let _examples = examples.expect("the examples are served");
    let repository = terminal.repository(&[("main.tf", "resource \"terraform_data\" \"it\" {}\n")]).await;
    git(&terminal.checkout.join("git/demo"), &["remote", "add", "origin", &repository.url]);
    let (mut name, mut run) = (String::new(), String::new());

    for line in first_steps().1 {
        let line = line.replace("NAME", &name).replace("RUN", &run);
        let typed = if line.starts_with("plumb init") { "\n\n" } else { "yes\n" };
        let printed = terminal.run_typing(&format!("cd git/demo && {line}"), typed).await;
        let expected = if line.contains("exit code 3") { 3 } else { 0 };
        assert_eq!(printed.code, Some(expected), "{line}: {printed:?}");
        name = printed.word_after("Next steps:\n  1. plumb apply ").unwrap_or(name);
        run = printed.word_after("plumb approve ").unwrap_or(run);
    }

    assert_eq!(run.len(), 8, "the hint has the short ID: {run}");
    assert_eq!(terminal.json(&format!("plumb run show {run}")).await["status"], "applied");
    let status = terminal.ok("plumb status").await;
    assert!(status.stdout.contains("Workspaces: "), "{status:?}");
    terminal.emulator.stop().await.expect("it stops");
}

#[tokio::test]
async fn a_business_unit_must_be_specified_only_if_there_are_several() {
    let terminal = Terminal::signed_in().await;
    for line in [
        "plumb api-key list",
        "plumb variable-set create common",
        "plumb integration set promotion environments=test,live",
        "plumb user invite member@localhost --member viewer",
        "plumb access role delete member@localhost",
    ] {
        terminal.ok(line).await;
    }
    let member = terminal.json("plumb access role set member@localhost operator").await;
    assert_eq!(member["memberships"][0]["role"], "operator", "{member}");
    let everywhere = terminal.run("plumb api-key list --business-unit all").await;
    assert_eq!(everywhere.code, Some(1), "{everywhere:?}");

    terminal.ok("plumb business-unit create payments --name Payments").await;

    let ambiguous = terminal.run("plumb variable-set create other").await;
    assert!(ambiguous.code == Some(1) && ambiguous.stderr.contains("--business-unit"), "{ambiguous:?}");
    assert_eq!(terminal.run("plumb access role set member@localhost admin").await.code, Some(2));
    terminal.emulator.stop().await.expect("it stops");
}
