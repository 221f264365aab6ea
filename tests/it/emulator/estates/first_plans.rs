//! `plumb init` in a checkout that was deployed with real Terraform.

use plumbline_test_support::git::git;
use serde_json::{Value, json};

use super::buckets::Bucket;
use super::{Estate, installed};

const APP: &str = r#"variable "nodes" { default = 1 }
variable "size" { default = "s" }
variable "word" { sensitive = true }
resource "terraform_data" "node" {
  count = var.nodes
  input = [terraform.workspace, var.size, var.word]
}
"#;
const SECRET: &str = "hush-hush-1234";

#[tokio::test]
async fn ignored_states_and_var_files_are_uploaded_only_with_consent_and_then_match() {
    let estate = Estate::with(&[
        (".gitignore", "*.tfstate*\nterraform.tfvars\nprod.tfvars\n.terraform\n"),
        ("app/main.tf", APP),
        ("app/size.auto.tfvars", "size = \"m\"\n"),
        ("scratch/main.tf", super::PLAIN),
    ])
    .await;
    let (terminal, app) = (&estate.terminal, estate.work_tree().join("app"));
    std::fs::write(
        app.join("terraform.tfvars"),
        format!("nodes = 2\nsize = \"overridden\"\nword = \"{SECRET}\"\n"),
    )
    .unwrap();
    std::fs::write(app.join("prod.tfvars"), "nodes = 3\n").unwrap();
    let commands = "cd app && terraform workspace new dev && terraform apply -auto-approve && \
                    terraform workspace new prod && terraform apply -auto-approve -var-file prod.tfvars";
    deploy(&estate, commands).await;

    let withheld = terminal.run("cd git/demo/app && plumb init --yes").await;
    assert!(withheld.code == Some(1) && withheld.stdout.contains("--upload-files"), "{withheld:?}");
    assert_eq!(estate.json("workspace list").await["items"], json!([]));

    let printed = terminal.run_typing("cd git/demo && plumb init --json", "scratch\ny\n").await;
    assert!(printed.code == Some(0) && !format!("{printed:?}").contains(SECRET), "{printed:?}");
    let result: Value = serde_json::from_str(&printed.stdout).unwrap();
    let verdicts =
        result["verdicts"].as_array().unwrap().iter().map(|one| json!([one["name"], one["status"]]));
    assert_eq!(
        Value::from_iter(verdicts),
        json!([["app-dev", "matches"], ["app-prod", "matches"]]),
        "{printed:?}"
    );
    assert_eq!(estate.json("workspace show app-prod").await["environment"], "prod");
    assert_eq!(estate.json("var list --workspace app-prod").await["items"], json!([]));
    estate.expect("workspace file list app-prod", 0, &["prod.tfvars", "terraform.tfvars"]).await;
    estate.plumb("workspace verdict --no-plan", 0).await;

    estate.plumb("var set nodes 1 --workspace app-prod", 0).await;
    let again = terminal.ok("cd git/demo/app && plumb init --no-plan --upload-files").await;
    assert!(!again.stderr.contains("Imported"), "{again:?}");
    estate.expect("workspace verdict app-prod", 4, &["differs", "2 to destroy"]).await;
    std::fs::write(app.join("prod.tfvars"), "nodes = 4\n").unwrap();
    terminal.ok("cd git/demo/app && plumb init --no-plan --upload-files --replace-variables").await;
    estate.expect("workspace verdict app-prod", 4, &["differs", "1 to add"]).await;
    let old = "touch -d 2020-01-01 prod.tfvars && rm terraform.tfvars && plumb init --no-plan --upload-files";
    let stale = terminal.ok(&format!("cd git/demo/app && echo 'nodes = 5' >prod.tfvars && {old}")).await;
    assert!(
        stale.stderr.contains("prod.tfvars is older") && !stale.stderr.contains("stored prod"),
        "{stale:?}"
    );
    assert!(stale.stderr.contains("terraform.tfvars, which your checkout lacks"), "{stale:?}");
    estate.plumb("workspace update app-dev --terraform-workspace other", 0).await;
    estate.expect("workspace verdict --no-plan app-dev", 1, &["settings changed"]).await;
    estate.stop().await;
}

#[tokio::test]
async fn a_stack_that_reads_a_local_state_gets_the_uploaded_outputs() {
    const READER: &str = r#"data "terraform_remote_state" "base" {
  backend = "local"
  config  = { path = "../base/terraform.tfstate" }
}
resource "terraform_data" "it" { input = data.terraform_remote_state.base.outputs.id }
"#;
    let base = format!("{}output \"id\" {{ value = terraform_data.it.id }}\n", super::PLAIN);
    let estate = Estate::with(&[("base/main.tf", base.as_str()), ("app/main.tf", READER)]).await;
    deploy(&estate, "terraform -chdir=base apply -auto-approve && terraform -chdir=app apply -auto-approve")
        .await;
    std::fs::write(estate.work_tree().join("app/.terraform.lock.hcl"), "").unwrap();

    let printed = estate.terminal.ok("cd git/demo && plumb init --yes --upload-files").await;

    assert!(printed.stderr.contains(".terraform.lock.hcl of app is not in Git"), "{printed:?}");
    assert_eq!(printed.stdout.matches(" matches ").count(), 2, "{printed:?}");
    estate.stop().await;
}

