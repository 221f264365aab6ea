//! `plumb workspace adopt` with real terraform, on states that plain terraform wrote.

mod cloud;
mod environments;
mod local_plans;
mod migration;
mod stage;

use serde_json::{Value, json};

use self::stage::{AdoptionFixture, assert_says, item, snapshot};

const APP: &str = r#"
variable "v" { default = "one" }
resource "terraform_data" "db" { input = var.v }
resource "terraform_data" "net" {}
output "v" { value = var.v }
"#;
const APPLY: &str = "apply -auto-approve";
const APP_KEY: &str = "bucket = \"states\"\nkey = \"app.tfstate\"";

fn with_backend(kind: &str, settings: &str, code: &str) -> String {
    format!("terraform {{\n  backend \"{kind}\" {{\n{settings}\n  }}\n}}\n{code}")
}

fn reader(backend: &str, settings: &str) -> String {
    format!(
        "data \"terraform_remote_state\" \"a\" {{\n  backend = \"{backend}\"\n  config = {{\n{settings}\n  }}\n}}\n\
         output \"v\" {{ value = data.terraform_remote_state.a.outputs.v }}\n"
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn an_s3_state_is_adopted_followed_until_a_run_changes_it_and_moved_out_again() {
    let stage = AdoptionFixture::start().await;
    let module = "module \"m\" { source = \"../module\" }\n";
    stage.write("module/main.tf", "resource \"terraform_data\" \"inner\" {}\n");
    stage.write("app/main.tf", &with_backend("s3", &stage.s3(APP_KEY), &format!("{APP}{module}")));
    stage.write("reader/main.tf", &reader("s3", &stage.s3(APP_KEY)));
    stage.push().await;
    stage.terraform("app", &["init", APPLY]).await;
    let (app, reader_id) = (stage.create("app", "app").await, stage.create("reader", "reader").await);
    let before = (snapshot(&stage.bucket), snapshot(&stage.work));
    let source = "s3 (bucket=states, key=app.tfstate)";
    assert_says(&stage.plumb("run apply app").await, 1, &[source, "plumb workspace adopt", "--start-empty"]);

    // A gate that no plan can pass does not hide the result.
    stage.ok("integration set budget mode=enforce").await;
    stage.ok("integration set checkov mode=enforce").await;
    let adopted = stage.plumb("workspace adopt --all").await;
    stage.ok("integration set budget mode=off").await;
    stage.ok("integration set checkov mode=off").await;

    let still = "Still reads the old state: data.terraform_remote_state.a in reader";
    assert_says(&adopted, 0, &["[1/2] app", "app: adopted, no changes", source, still, "reader: skipped"]);
    assert!(adopted.stderr.contains("does not lock the old state"), "{adopted:?}");
    let again = stage.plumb_in(&stage.work.join("reader"), "workspace adopt app --json").await;
    assert_eq!([&item(&again, "app")["status"], &item(&again, "app")["effect"]], ["no_changes", "unchanged"]);
    assert_eq!(item(&again, "app")["readers"][0]["directory"], "reader");
    assert_eq!(
        stage.ok("run list --command drift --json").await.json()["items"].as_array().unwrap().len(),
        1
    );
    assert_eq!(stage.versions("app").await.len(), 1);
    assert!(before == (snapshot(&stage.bucket), snapshot(&stage.work)), "the bucket or the checkout changed");
    assert_eq!(
        std::fs::read_dir(stage.outside.join("tmp")).unwrap().count(),
        0,
        "a copy of the state is left"
    );

    stage.terraform("app", &["apply -auto-approve -var=v=two"]).await;
    let moved_on = stage.plumb("workspace adopt app").await;
    assert_says(&moved_on, 4, &["the old state had changed", "the plan has changes", "~ terraform_data.db"]);

    stage.session.apply(&app).await;
    assert_says(&stage.plumb("workspace adopt app").await, 0, &["the state in Plumbline is newer"]);
    let versions = stage.versions("app").await.len();
    stage.terraform("app", &["apply -auto-approve -var=v=three"]).await;
    assert_says(&stage.plumb("workspace adopt app").await, 1, &["not adopted", "changed both"]);
    assert_eq!(stage.versions("app").await.len(), versions);

    read_from_plumbline(&stage, &reader_id).await;
    leave(&stage).await;
    stage.emulator.stop().await.unwrap();
}

/// The guide's steps for a reader. The old backend has `three`, Plumbline has `one`.
async fn read_from_plumbline(stage: &AdoptionFixture, reader_id: &str) {
    assert_says(
        &stage.plumb("run plan reader").await,
        0,
        &["Warning:", "data.terraform_remote_state.a reads s3", "workspace app, whose outputs have changed"],
    );
    stage.ok("workspace share-state app --with reader").await;
    stage.session.apply(reader_id).await;
    assert_eq!(stage.ok("output reader --json").await.json()["items"][0]["value"], "one", "without an edit");

    let block = stage.ok("backend-config app --json").await.json();
    let address = format!("address = {}", block["terraform"]["backend"]["http"]["address"]);
    stage.write("reader/main.tf", &reader("http", &address).replace("output \"v\"", "output \"renamed\""));
    stage.push().await;
    stage.session.apply(reader_id).await;
    assert_eq!(stage.ok("output reader --json").await.json()["items"][0]["value"], "one");
}

/// The guide's steps for leaving. Both states have changed, so the push needs `-force`.
async fn leave(stage: &AdoptionFixture) {
    stage.ok("lock app --reason leaving").await;
    assert_says(
        &stage.plumb_in(&stage.work.join("app"), "state pull app -o plumbline.tfstate").await,
        0,
        &[],
    );
    let push = "state push -force plumbline.tfstate";
    stage.terraform("app", &["init -reconfigure", push, "plan -detailed-exitcode"]).await;
    stage.ok("unlock app").await;
    stage.ok("workspace delete app --force --yes").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn partial_configuration_and_terraform_workspaces_select_the_state_and_bad_input_changes_nothing() {
    let stage = AdoptionFixture::start().await;
    let code = "resource \"terraform_data\" \"db\" { triggers_replace = terraform.workspace }\n";
    stage.write("app/main.tf", &with_backend("s3", &stage.s3(""), code));
    stage.write("app/app.tfbackend", APP_KEY);
    stage.push().await;
    stage.terraform("app", &["init -backend-config=app.tfbackend", "workspace new prod", APPLY]).await;
    stage.create("twin", "app").await;
    stage.ok("workspace update twin --environment prod").await;
    stage.create("app", "app").await;
    let before = snapshot(&stage.bucket);
    let adopt = "workspace adopt app --backend-config app.tfbackend";

    let incomplete = stage.plumb("workspace adopt app").await;
    assert_says(&incomplete, 1, &["cannot read the old backend s3", "--backend-config", "is required"]);
    let unreachable = stage.plumb(&format!("{adopt} --backend-config bucket=missing")).await;
    assert_says(
        &unreachable,
        1,
        &["cannot read the old backend", "reachable with your credentials", "missing"],
    );
    assert_says(
        &stage.plumb(adopt).await,
        1,
        &["Terraform workspaces prod", "--terraform-workspace", "--start-empty"],
    );
    stage.ok("workspace update app --terraform-workspace typo").await;
    assert_says(&stage.plumb(adopt).await, 1, &["Terraform workspace typo has no state"]);
    for name in ["app", "twin"] {
        stage.ok(&format!("workspace update {name} --terraform-workspace prod")).await;
    }
    assert_says(&stage.plumb(&format!("{adopt} twin")).await, 1, &["would get the same state"]);
    assert_eq!(stage.versions("app").await, Vec::<Value>::new());

    assert_says(
        &stage.plumb(adopt).await,
        0,
        &["adopted, no changes", "key=app.tfstate), Terraform workspace prod"],
    );
    let second = stage.plumb(&adopt.replace("adopt app", "adopt twin")).await;
    assert_says(&second, 1, &["the workspace app already has this state"]);
    assert!(before == snapshot(&stage.bucket), "the bucket changed");

    let other = "init -reconfigure -backend-config=bucket=states -backend-config=key=other.tfstate";
    std::fs::remove_dir_all(stage.work.join("app/.terraform")).unwrap();
    stage.terraform("app", &[other, "workspace new prod", APPLY]).await;
    let wrong = stage.plumb(&format!("{adopt} --backend-config key=other.tfstate")).await;
    assert_says(&wrong, 1, &["a different lineage", "plumb state accept-next-lineage"]);
    assert_eq!(stage.versions("app").await.len(), 1);
    stage.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn local_states_and_a_cloud_block_are_adopted_and_a_workspace_can_start_empty() {
    let stage = AdoptionFixture::start().await;
    stage.write("committed/main.tf", APP);
    stage.write("ignored/main.tf", &with_backend("local", "path = \"../states/ignored.tfstate\"", APP));
    stage.write("states/.gitignore", "*.tfstate\n");
    for directory in ["committed", "ignored"] {
        stage.terraform(directory, &["init", APPLY]).await;
    }
    let mut tfstate: Value =
        serde_json::from_str(&stage.terraform("committed", &["state pull"]).await).unwrap();
    // Two workspaces cannot adopt copies of one state.
    tfstate["lineage"] = json!("of-cloud");
    let (host, methods) = cloud::serve(&stage.outside, tfstate.clone()).await;
    // Reading must not need the providers of a state. No run can plan this one.
    let provider = format!("provider[\"{host}/acme/absent\"]");
    let absent = json!({ "mode": "managed", "type": "absent_thing", "name": "a", "provider": provider,
                         "instances": [{ "schema_version": 0, "attributes": { "id": "a" } }] });
    let block = format!(
        "hostname = \"{host}\"\norganization = \"acme\"\ntoken = \"t\"\nworkspaces {{ name = \"app\" }}"
    );
    let named = APP.replace("input = var.v", "input = terraform.workspace == \"app\" ? var.v : \"other\"");
    stage.write("cloud/main.tf", &format!("terraform {{\ncloud {{\n{block}\n}}\n}}\n{named}"));
    let tfe_outputs = "data \"tfe_outputs\" \"app\" {\n  organization = \"acme\"\n  workspace = \"app\"\n}\n";
    stage.write("modules/reader/main.tf", tfe_outputs);
    tfstate["lineage"] = json!("of-provider");
    tfstate["resources"].as_array_mut().unwrap().push(absent);
    std::fs::write(stage.bucket.join("app.tfstate"), tfstate.to_string()).unwrap();
    stage.write("provider/main.tf", &with_backend("s3", &stage.s3(APP_KEY), APP));
    stage.push().await;
    for name in ["cloud", "committed", "ignored", "provider"] {
        stage.create(name, name).await;
    }

    assert_says(&stage.plumb("run apply cloud").await, 1, &["backend cloud", "plumb workspace adopt"]);

    let outside = stage.plumb("workspace adopt cloud committed ignored provider --json").await;

    assert_eq!(outside.code, 1, "{outside:?}");
    let statuses =
        ["cloud", "committed", "ignored", "provider"].map(|name| item(&outside, name)["status"].clone());
    assert_eq!(statuses, ["no_changes", "no_changes", "failed", "plan_failed"], "{outside:?}");
    assert_eq!(item(&outside, "committed")["source"], "local (path=committed/terraform.tfstate)");
    let listed = &item(&outside, "cloud")["readers"][0];
    assert_eq!((&listed["address"], &listed["is_certain"]), (&json!("data.tfe_outputs.app"), &json!(true)));
    assert!(methods.lock().unwrap().iter().all(|method| method == "GET"), "{methods:?}");
    assert_eq!(stage.versions("provider").await[0]["resource_count"], 3);

    assert_says(
        &stage.plumb("workspace adopt --start-empty ignored").await,
        0,
        &["starts with an empty state"],
    );
    let plan = stage.ok("run plan ignored --json").await.json();
    assert_eq!(plan["plan_summary"]["add"], 2, "{plan}");
    let inside = stage.plumb_in(&stage.work, "workspace adopt ignored").await;
    assert_says(&inside, 0, &["ignored: adopted, no changes", "local (path=states/ignored.tfstate)"]);
    assert_says(&stage.plumb("workspace adopt --start-empty ignored").await, 1, &["cannot start empty"]);
    let log = stage.ok("audit list --action state.adopt --json").await.json();
    let empty =
        log["items"].as_array().unwrap().iter().filter(|entry| entry["details"]["start_empty"] == true);
    assert_eq!(empty.count(), 1, "{log}");
    stage.emulator.stop().await.unwrap();
}
