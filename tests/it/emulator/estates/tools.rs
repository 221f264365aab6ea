//! What users see of actions, and of a switch between Terraform and OpenTofu.

use plumbline_test_support::executor::providers::{local_provider_mirror, newer_terraform_directory};

use super::{Estate, installed};

const ACTION: &str = r#"
variable "word" {}
action "local_command" "fail" {
  config {
    command   = "sh"
    arguments = ["-c", "exit 3", var.word]
  }
}
"#;
const FILE: &str =
    "data \"local_file\" \"it\" { filename = \"main.tf\" }\nresource \"terraform_data\" \"it\" {}\n";

async fn start(code: &str) -> Option<(Estate, tempfile::TempDir)> {
    let (mirror, tofu) = (local_provider_mirror()?, installed("PLUMBLINE_TEST_TOFU")?);
    let estate = Estate::adjusted(&[("app/main.tf", code)], |options| {
        options.provider_mirror = Some(mirror.path().to_owned());
        options.tool_dirs.extend([newer_terraform_directory(), tofu.with_file_name("")]);
    })
    .await;
    Some((estate, mirror))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoked_action_shows_its_arguments_and_its_failure() {
    let Some((estate, _mirror)) = start(ACTION).await else { return };
    estate.create("app", "").await;
    estate
        .terminal
        .ok("echo correct-horse | plumb var set word --secret --value-stdin --workspace app")
        .await;
    estate.expect("plan app --exclude a.b", 1, &["--exclude requires OpenTofu 1.9"]).await;

    let planned =
        estate.expect("run apply app --invoke action.local_command.fail", 3, &["sh -c exit 3"]).await;
    let changes = estate.expect("run changes RUN", 0, &["! action.local_command.fail", "exit 3"]).await;
    assert!(!changes.contains("stateful") && !(planned + &changes).contains("correct-horse"), "{changes}");
    estate.plumb("approve RUN --yes", 1).await;
    let id = estate.newest().await["id"].take();
    let shown = estate.terminal.run(&format!("plumb run show {id}")).await.stdout;
    assert!(shown.contains("Only this action was planned") && shown.contains("The action failed"), "{shown}");

    let tip = estate.commit(&[("README", "")]);
    estate.terminal.run("plumb run destroy app").await;
    assert_eq!(estate.newest().await["commit_sha"], tip, "an action deploys no code");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_state_of_the_other_tool_stops_a_run_until_the_repository_selects_the_tool() {
    let Some((estate, _mirror)) = start(FILE).await else { return };
    estate.create("app", "--tool tofu").await;
    estate.apply("app").await;

    estate.plumb("workspace update app --tool terraform", 0).await;
    estate.commit(&[("mise.toml", "[tools]\nopentofu = \"1\"\n")]);
    estate.expect("plan app", 1, &["the state was written by tofu", "mise.toml pins OpenTofu"]).await;
    estate.commit(&[("app/plumbline.yaml", "tool: terraform\n")]);
    assert_eq!(estate.json("plan app").await["status"], "planned");
    estate.stop().await;
}
