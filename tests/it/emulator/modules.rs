//! Real Terraform resolves a version constraint against the module registry.

use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::git;
use serde_json::json;

use super::terminal::Terminal;

const MODULE: &str = r#"
module "labels" { source = "../labels" }
output "name" { value = "${module.labels.prefix}-${local.linked}" }
"#;

/// The alias's host is a reserved name that resolves nowhere.
const CONSUMER: &str = r#"
module "vpc" {
  source  = "former.invalid/acme/vpc/aws"
  version = "~> 1.0"
}
resource "terraform_data" "vpc" { input = module.vpc.name }
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_run_resolves_a_version_constraint_through_a_host_alias() {
    let terminal = Terminal::signed_in().await;
    let served = terminal.repository(&[("main.tf", CONSUMER)]).await;
    let files = [
        ("modules/vpc/main.tf", MODULE),
        ("modules/vpc/linked.tf", "->../../shared.tf"),
        ("shared.tf", "locals { linked = \"linked\" }"),
    ];
    terminal.commit("library", &files);
    for version in ["1.0.0", "1.2.0", "1.3.0-rc.1", "2.0.0"] {
        let labels = format!("output \"prefix\" {{ value = \"from-{version}\" }}");
        terminal.commit("library", &[("modules/labels/main.tf", labels.as_str())]);
        git(&served.root.join("library.git"), &["tag", "-a", "-m", "Release", &format!("vpc/v{version}")]);
    }
    let library = served.url.replace("demo.git", "library.git");
    let session = Session::sign_in(&terminal.emulator.facts).await;
    let workspace =
        json!({ "name": "web", "environment": "dev", "repo_url": served.url, "repo_ref": "master" });
    let workspace = session.post("workspaces", workspace).await;
    let workspace = workspace["id"].as_str().unwrap();

    let added = terminal
        .json(&format!("plumb module add vpc/aws {library} --path modules/vpc --tag-prefix vpc/"))
        .await;
    terminal.ok("plumb module alias add former.invalid/acme").await;
    session.apply(workspace).await;

    assert_eq!((added["version_count"].as_u64(), added["latest_version"].as_str()), (Some(4), Some("2.0.0")));
    let state = session.get(&format!("state/{workspace}")).await.to_string();
    assert!(state.contains("from-1.2.0-linked"), "{state}");
}
