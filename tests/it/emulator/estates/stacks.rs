//! Terragrunt stacks, with the real Terragrunt.

use serde_json::json;

use super::Estate;
use super::buckets::Bucket;
use super::terragrunt::{INCLUDE, MANAGED, MODULE, terragrunt, with};

const STACK_FILE: &str = "live/prod/terragrunt.stack.hcl";
const SOURCE: &str = "terraform {\n  source = \"${get_repo_root()}/parts//node\"\n}\n";
const READER: &str = r#"
dependency "up" {
  config_path  = values.up
  mock_outputs = { id = "mocked" }
}
inputs = { name = basename(get_terragrunt_dir()), upstream = dependency.up.outputs.id }
"#;

fn block(kind: &str, path: &str, source: &str, settings: &str) -> String {
    format!("{kind} \"{path}\" {{\n  source = \"{source}\"\n  path = \"{path}\"\n  {settings}\n}}\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_units_of_a_stack_are_imported_with_their_dependencies_and_applied() {
    let Some(terragrunt) = terragrunt() else { return };
    let Some(bucket) = Bucket::start().await else { return };
    let root = format!(
        "remote_state {{\nbackend = \"s3\"\ngenerate = {{ path = \"backend.tf\", if_exists = \"overwrite\" }}\n\
         config = {{\n{}}}\n}}\n",
        bucket.settings("${basename(path_relative_to_include())}.tfstate")
    );
    let reader = [INCLUDE, SOURCE, READER].concat();
    let files = [
        ("root.hcl", root.as_str()),
        ("parts/node/main.tf", MODULE),
        ("catalog/net/terragrunt.hcl", &[INCLUDE, SOURCE, "inputs = { name = values.name }\n"].concat()),
        ("live/dns/terragrunt.hcl", &reader.replace("values.up", "\"../prod/shop/.terragrunt-stack/app\"")),
    ];
    let estate = bucket.adjusted(&files, with(&terragrunt)).await;
    let remote = |path: &str| format!("git::{}//{path}?ref=master", estate.url_of("shared"));
    let nested = block("unit", "app", &remote("app"), "values = { up = values.net }");
    estate
        .terminal
        .commit("shared", &[("app/terragrunt.hcl", &reader), ("shop/terragrunt.stack.hcl", &nested)]);
    let shop = "no_dot_terragrunt_stack = true\nvalues = { net = \"${get_repo_root()}/live/base/.terragrunt-stack/net\" }";
    estate.commit(&[
        (
            "live/base/terragrunt.stack.hcl",
            &block("unit", "net", "../../catalog/net", "values = { name = \"net\" }"),
        ),
        (STACK_FILE, &block("stack", "shop", &remote("shop"), shop)),
    ]);
    let state = json!({
        "version": 4, "terraform_version": "1.5.7", "serial": 1, "lineage": "l", "resources": [],
        "outputs": { "id": { "value": "old", "type": "string" } },
    });
    for unit in ["net", "app", "dns"] {
        let mut state = state.clone();
        state["lineage"] = unit.into();
        bucket.put(&format!("{unit}.tfstate"), &state).await;
    }
    let url = &estate.repository.url;
    estate.expect(&format!("workspace discover {url}"), 0, &["--check"]).await;

    let import = format!("workspace import {url} --assign 'live:account=123456789012,region=eu-west-1'");
    let (deployed, mut destroyed) = (bucket.find("dns.tfstate").await.unwrap(), state);
    destroyed["outputs"] = json!({});
    bucket.put("dns.tfstate", &destroyed).await;
    let found =
        estate.json(&format!("{} --check", import.replace("import", "discover"))).await["result"].take();
    let all = found["candidates"].as_array().expect("candidates").iter();
    let empty =
        Vec::from_iter(all.filter(|one| one["state_check"]["is_destroyed"] == true).map(|one| &one["name"]));
    assert_eq!(empty, ["dns"], "{found}");
    bucket.put("dns.tfstate", &deployed).await;
    let imported = estate.json(&format!("{import} --check")).await["result"].take();

    let created = imported["created"].as_array().expect("workspaces");
    let edges = Vec::from_iter(created.iter().map(|one| json!([one["name"], one["depends_on"][0]])));
    assert_eq!(json!(edges), json!([["net", null], ["dns", "app"], ["app", "net"]]), "{imported}");
    let again = estate.json(&import).await["result"].take();
    assert!(again["created"] == json!([]) && again["updated"][0].is_null(), "{again}");
    let found = estate.json(&format!("workspace discover {url}")).await["result"].take();
    assert_eq!(found["errors"], json!([]), "{found}");

    for name in ["net", "app", "dns"] {
        estate.apply(name).await;
    }
    let state = bucket.find("dns.tfstate").await.expect("the state is in the bucket");
    assert_eq!(state["outputs"]["id"]["value"], "dns-of-app-of-net-of-none");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_run_generates_its_unit_instead_of_using_a_committed_copy() {
    let Some(terragrunt) = terragrunt() else { return };
    let stack = |name: &str| {
        block("unit", "net", "../../catalog/net", &format!("values = {{ name = \"{name}\" }}"))
            + &block(
                "unit",
                "app",
                "../../catalog/app",
                "no_dot_terragrunt_stack = true\nvalues = { up = \"../.terragrunt-stack/net\" }",
            )
    };
    let files = [
        ("parts/node/main.tf", MODULE),
        (STACK_FILE, &stack("first")),
        ("catalog/net/terragrunt.hcl", &[SOURCE, "inputs = { name = values.name }\n"].concat()),
        ("catalog/app/terragrunt.hcl", &[SOURCE, READER].concat()),
        ("live/prod/.terragrunt-stack/net/terragrunt.hcl", SOURCE),
        ("live/prod/.terragrunt-stack/net/stale.auto.tfvars", "name = \"stale\"\n"),
    ];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create_in("net", "live/prod/.terragrunt-stack/net", MANAGED).await;
    estate.create_in("app", "live/prod/app", MANAGED).await;
    estate.plumb("workspace share-state net --with app", 0).await;
    estate.expect("run apply app", 1, &["the workspace net are missing", "never applied"]).await;

    let applied = estate.apply("net").await + &estate.plumb("run logs RUN", 0).await;
    assert!(applied.contains("first-of-none"), "{applied}");
    estate.plumb("drift scan net", 0).await;
    estate.plumb("workspace update app --uploads plan", 0).await;
    estate
        .expect(&format!("run plan app --local-dir {}", estate.work_tree().display()), 0, &["1 to add"])
        .await;

    estate.commit(&[(STACK_FILE, &stack("second"))]);
    estate.expect("run plan net", 0, &["1 to change"]).await;

    let overridden = block("unit", "net", "../../catalog/net", "autoinclude {\ninputs = { name = 3 }\n}");
    estate.commit(&[(STACK_FILE, &overridden)]);
    estate.expect("run plan net", 1, &["ignores the autoinclude block"]).await;

    estate.commit(&[(STACK_FILE, "")]);
    estate.expect("run plan net", 1, &["no unit block"]).await;
    estate.expect("run destroy net", 3, &["1 to destroy"]).await;
    estate.stop().await;
}
