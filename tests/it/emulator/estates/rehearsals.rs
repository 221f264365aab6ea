//! Rehearsals with real tools and providers.

use std::collections::BTreeMap;
use std::path::Path;

use plumbline_test_support::executor::providers::{local_provider_mirror, newer_terraform_directory};
use serde_json::Value;

use super::buckets::{ACCOUNT, Bucket};
use super::terragrunt::{self, MANAGED};
use super::{Estate, PLAIN, installed};

const FILE: &str = r#"
terraform {
  required_providers {
    local = { source = "hashicorp/local", version = "~> 2.0" }
  }
}
data "local_file" "it" { filename = "main.tf" }
resource "terraform_data" "it" { input = data.local_file.it.id }
"#;
const STAMP: &str = "resource \"terraform_data\" \"stamp\" { input = plantimestamp() }\n";
const KEYED: &str = r#"
variable "word" {}
resource "terraform_data" "it" {
  for_each = toset([var.word])
  input    = { (var.word) = "old" }
}
"#;
const UNIT: &str = "terraform {\n  source = \"../file\"\n}\n";

/// Each workspace's findings, as `kind summary`, with its class first.
async fn rehearse(estate: &Estate, upgrade: &str) -> BTreeMap<String, Vec<String>> {
    let report = estate.json(&format!("upgrade try {upgrade} --yes --details")).await;
    assert_eq!(report["status"], "finished", "{report}");
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let line = |one: &Value| format!("{} {}", text(&one["kind"]), text(&one["summary"])).trim().to_owned();
    let findings =
        |one: &Value| (text(&one["name"]), one["findings"].as_array().unwrap().iter().map(line).collect());
    report["workspaces"].as_array().unwrap().iter().map(findings).collect()
}

#[track_caller]
fn assert_found(report: &BTreeMap<String, Vec<String>>, workspace: &str, expected: &[&str]) {
    let found = &report[workspace];
    let has = |text: &&str| found.iter().any(|line| line.starts_with(text));
    assert!(found[0].starts_with(expected[0]) && expected.iter().all(has), "{workspace}: {found:?}");
}

fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to.parent().unwrap()).unwrap();
    assert!(std::process::Command::new("cp").arg("-RL").args([from, to]).status().unwrap().success());
}

