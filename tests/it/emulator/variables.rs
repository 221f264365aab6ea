//! Terraform variables and environment variables from `plumb` to the real terraform.

use plumbline_emulator::Emulator;
use plumbline_test_support::cli::server::{Plumb, Ran, ran};
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use serde_json::json;

const TOKEN: &str = "planted-cloudflare-token";
const RUN_TOKEN: &str = "planted-token-of-one-run";
/// The provisioner stands for a provider that reads its token from the environment.
const STACK: &str = r#"
variable "instance-type" { type = string }
variable "größe" { type = list(number) }
variable "zone" { type = string }
resource "terraform_data" "record" {
  provisioner "local-exec" {
    command = "echo \"seen: $CLOUDFLARE_API_TOKEN $RUN_TOKEN $OF_UNIT $OF_SET $OF_RUN\""
  }
}
output "chosen" { value = "${var.instance-type} ${var.größe[0]} ${var.zone}" }
"#;

/// Runs a command line whose arguments have no spaces, and requires its exit code.
async fn call(plumb: &Plumb, line: &str, code: i32) -> Ran {
    let mut command = plumb.command(&line.split(' ').collect::<Vec<_>>());
    command.env("PLUMB_BUSINESS_UNIT", "default").env("RUN_TOKEN", RUN_TOKEN);
    let done = ran(command.output().await.expect("plumb runs"));
    assert_eq!(done.code, code, "{line}: {done:?}");
    done
}

#[tokio::test(flavor = "multi_thread")]
async fn variables_of_every_scope_and_category_reach_terraform_and_unused_ones_are_reported() {
    let scratch = scratch();
    let options = initialised(scratch.path().join("home")).await;
    let emulator = Emulator::start(options).await.expect("it starts");
    let (root, work) = (scratch.path().join("git"), scratch.path().join("git/work"));
    std::fs::create_dir(&root).expect("created");
    let repository = serve(&root, None).await;
    init_with_work_tree(&root, &repository.url);
    std::fs::write(work.join("main.tf"), STACK).expect("written");
    commit_and_push(&work).await;
    let session = Session::sign_in(&emulator.facts).await;
    let workspace = session.import(&repository.url).await.remove(0);
    let plumb = Plumb::new(&emulator.facts.url);
    let password = std::fs::read_to_string(&emulator.facts.password_file).expect("a password");
    let login = ["login", "--email", &emulator.facts.admin_email, "--password-stdin"];
    assert_eq!(plumb.run_with(&login, &password).await.code, 0);
    let token_file = scratch.path().join("token");
    std::fs::write(&token_file, TOKEN).expect("written");
    let token = format!("CLOUDFLARE_API_TOKEN --secret --value-file {} -w {workspace}", token_file.display());

    let mistaken = call(&plumb, &format!("var set {token}"), 0).await;
    assert!(mistaken.stderr.contains("repeat the command with --env"), "{mistaken:?}");
    let meant = call(&plumb, &format!("var set {token} --env"), 0).await;
    assert!(
        meant.stdout.contains("Created the environment variable") && meant.stderr.contains("keeps its value"),
        "{meant:?}"
    );
    let reserved = call(&plumb, "var set TF_HTTP_ADDRESS x --env", 1).await;
    assert!(reserved.stderr.contains("cannot be set: it configures the backend"), "{reserved:?}");
    for line in [
        "var set instance-type big",
        "var set größe [3] --hcl",
        "var set shared_and_unused x",
        "var set OF_UNIT first --env",
        "var set OF_UNIT unit --env",
        "variable-set create common --all-workspaces true",
        "var set OF_SET set --env --variable-set common",
        &format!("var set TF_VAR_zone north --env -w {workspace}"),
        &format!("var delete CLOUDFLARE_API_TOKEN --yes -w {workspace}"),
    ] {
        call(&plumb, line, 0).await;
    }
    let effective = call(&plumb, &format!("var effective {workspace}"), 0).await;
    assert!(effective.stdout.contains("env secret"), "{effective:?}");

    let own = "--var typo=3 --env-var TF_VAR_instance-type=small --env-var OF_RUN=run --env-var TF_LOG=info \
               --secret-env-var RUN_TOKEN";
    let planned = call(&plumb, &format!("run apply {workspace} {own}"), 3).await;
    let shown = planned.stdout + &planned.stderr;
    assert!(shown.contains("the variable typo has no effect"), "{shown}");
    assert!(shown.contains("TF_VAR_instance-type has no effect"), "{shown}");
    assert!(!shown.contains("shared_and_unused") && !shown.contains("TF_VAR_zone"), "{shown}");
    assert!(shown.contains("[INFO]  Terraform version"), "{shown}");

    let runs = session.get("runs").await;
    let run = runs["items"][0]["id"].as_str().expect("a run");
    let applied = call(&plumb, &format!("approve {run} --yes"), 0).await;
    let shown = applied.stdout + &applied.stderr;
    assert!(shown.contains("seen: (secret) (secret) unit set run"), "{shown}");
    assert!(!shown.contains(TOKEN) && !shown.contains(RUN_TOKEN), "{shown}");
    let state = session.get(&format!("state/{workspace}")).await;
    assert_eq!(state["outputs"]["chosen"]["value"], json!("big 3 north"));
    emulator.stop().await.expect("it stops");
}
