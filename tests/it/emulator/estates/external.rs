//! Workspaces that keep an S3 backend, beside a laptop that uses the same state.

use plumbline_test_support::emulator::session::Session;
use serde_json::Value;

use super::buckets::{ACCOUNT, Bucket};
use super::{Estate, PLAIN, terragrunt};

const STACK: &str = r#"
variable "token" {
  default   = "the-default-token"
  sensitive = true
}
resource "terraform_data" "it" { input = var.token }
output "token" {
  value     = var.token
  sensitive = true
}
"#;
const OTHER: &str = "resource \"terraform_data\" \"other\" {}\n";
const CANARY: &str = "set-on-the-laptop-only";
/// The provisioner's parent is this run's Terraform.
const KILLED: &str = r#"
resource "terraform_data" "it" {
  input = terraform.workspace
  provisioner "local-exec" { command = "kill -9 $PPID" }
}
"#;

pub(super) fn laptop(files: &[(&str, &str)]) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    for (name, content) in files {
        std::fs::write(directory.path().join(name), content).unwrap();
    }
    directory
}

async fn newest_run(estate: &Estate) -> Value {
    estate.terminal.json(&format!("plumb run show {}", estate.newest().await["id"])).await
}

async fn assert_fails(estate: &Estate, arguments: &str, texts: &[&str]) {
    estate.plumb(arguments, 1).await;
    let error = newest_run(estate).await["error"].to_string();
    assert!(texts.iter().all(|text| error.contains(text)), "{arguments}: {error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_state_is_shared_with_a_laptop_and_a_changed_key_creates_nothing() {
    let Some(bucket) = Bucket::start().await else { return };
    let backend = bucket.backend("app");
    let laptop = laptop(&[("main.tf", STACK), ("backend.tf", &backend)]);
    bucket.locally(laptop.path(), "terraform init && terraform apply -auto-approve").await;
    let estate = bucket.estate(&[("app/main.tf", STACK), ("app/backend.tf", &backend)]).await;
    estate.plumb(&format!("workspace import {} --keep-backend", estate.repository.url), 0).await;
    let app = estate.terminal.json("plumb workspace list").await["items"][0]["id"].take();
    let app = app.as_str().unwrap();
    estate.plumb(&format!("workspace update {app} --environment dev {ACCOUNT}"), 0).await;
    estate.commit(&[("app/other.tf", OTHER)]);

    estate.plumb(&format!("run apply {app}"), 3).await;
    assert_eq!(newest_run(&estate).await["plan_summary"]["add"], 1);
    bucket.locally(laptop.path(), &format!("terraform apply -auto-approve -var token={CANARY}")).await;
    estate.plumb("approve RUN --yes", 1).await;
    assert_eq!(newest_run(&estate).await["status_reason"], "stale_plan");

    estate.apply(app).await;
    let logs = estate.expect("run logs RUN", 0, &["terraform_data.it"]).await;
    assert!(!logs.contains(CANARY), "{logs}");
    let tfstate = bucket.find("app").await.unwrap();
    assert_eq!(tfstate["resources"].as_array().unwrap().len(), 2);
    let copies = estate.terminal.json(&format!("plumb state versions {app}")).await;
    assert_eq!(copies["items"][0]["serial"], tfstate["serial"]);

    estate.commit(&[("app/backend.tf", &bucket.backend("renamed"))]);
    assert_fails(&estate, &format!("run apply {app}"), &["key=app", "key=renamed", "accept-backend"]).await;
    assert_eq!(bucket.find("renamed").await, None);

    bucket.put("renamed", &tfstate).await;
    assert_fails(&estate, &format!("run apply {app}"), &["the backend has changed"]).await;
    estate.expect(&format!("workspace accept-backend {app}"), 0, &["key=renamed"]).await;
    estate.plumb(&format!("drift scan {app}"), 0).await;
    assert_eq!(estate.terminal.json(&format!("plumb drift show {app}")).await["drift_status"], "clean");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_apply_of_a_new_stack_blocks_the_workspace_and_explains_the_lock() {
    let Some(bucket) = Bucket::start().await else { return };
    let backend = bucket.backend("new");
    let partial = backend.replace("key = \"new\"\n", "");
    let files = [("new/main.tf", KILLED), ("new/backend.tf", &partial), ("plain/main.tf", PLAIN)];
    let estate = bucket.estate(&files).await;
    estate.create("plain", "--keep-backend").await;
    assert_fails(&estate, "run plan plain", &["cannot keep its backend"]).await;

    let options = format!("--keep-backend --backend-config key=new --terraform-workspace prod {ACCOUNT}");
    estate.create("new", &options).await;
    assert_fails(&estate, "run apply new", &["has no state", "If the stack is new"]).await;
    estate.plumb("workspace accept-backend new", 0).await;
    estate.plumb("run apply new", 3).await;
    estate.plumb("approve RUN --yes", 1).await;

    let reason = estate.terminal.json("plumb workspace show new").await["blocked"]["reason"].to_string();
    for text in ["lock in s3 (bucket=states, key=new), Terraform workspace prod", "terraform force-unlock ID"]
    {
        assert!(reason.contains(text), "{reason}");
    }
    let lock = bucket.find("env:/prod/new.tflock").await.expect("the killed apply has left its lock");
    let release =
        format!("export TF_WORKSPACE=prod; terraform init && terraform force-unlock -force {}", lock["ID"]);
    bucket.locally(laptop(&[("backend.tf", &backend)]).path(), &release).await;

    estate.commit(&[("new/main.tf", &KILLED.replace("kill -9 $PPID", "true"))]);
    estate.plumb("workspace unblock new --note released", 0).await;
    estate.apply("new").await;
    let tfstate = bucket.find("env:/prod/new").await.unwrap();
    assert_eq!(tfstate["resources"][0]["instances"][0]["attributes"]["input"]["value"], "prod");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn forty_pushes_are_applied_automatically_and_a_laptops_apply_holds_the_next() {
    let Some(bucket) = Bucket::start().await else { return };
    let service = |size: u32| format!("resource \"terraform_data\" \"service\" {{ input = {size} }}\n");
    let backend = bucket.backend("app");
    let apply_on_laptop = async |size| {
        let laptop = laptop(&[("main.tf", &service(size)), ("backend.tf", &backend)]);
        bucket.locally(laptop.path(), "terraform init && terraform apply -auto-approve").await;
    };
    apply_on_laptop(0).await;
    let estate = bucket.estate(&[("app/main.tf", &service(0)), ("app/backend.tf", &backend)]).await;
    for arguments in [
        &format!("workspace import {} --keep-backend", estate.repository.url),
        &format!("workspace update app --environment dev {ACCOUNT}"),
        "auto-apply create dev --environment dev --max-risk in_place",
        &format!("repo connect {} --git-host none", estate.repository.url),
        "repo sync",
        "run apply app",
    ] {
        estate.plumb(arguments, 0).await;
    }
    let session = Session::sign_in(&estate.terminal.emulator.facts).await;
    let push = async |size, status: &str| {
        let commit = estate.commit(&[("app/main.tf", &service(size))]);
        estate.plumb("repo sync", 0).await;
        let run = session.run(estate.newest().await["id"].as_str().unwrap(), status).await;
        assert_eq!(run["commit_sha"], commit.trim());
    };
    for size in 1..=40 {
        push(size, "applied").await;
    }

    apply_on_laptop(200).await;
    // Such a plan may not update the copy, as that of a pull request may not.
    let copies = estate.json("state versions app").await;
    let run = "run plan app --var unused=1";
    estate.expect(run, 0, &["may undo a change that was made elsewhere to terraform_data.service"]).await;
    assert_eq!(estate.json("state versions app").await, copies);
    push(41, "awaiting_approval").await;

    estate
        .expect("run show RUN", 0, &["may undo a change that was made elsewhere to terraform_data.service"])
        .await;
    let copies = estate.json("state versions app").await["items"].take();
    assert!(copies[0]["run_id"].is_null() && copies[1]["run_id"].is_string(), "{copies}");
    estate.plumb("approve RUN --yes", 0).await;
    push(42, "applied").await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_under_the_same_serial_or_just_after_an_apply_is_a_change_made_elsewhere() {
    let Some(bucket) = Bucket::start().await else { return };
    let Some(program) = terragrunt::terragrunt() else { return };
    let service = |size: u32| {
        format!("{OTHER}resource \"terraform_data\" \"service\" {{\ncount = 1\ninput = {size}\n}}\n")
    };
    let (main, backend) = (service(0), bucket.backend("app"));
    let laptop = laptop(&[("main.tf", &main), ("backend.tf", &backend)]);
    bucket.locally(laptop.path(), "terraform init && terraform apply -auto-approve").await;
    let unit = "terraform_binary = \"terraform\"\n";
    let estate = bucket
        .adjusted(
            &[("app/main.tf", &main), ("app/backend.tf", &backend), ("app/terragrunt.hcl", unit)],
            terragrunt::with(&program),
        )
        .await;
    estate.create("app", &format!("--keep-backend --terragrunt {ACCOUNT}")).await;
    let finds_change = async |size| {
        estate.commit(&[("app/main.tf", &service(size))]);
        estate.plumb("run apply app", 3).await;
        let shown = estate.expect("run show RUN", 0, &[]).await;
        estate.plumb("approve RUN --yes", 0).await;
        shown.contains("made elsewhere")
    };
    assert_eq!([finds_change(1).await, finds_change(2).await], [false, false]);

    let mut edited = bucket.find("app").await.unwrap();
    assert_eq!(edited["resources"][1]["name"], "service");
    edited["resources"][1]["instances"][0]["attributes"]["id"] = "edited".into();
    bucket.put("app", &edited).await;
    // The hook writes between Terraform's exit and Plumbline's read.
    let hook = "terraform {\nafter_hook \"laptop\" {\ncommands = [\"apply\"]\n\
                execute = [\"terraform\", \"taint\", \"terraform_data.other\"]\n}\n}\n";
    estate.commit(&[("app/terragrunt.hcl", &format!("{unit}{hook}"))]);
    assert!(finds_change(3).await, "the edit");
    assert!(finds_change(4).await, "the taint");
    assert!(finds_change(5).await, "the taint of a resource that the apply replaced");
    estate.stop().await;
}