/// Version 8 of `hashicorp/local` is its real package. Version 9 is `hashicorp/random`, so it lacks `local_file`.
fn publish_versions(mirror: &Path) {
    let only = |directory: &Path| directory.read_dir().unwrap().next().unwrap().unwrap().path();
    for (version, name) in [("8.0.0", "local"), ("9.0.0", "random")] {
        let installed = installed(&format!("PLUMBLINE_TEST_{}_PROVIDER", name.to_uppercase())).unwrap();
        let platform = only(&only(&installed.join("registry.terraform.io/hashicorp").join(name)));
        for host in ["registry.terraform.io", "registry.opentofu.org"] {
            let package =
                mirror.join(host).join("hashicorp/local").join(version).join(platform.file_name().unwrap());
            copy(&only(&platform), &package.join(format!("terraform-provider-local_v{version}")));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_new_provider_runs_under_both_tools_and_terragrunt_and_nothing_is_changed() {
    let (Some(mirror), Some(tofu), Some(terragrunt)) =
        (local_provider_mirror(), installed("PLUMBLINE_TEST_TOFU"), terragrunt::terragrunt())
    else {
        return;
    };
    let Some(bucket) = Bucket::start().await else { return };
    publish_versions(mirror.path());
    let backend = bucket.backend("kept");
    let files = [
        ("file/main.tf", FILE),
        ("tofu/main.tf", FILE),
        ("stamp/main.tf", FILE),
        ("stamp/stamp.tf", STAMP),
        ("unit/terragrunt.hcl", UNIT),
        ("kept/main.tf", FILE),
        ("kept/backend.tf", &backend),
    ];
    let estate = bucket
        .adjusted(&files, |options| {
            options.provider_mirror = Some(mirror.path().to_owned());
            options.tool_dirs.push(tofu.with_file_name(""));
            terragrunt::with(&terragrunt)(options);
        })
        .await;
    let kept = format!("--state-mode external {ACCOUNT}");
    let stacks = [
        ("stamp", "stamp", ""),
        ("tofu", "tofu", "--tool tofu"),
        ("unit", "unit", MANAGED),
        ("kept", "kept", &kept),
    ];
    for (name, directory, options) in stacks {
        estate.create_in(name, directory, options).await;
        if name == "kept" {
            estate.plumb("plan kept", 0).await;
            estate.plumb("workspace accept-backend kept --start-empty", 0).await;
        }
        estate.apply(name).await;
    }
    let views = async || {
        (estate.json("workspace list").await, estate.json("run list").await, bucket.find("kept").await)
    };
    let before = views().await;

    let (same, broken) = ("--provider hashicorp/local=8.0.0", "--provider hashicorp/local=9.0.0");
    let (same, broken) = (rehearse(&estate, same).await, rehearse(&estate, broken).await);

    for (name, ..) in stacks {
        assert_found(&same, name, &["no_new_changes", "constraint version = \"~> 2.0\""]);
        assert_found(&broken, name, &["fails Invalid data source"]);
    }
    assert_found(&same, "stamp", &["no_new_changes", "pending_changes", "unstable terraform_data: input"]);
    let refused = "Refused: hashicorp/local 7.0.0 cannot be installed";
    estate.expect("upgrade try --provider hashicorp/local=7.0.0", 1, &["Plan 4 workspaces", refused]).await;
    assert_eq!(views().await, before);
    let id = estate.json("upgrade list").await["items"][1]["id"].as_str().unwrap()[30..].to_owned();
    estate
        .expect(&format!("upgrade show {id}"), 1, &["Compared 4 of 4", "Invalid data source", "cannot show"])
        .await;
    estate.expect(&format!("upgrade cancel {id}"), 0, &["is finished"]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn another_tool_plans_despite_required_versions_and_with_the_same_providers() {
    let (Some(mirror), Some(tofu), Some(older)) = (
        local_provider_mirror(),
        installed("PLUMBLINE_TEST_TOFU"),
        installed("PLUMBLINE_TEST_OLDER_TERRAFORM"),
    ) else {
        return;
    };
    let pinned = "terraform {\n  required_version = \"~> 1.15.0\"\n}\n";
    let module = "module \"child\" {\n  source = \"../child\"\n}\n";
    let unpinned = FILE.replace(", version = \"~> 2.0\"", "");
    // Only Terraform has actions.
    let own = format!("{PLAIN}action \"local_command\" \"it\" {{\n  config {{ command = \"true\" }}\n}}\n");
    let files = [
        ("app/main.tf", unpinned.as_str()),
        ("app/child.tf", module),
        ("app/versions.tf", pinned),
        ("child/main.tf", pinned),
        (
            "listing/main.tf",
            "resource \"terraform_data\" \"it\" { triggers_replace = fileset(\".\", \"*.tf\") }\n",
        ),
        ("listing/versions.tf", pinned),
        ("own/main.tf", &own),
        ("shadowed/main.tf", PLAIN),
        ("shadowed/main.tofu", "resource \"terraform_data\" \"it\" { triggers_replace = 1 }\n"),
        ("program/main.tf", PLAIN),
        ("keyed/main.tf", KEYED),
        ("keyed/main.tofu", &KEYED.replace("old", "new")),
    ];
    let estate = Estate::adjusted(&files, |options| {
        options.provider_mirror = Some(mirror.path().to_owned());
        options.tool_dirs.extend([
            newer_terraform_directory(),
            tofu.with_file_name(""),
            older.with_file_name(""),
        ]);
    })
    .await;
    estate
        .terminal
        .ok("echo correct-horse | plumb var set word --secret --value-stdin --all-workspaces")
        .await;
    for name in ["app", "listing", "own", "shadowed", "program", "keyed"] {
        estate.create(name, "").await;
        estate.apply(name).await;
    }
    estate.commit(&[("program/run.tf", "data \"local_command\" \"it\" { command = \"true\" }\n")]);
    // Without a pin, OpenTofu would select one of these.
    let [terraform, other] =
        ["registry.terraform.io", "registry.opentofu.org"].map(|host| mirror.path().join(host));
    publish_versions(mirror.path());
    for version in ["8.0.0", "9.0.0"] {
        std::fs::remove_dir_all(terraform.join("hashicorp/local").join(version)).unwrap();
        assert!(other.join("hashicorp/local").join(version).exists());
    }

    let report = rehearse(&estate, "--tool tofu=1.11.5").await;

    let unpinned = "constraint tofu selects another version of hashicorp/local";
    assert_found(
        &report,
        "app",
        &["no_new_changes", "constraint required_version = \"~> 1.15.0\"", unpinned],
    );
    assert_found(&report, "listing", &["no_new_changes", "unstable terraform_data"]);
    assert_eq!(report["listing"].len(), 3, "nothing is pending: {:?}", report["listing"]);
    assert_found(&report, "own", &["fails Unsupported block type \"action\""]);
    assert_found(&report, "shadowed", &["replaces terraform_data: triggers_replace"]);
    assert_found(&report, "program", &["not_compared the data source local_command runs a program"]);
    let keyed = "upgrade try --tool tofu=1.11.5 --workspace keyed --yes --details";
    let shown = estate.expect(keyed, 4, &["terraform_data: input", "terraform_data.it["]).await;
    assert!(!shown.contains("correct-horse"), "{shown}");
    estate.expect("upgrade try --tool terraform=1.5.7 --workspace app --yes", 0, &["no new changes"]).await;
    estate
        .expect("upgrade try --tool terraform=1.15.5 --workspace app --yes", 1, &["already uses the version"])
        .await;
    estate.stop().await;
}

const AWS: &str = r#"
terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 5.0" }
  }
}
provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints {
    ec2 = "ENDPOINT"
    ssm = "ENDPOINT"
  }
}
"#;
const CLUSTER: &str = r#"
resource "aws_redshift_cluster" "it" {
  cluster_identifier  = "shop"
  node_type           = "dc2.large"
  master_username     = "shop"
  master_password     = "Only-for-tests-1"
  skip_final_snapshot = true
}
"#;
const SERVER: &str = r#"
resource "aws_instance" "it" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  user_data     = "echo hello"
}
"#;
const FOLLOWER: &str =
    "resource \"terraform_data\" \"it\" { triggers_replace = aws_instance.it.user_data }\n";
const PARAMETER: &str =
    "resource \"aws_ssm_parameter\" \"it\" {\n  name = \"shop\"\n  type = \"String\"\n  value = \"1\"\n}\n";

#[tokio::test(flavor = "multi_thread")]
async fn with_the_real_provider_of_aws_each_breaking_change_of_version_6_is_found() {
    let (Some(old), Some(new)) =
        (installed("PLUMBLINE_TEST_AWS_PROVIDER"), installed("PLUMBLINE_TEST_AWS_PROVIDER_6"))
    else {
        return;
    };
    let (Some(mirror), Some(bucket)) = (local_provider_mirror(), Bucket::start().await) else { return };
    let address = "registry.terraform.io/hashicorp/aws";
    std::fs::create_dir(mirror.path().join(address)).unwrap();
    for (from, version) in [(old, "5.100.0"), (new, "6.46.0")] {
        copy(&from.join(address).join(version), &mirror.path().join(address).join(version));
    }
    let provider = AWS.replace("ENDPOINT", &bucket.url);
    let stacks = [
        ("plain", PARAMETER.to_owned()),
        ("removed", "resource \"aws_eip\" \"it\" { vpc = true }\n".to_owned()),
        ("cluster", PARAMETER.replace("shop", "cluster")),
        ("server", SERVER.to_owned()),
        ("follower", [SERVER, FOLLOWER].concat()),
    ];
    let files =
        stacks.each_ref().map(|(name, code)| (format!("{name}/main.tf"), format!("{provider}{code}")));
    let files = files.each_ref().map(|(path, code)| (path.as_str(), code.as_str()));
    let estate =
        bucket.adjusted(&files, |options| options.provider_mirror = Some(mirror.path().to_owned())).await;
    for (name, _) in &stacks {
        estate.create(name, ACCOUNT).await;
        estate.apply(name).await;
    }
    // moto cannot create the cluster, so both plans do.
    estate.commit(&[("cluster/cluster.tf", CLUSTER)]);

    let report = rehearse(&estate, "--provider hashicorp/aws=6.46.0").await;

    assert_found(&report, "plain", &["no_new_changes"]);
    assert_found(&report, "removed", &["fails Unsupported argument \"vpc\""]);
    assert_found(
        &report,
        "cluster",
        &["changes aws_redshift_cluster: encrypted, publicly_accessible", "pending_changes"],
    );
    assert_found(
        &report,
        "server",
        &["no_new_changes", "irreversible aws_instance", "state_only aws_instance: user_data"],
    );
    assert_found(&report, "follower", &["replaces terraform_data: triggers_replace"]);
    estate.stop().await;
}
