//! The commands of the quick start, with the default scan, and `plumb init` without a terminal.

use std::path::Path;

use plumbline_core::delivery::gates::GateMode;
use plumbline_test_support::git::git;
use serde_json::{Value, json};

use super::terminal::Terminal;

const PAGE: &str = include_str!("../../../docs/getting-started.md");
const PASSWORD: &str = "hush-hush-1234";
const ENVIRONMENT: &str = r#"variable "size" { default = "s" }
variable "db_password" {
  default   = "x"
  sensitive = true
}
module "app" {
  source = "../../modules/app"
  name   = "shop-ENVIRONMENT-${var.size}"
}
"#;
const MODULE: &str = r#"variable "name" { type = string }
resource "terraform_data" "database" { input = var.name }
"#;
/// Needs a decision about its state, a value and a secret.
const QUEUE: &str = r#"terraform {
  backend "s3" {
    bucket = "states"
    key    = "queue"
  }
}
variable "zone" {}
variable "api_token" { sensitive = true }
resource "terraform_data" "queue" { input = var.zone }
"#;

/// The `plumb` lines of the page's shell blocks.
fn commands() -> impl Iterator<Item = &'static str> {
    let blocks = PAGE.split("```").filter_map(|block| block.strip_prefix("sh\n"));
    blocks.flat_map(str::lines).filter(|line| line.starts_with("plumb "))
}

/// One field of each item, sorted.
fn column(items: &Value, field: &str) -> Vec<String> {
    let items = items.as_array().expect("a list").iter();
    let mut column = Vec::from_iter(items.map(|item| item[field].as_str().expect("text").to_owned()));
    column.sort();
    column
}

#[tokio::test]
async fn the_quick_start_applies_a_repository_without_a_failed_run() {
    let Some(checkov) = std::env::var_os("PLUMBLINE_TEST_CHECKOV") else {
        eprintln!("SKIP: PLUMBLINE_TEST_CHECKOV does not name a checkov");
        return;
    };
    let terminal = Terminal::adjusted(|options| {
        options.tool_dirs.push(Path::new(&checkov).with_file_name(""));
        options.limits.scan_mode = GateMode::Enforce;
    })
    .await;
    let [dev, prod] = ["dev", "prod"].map(|name| ENVIRONMENT.replace("ENVIRONMENT", name));
    let files = [
        ("modules/app/main.tf", MODULE),
        ("envs/dev/main.tf", dev.as_str()),
        ("envs/prod/main.tf", prod.as_str()),
    ];
    let repository = terminal.repository(&files).await;
    let remote = repository.url.replace("://", &format!("://me:{PASSWORD}@"));
    git(&terminal.checkout.join("git/demo"), &["remote", "add", "origin", &remote]);
    terminal.ok(&format!("printf {PASSWORD} > ~/db-password; printf %040d 7 > ~/aws-secret")).await;

    let mut run = String::new();
    for line in commands() {
        let directory = if line.starts_with("plumb login") { "." } else { "git/demo" };
        let line = line.replace("http://127.0.0.1:8080", &terminal.emulator.facts.url).replace("RUN", &run);
        let line = line.replace("KEY_ID", "AKIA0123456789ABCDEF");
        let typed = if line.starts_with("plumb init") { "\n\n" } else { "yes\n" };
        let printed = terminal.run_typing(&format!("cd {directory} && {line}"), typed).await;
        assert_eq!(
            printed.code,
            Some(if line.contains("exits with 3") { 3 } else { 0 }),
            "{line}: {printed:?}"
        );
        assert!(!format!("{printed:?}").contains(PASSWORD), "{line}: {printed:?}");
        let is_opted_in = printed.stderr.contains("Pull requests do too if the repository is connected");
        assert_eq!(is_opted_in, line.starts_with("plumb init"), "{line}: {printed:?}");
        run = printed.word_after("plumb approve ").unwrap_or(run);
    }
    let scan = terminal.json("plumb integration show checkov").await;
    assert_eq!(json!([scan["block_on"], scan["order"]]), json!(["all", "before_plan"]));

    let again = terminal.ok("cd git/demo && plumb init --no-plan < /dev/null").await;
    assert!(
        again.stderr.contains("--git-host gitea --token-stdin") && !again.stderr.contains("Imported"),
        "{again:?}"
    );

    terminal.commit("demo", &[("dev/queue/main.tf", QUEUE)]);
    let init = format!("cd git/demo/dev/queue && api_token={PASSWORD} plumb init < /dev/null");
    let refused = terminal.run(&init).await;
    for flag in ["--state keep", "--aws-account-id", "--var zone=", "--secret-var api_token"] {
        assert!(refused.code == Some(2) && refused.stderr.contains(flag), "{flag}: {refused:?}");
    }
    assert_eq!(column(&terminal.json("plumb workspace list").await["items"], "name"), ["dev", "prod"]);
    let result = terminal.json(&format!("{init} --state empty --var zone=a --secret-var api_token")).await;
    assert_eq!(column(&result["stacks"], "path"), ["dev/queue"]);

    let runs = terminal.json("plumb run list").await;
    assert_eq!(
        column(&runs["items"], "status"),
        ["applied", "planned", "planned", "planned", "planned", "planned"]
    );
    terminal.emulator.stop().await.expect("it stops");
}
