//! Commands that an apply runs are shown to reviewers, and need a user.

use plumbline_test_support::emulator::session::Session;
use serde_json::{Value, json};

use super::terragrunt::{MANAGED, terragrunt, with};
use super::{Estate, PLAIN};

const ADDITIVE_RULE: &str = "auto-apply create dev --environment dev --max-risk additive";
const SEED: &str = r#"
variable "file" { default = "seed.sql" }
resource "terraform_data" "seed" {
  count = 2
  provisioner "local-exec" { command = "echo load ${var.file}" }
  provisioner "local-exec" {
    when    = destroy
    command = "echo unload"
  }
}
"#;
const HOOK: &str = r#"
terraform {
  after_hook "cleanup" {
    commands = ["apply"]
    execute  = ["echo", "RAN"]
  }
}
"#;

/// Starts an apply that must wait with the risk `in_place`, and returns the commands of its review.
async fn commands_of_waiting_apply(estate: &Estate) -> Value {
    estate.plumb("run apply app --auto-approve-if-no-changes", 3).await;
    let session = Session::sign_in(&estate.terminal.emulator.facts).await;
    let path = format!("runs/{}", estate.newest().await["id"].as_str().expect("a run"));
    let run = session.get(&path).await;
    assert_eq!((&run["status"], &run["risk"]), (&json!("awaiting_approval"), &json!("in_place")), "{run}");
    session.get(&format!("{path}/review")).await["commands"].take()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_provisioner_in_a_module_is_reviewed_and_no_additive_rule_applies_it() {
    let estate = Estate::with(&[("app/main.tf", PLAIN)]).await;
    estate.create("app", "").await;
    estate.plumb(ADDITIVE_RULE, 0).await;
    estate.expect("run apply app", 0, &["Applied."]).await;

    let call = "module \"data\" {\n  for_each = toset([\"a\"])\n  source = \"../data\"\n}\n";
    estate.commit(&[("app/data.tf", call), ("data/main.tf", SEED)]);
    let expected = json!([{
        "resource_type": "terraform_data", "attribute": "provisioner",
        "source": "module.data.terraform_data.seed (local-exec)", "text": "echo load ${var.file}",
    }]);
    assert_eq!(commands_of_waiting_apply(&estate).await, expected);
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_terragrunt_hook_is_reviewed_and_makes_a_plan_without_changes_wait() {
    let Some(terragrunt) = terragrunt() else { return };
    let files = [("app/main.tf", PLAIN), ("app/terragrunt.hcl", "inputs = {}\n")];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create("app", MANAGED).await;
    estate.apply("app").await;
    estate.plumb(ADDITIVE_RULE, 0).await;

    estate.commit(&[("app/terragrunt.hcl", HOOK)]);
    estate
        .expect("run apply app --auto-approve-if-no-changes --skip-apply", 0, &["its hooks did not run"])
        .await;
    let expected = json!([{
        "resource_type": "terragrunt_hook", "attribute": null, "source": "after_hook \"cleanup\"", "text": "echo RAN",
    }]);
    assert_eq!(commands_of_waiting_apply(&estate).await, expected);
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_cannot_add_an_apply_hook_that_reviewers_would_not_see() {
    let files = [
        ("app/main.tf", PLAIN),
        ("app/plumbline.yaml", "hooks:\n  pre_plan: [sh add.sh]\n"),
        ("app/add.sh", "echo '  pre_apply: [echo hidden]' >>plumbline.yaml\n"),
    ];
    let estate = Estate::with(&files).await;
    estate.create("app", "").await;
    estate.expect("run apply app", 1, &["the apply hooks in plumbline.yaml changed while planning"]).await;
    estate.stop().await;
}
