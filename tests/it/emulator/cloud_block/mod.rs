//! Unmodified clients of the HCP Terraform API, over the emulator's HTTPS.

mod clients;
pub mod deployed;
mod matrix;

use std::path::Path;

use nix::sys::signal::Signal;
use plumbline_test_support::emulator::program::{Up, scratch};
use serde_json::json;

use self::clients::{Backend, Installation};
use super::estates::installed;
use crate::clients::program;

/// Prints what the official Python client reads of the workspace `web`.
const READ_WITH_PYTFE: &str = r#"
from pytfe import TFEClient

client = TFEClient()
workspace = client.workspaces.read("web", organization="default")
print([one.name for one in client.workspaces.list("default")])
print([client.runs.read(run.id).status.value for run in client.runs.list(workspace.id)])
for output in sorted(client.state_version_outputs.read_current(workspace.id), key=lambda one: one.name):
    print(output.name, output.value, client.state_version_outputs.read(output.id).value)
"#;

const QUEUES: &str = r#"
variable "names" { type = set(string) }
variable "phrase" { sensitive = true }

resource "terraform_data" "queue" {
  for_each = var.names
  input    = nonsensitive(var.phrase)
}
"#;

/// The alias's host is a reserved name that resolves nowhere.
const READ_THROUGH_ALIAS: &str = r#"
data "terraform_remote_state" "network" {
  backend = "remote"
  config  = { hostname = "former.invalid", organization = "acme", workspaces = { name = "network" } }
}

output "upstream" {
  value = "network-is-${data.terraform_remote_state.network.outputs.size}"
}
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn terraform_logs_in_plans_applies_and_reads_outputs() {
    let Some(terraform) = program("terraform").await else { return };
    let installation = Installation::start(&terraform.path).await;
    let web = installation.workspace(Backend::Cloud, "web").await;

    let planned = web.run("plan -detailed-exitcode", 2).await;
    assert!(planned.contains("terraform_data.server") && planned.contains("Risk: "), "{planned}");
    let applied = web.answer("apply", "yes", 0).await;
    assert!(applied.contains("Apply complete!"), "{applied}");
    assert_eq!(web.run("output -raw size", 0).await, "small");
    assert_eq!(web.run("output -raw password", 0).await, "hidden-value");

    let me = installation.admin.get("me").await;
    assert_eq!(web.last_run().await["approved_by"], me["id"]);

    // A `plan` key cannot read the state.
    let key = installation.admin.post("api-keys", json!({ "name": "ci", "capability": "plan" })).await;
    installation.store_token(key["token"].as_str().unwrap());
    let shown = web.run("output", 0).await;
    assert!(shown.contains("size = \"small\"") && shown.contains("password = <sensitive>"), "{shown}");
    assert!(!web.run("output -raw password", 1).await.contains("hidden-value"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pytfe_reads_workspaces_runs_and_outputs() {
    let Some(python) = installed("PLUMBLINE_TEST_PYTFE") else { return };
    let Some(terraform) = program("terraform").await else { return };
    let installation = Installation::start(&terraform.path).await;
    installation.workspace(Backend::Cloud, "web").await.run("apply -auto-approve", 0).await;

    let mut command = installation.command(&python);
    command.args(["-c", READ_WITH_PYTFE]).env("TFE_TOKEN", installation.token());
    let output = command.env("TFE_ADDRESS", format!("https://{}", installation.host)).output().await.unwrap();

    let expected = "['web']\n['applied']\npassword None hidden-value\nsize small small\n";
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        expected,
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn terrasnek_completes_the_api_driven_workflow() {
    let Some(python) = installed("PLUMBLINE_TEST_TERRASNEK") else { return };
    let Some(terraform) = program("terraform").await else { return };
    let installation = Installation::start(&terraform.path).await;
    installation.admin.post("variable-sets", json!({ "name": "shared" })).await;

    let mut command = installation.command(&python);
    command.args(["-c", include_str!("workflow.py")]).env("TFE_TOKEN", installation.token());
    let output = command.env("TFE_ADDRESS", format!("https://{}", installation.host)).output().await.unwrap();

    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn opentofu_runs_its_own_files_with_readable_variables_and_an_access_token() {
    let Some(tofu) = program("tofu").await else { return };
    let installation = Installation::start(&tofu.path).await;
    installation.store_token(&installation.admin.token);
    let web = installation.workspace(Backend::Cloud, "web").await;
    web.write("queues.tofu", QUEUES);

    let planned = web.run("plan -var=names=[\"orders\"] -var=phrase=open-sesame", 0).await;

    assert!(
        planned.contains("terraform_data.queue[\"orders\"]") && !planned.contains("open-sesame"),
        "{planned}"
    );
    let workspace = installation.admin.get(&format!("workspaces/{}", web.id().await)).await;
    assert_eq!(workspace["tool_version"], web.last_run().await["tool_version"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn remote_state_is_read_through_a_host_alias() {
    let Some(terraform) = program("terraform").await else { return };
    let installation = Installation::start(&terraform.path).await;
    let network = installation.workspace(Backend::Cloud, "network").await;
    let web = installation.workspace(Backend::Cloud, "web").await;
    network.run("apply -auto-approve", 0).await;
    let admin = &installation.admin;
    admin.post("host-aliases", json!({ "host": "former.invalid", "organization": "acme" })).await;
    let consumers = format!("workspaces/{}/state-consumers", network.id().await);
    admin.put(&consumers, json!({ "workspace_ids": [web.id().await] })).await;
    web.write("upstream.tf", READ_THROUGH_ALIAS);

    let planned = web.run("plan", 0).await;

    assert!(planned.contains("network-is-small"), "{planned}");
}

#[tokio::test]
async fn the_certificate_survives_a_restart_and_its_key_is_private() {
    use std::os::unix::fs::PermissionsExt as _;
    let scratch = scratch();
    let home = scratch.path().join("home");
    let certificate = |home: &Path| std::fs::read_to_string(home.join("certificate.pem")).unwrap();
    let mut first = Up::start(&home, &[]).await;
    let before = certificate(&home);
    first.signal(Signal::SIGTERM);
    first.ended().await;

    let _second = Up::start(&home, &[]).await;

    assert_eq!(certificate(&home), before);
    assert!(!before.contains("PRIVATE KEY"));
    assert_eq!(home.join("certificate.key").metadata().unwrap().permissions().mode() & 0o077, 0);
}
