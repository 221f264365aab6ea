//! The commands of `SKILL.md`, run as printed with a `plan` key.

use plumbline_test_support::git::git;

use super::terminal::Terminal;

/// These need more than a `plan` key, as the skill says.
const REFUSED: [&str; 3] = ["run apply", "var set", "instance order"];
/// These name an object that the test does not create, or a tool that its PATH lacks.
const NOT_FOUND: [&str; 6] = [
    "doctor",
    "repo pull",
    "inventory import-blocks",
    "catalog show postgres",
    "instance status",
    "instance update",
];

#[tokio::test]
async fn a_plan_key_can_run_the_commands_of_the_skill() {
    let terminal = Terminal::signed_in().await;
    let code = "variable \"replicas\" { default = 1 }\nresource \"terraform_data\" \"it\" { input = var.replicas }\n";
    let repository = terminal.repository(&[("main.tf", code)]).await;
    let checkout = terminal.checkout.join("git/demo");
    git(&checkout, &["remote", "add", "origin", &repository.url]);
    git(&checkout, &["push", "-q", "../demo.git", "master:my-change"]);
    terminal
        .ok(&format!("plumb workspace create web-prod --environment prod --repo-url {}", repository.url))
        .await;
    let applied = terminal.run("plumb run apply web-prod --json --quiet").await;
    let run: serde_json::Value = applied.stdout.parse().unwrap();
    let run = run["id"].as_str().unwrap();
    terminal.ok(&format!("plumb approve {run} --yes")).await;
    terminal.ok("plumb drift scan web-prod && plumb api-key create agent --capability plan > key").await;
    terminal.ok("cd git/demo && echo secret > password.txt").await;
    let skill = std::fs::read_to_string(plumbline_test_sources::root().join("SKILL.md")).unwrap();
    let mut unexpected = Vec::new();

    for line in skill.lines().filter_map(|line| line.trim_start().strip_prefix("plumb ")) {
        let command = line.replace(" RUN", &format!(" {run}")).replace("NUMBER", "1");
        let printed =
            terminal.run(&format!("export PLUMB_API_KEY=$(cat key); cd git/demo; plumb {command}")).await;
        let is_listed = |list: &[&str]| list.iter().any(|start| line.starts_with(start));
        let is_refused = printed.stderr.contains("permission");
        let holds = match printed.code {
            Some(0) => !is_listed(&REFUSED),
            _ => is_listed(&REFUSED) || (is_listed(&NOT_FOUND) && !is_refused),
        };
        let is_warned = !line.starts_with("run plan") || printed.stderr.contains("has uncommitted changes");
        unexpected.extend((!holds || !is_warned).then(|| format!("{line}: {printed:?}")));
    }

    assert!(unexpected.is_empty(), "{unexpected:#?}");
    terminal.emulator.stop().await.expect("it stops");
}