#[tokio::test]
async fn a_stray_state_is_not_ignored_and_a_stray_var_file_hides_no_commit_silently() {
    const CODE: &str = "variable \"size\" { default = \"s\" }\noutput \"size\" { value = var.size }\n";
    let files = [
        (".gitignore", "*.tfstate*\nold.tfvars\n"),
        ("a/main.tf", CODE),
        ("b/main.tf", CODE),
        ("b/terraform.tfvars", "size = \"m\""),
    ];
    let estate = Estate::with(&files).await;
    deploy(
        &estate,
        "terraform -chdir=a apply -auto-approve -state=prod.tfstate && echo size=1 >b/old.tfvars",
    )
    .await;

    let printed = estate.terminal.run("cd git/demo && TF_VAR_size=l plumb init --yes --upload-files").await;

    for text in
        ["a/prod.tfstate matches no stack", "size in terraform.tfvars (by old.tfvars)", "sets TF_VAR_size"]
    {
        assert!(format!("{printed:?}").contains(text), "{text}: {printed:?}");
    }
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ignored_backend_gets_its_account_and_the_selected_terraform_workspace() {
    let Some(bucket) = Bucket::start().await else { return };
    let estate =
        bucket.estate(&[(".gitignore", "backend.tf\n.terraform\n"), ("app/main.tf", super::PLAIN)]).await;
    let app = estate.work_tree().join("app");
    std::fs::write(app.join("backend.tf"), bucket.backend("app")).unwrap();
    bucket
        .locally(&app, "terraform init && terraform workspace new prod && terraform apply -auto-approve")
        .await;
    deploy(&estate, "true").await;

    let init = "cd git/demo && plumb init --yes --upload-files --aws-account-id 123456789012";
    let printed = estate.terminal.ok(init).await;

    assert!(printed.stdout.contains(" matches "), "{printed:?}");
    assert_eq!(estate.json("workspace show app").await["terraform_workspace"], "prod");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_stack_gets_the_login_of_its_profile() {
    let (Some(aws), Some(bucket)) = (installed("PLUMBLINE_TEST_AWS_CLI"), Bucket::start().await) else {
        return;
    };
    let [dev, prod] = ["dev", "prod"].map(|key| format!("{}{}", super::PLAIN, bucket.backend(key)));
    let files = [("dev/main.tf", dev.as_str()), ("prod/main.tf", &prod)];
    let estate = Estate::adjusted(&files, |options| {
        options.sts_endpoint = Some(bucket.url.clone());
        options.aws_inventory_endpoint = Some(bucket.url.clone());
    })
    .await;
    let login = format!(
        "export PATH=\"$PATH:{}\" AWS_ENDPOINT_URL={} AWS_DEFAULT_REGION=eu-west-1 AWS_ACCESS_KEY_ID=AKIA0123456789ABCDEF \
         AWS_SECRET_ACCESS_KEY=not-a-secret-access-key AWS_SHARED_CREDENTIALS_FILE=../credentials",
        std::path::Path::new(&aws).parent().unwrap().display(),
        bucket.url
    );
    let commands = "for stack in dev prod; do terraform -chdir=$stack init && terraform -chdir=$stack apply -auto-approve; done && \
        printf '[live]\\naws_access_key_id=%s\\naws_secret_access_key=%s\\naws_session_token=%s\\n' >../credentials \
        $(aws --endpoint-url $AWS_ENDPOINT_URL sts assume-role --role-arn arn:aws:iam::210987654321:role/admin \
        --role-session-name test --query 'Credentials.[AccessKeyId,SecretAccessKey,SessionToken]' --output text)";
    deploy(&estate, &format!("{login} && {commands}")).await;

    for (option, code, text) in [
        ("prd=live", 1, "matches no stack"),
        ("prod=typo", 1, "no usable login"),
        ("prod=live", 0, "matches"),
    ] {
        let init =
            format!("cd git/demo && {login} && plumb init --yes --use-aws-login --aws-profile {option}");
        let printed = estate.terminal.run(&init).await;
        assert!(printed.code == Some(code) && format!("{printed:?}").contains(text), "{printed:?}");
    }

    for (name, account) in [("dev", "123456789012"), ("prod", "210987654321")] {
        assert_eq!(estate.json(&format!("workspace show {name}")).await["aws_account_id"], account);
    }
    estate.stop().await;
}

/// Makes the work tree a user's checkout, and runs Terraform in it.
async fn deploy(estate: &Estate, commands: &str) {
    git(&estate.work_tree(), &["remote", "add", "origin", &estate.repository.url]);
    let path = std::env::var("PATH").unwrap();
    estate
        .terminal
        .ok(&format!("export PATH='{path}' CHECKPOINT_DISABLE=1; cd git/demo && {commands}"))
        .await;
}
