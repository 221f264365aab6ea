//! A copy behaves like its source, and a dry run refuses what the real run refuses.

use super::*;

const CODE: &str = r#"
variable "size" { default = 0 }
variable "TFC_WORKSPACE_SLUG" { default = "" }
variable "TFC_CONFIGURATION_VERSION_GIT_BRANCH" { default = "" }

resource "terraform_data" "bucket" {
  count            = var.size
  triggers_replace = [var.TFC_WORKSPACE_SLUG, var.TFC_CONFIGURATION_VERSION_GIT_BRANCH]
}
"#;
const READERS: &str = r#"
module "ours" { source = "HOST/acme/dns/aws" }
module "theirs" { source = "HOST/other/dns/aws" }

data "terraform_remote_state" "app" {
  backend = "remote"
  config  = { hostname = "HOST", organization = "acme", workspaces = { name = "app" } }
}
"#;

async fn empty_organization() -> Scene {
    let stage = AdoptionFixture::start().await;
    let hcp = FakeOrganization::start(&stage.outside).await;
    hcp.data().documents.insert("organizations/acme/varsets".into(), json!([]));
    Scene { stage, hcp, tfstate: Value::Null }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_plans_like_its_source_and_is_not_cut_over_while_it_would_destroy() {
    let scene = Box::pin(empty_organization()).await;
    let Scene { stage, hcp, .. } = &scene;
    stage.write("app/main.tf", CODE);
    stage.write("app/prod.tfvars", "size = 2");
    stage.write("reader/main.tf", &READERS.replace("HOST", &hcp.host));
    stage.push().await;
    let apply = format!(
        "{APPLY} -var=size=2 -var=TFC_WORKSPACE_SLUG=acme/app -var=TFC_CONFIGURATION_VERSION_GIT_BRANCH=main"
    );
    let tfstate = stage.terraform("app", &["init", &apply, "state pull"]).await;
    let app = json!({
        "vcs-repo": { "repository-http-url": stage.repository.url, "branch": "main" }, "working-directory": "app",
        "terraform-version": "~> 1.5", "global-remote-state": true, "tag-names": ["staging"],
    });
    hcp.add_workspace("app", app);
    hcp.set_state("app", &serde_json::from_str(&tfstate).unwrap());

    let refused = scene.migrate("--cutover --uploads plan --state-writes runs_and_people").await;

    assert_says(&refused, 1, &["--allow-destroy", "Environment: staging", "0 cut over"]);
    assert_eq!(hcp.data().workspace("ws-app").unwrap()["attributes"]["locked"], false);
    let arguments = variable("TF_CLI_ARGS_plan", "env", Some("-var-file=prod.tfvars"));
    hcp.data().documents.insert("workspaces/ws-app/vars".into(), json!([arguments]));

    let ran = scene.migrate("--cutover --rewrite ../git/work --json").await;

    assert_eq!((ran.code, &item(&ran, "app")["stage"]), (0, &json!("cut_over")), "{ran:?}");
    let copy = scene.json("workspace show app").await;
    assert_eq!(
        [&copy["tool_version"], &copy["uploads"], &copy["state_writes"]],
        ["~> 1.5", "plan", "runs_and_people"]
    );
    assert_eq!(scene.json("workspace share-state app").await["all_workspaces"], true);
    let left = ["reader/main.tf: module.ours", "reader/main.tf: data.terraform_remote_state.app"];
    assert_eq!(ran.json()["not_rewritten"], json!(left));
    scene.stage.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dry_run_has_the_problems_of_the_real_run() {
    let scene = Box::pin(empty_organization()).await;
    let text = |key: &str, bytes: usize| variable(key, "terraform", Some(&"x".repeat(bytes)));
    let hcl = |value: &str| {
        let mut one = variable("a", "terraform", Some(value));
        one["attributes"]["hcl"] = json!(true);
        vec![one]
    };
    let workspaces = [
        ("_legacy", Vec::new(), Some("no leading symbol")),
        ("large", vec![text("a", 100_000)], Some("64 KiB")),
        ("full", (0..9).map(|n| text(&format!("a{n}"), 60_000)).collect(), Some("would total")),
        ("blank", hcl(""), Some("the variable a")),
        ("heredoc", hcl("<<EOT\nx\nEOT"), None),
    ];
    for (name, variables, _) in &workspaces {
        scene.hcp.add_workspace(name, json!({}));
        scene.hcp.data().documents.insert(format!("workspaces/ws-{name}/vars"), json!(variables));
    }

    for options in ["--dry-run --json", "--json", "--dry-run --json"] {
        let ran = scene.migrate(options).await;
        assert_eq!(ran.code, 1, "{ran:?}");
        for (name, _, reason) in &workspaces {
            let problems = item(&ran, name)["problems"].to_string();
            assert!(problems.contains(reason.unwrap_or("[]")), "{options}: {name}: {problems}");
        }
    }
    scene.stage.emulator.stop().await.unwrap();
}
