//! States of version 3, with the last Terraform that wrote them and with today's.

use std::path::Path;

use plumbline_test_support::store::resources::bring_up_to_date;
use plumbline_test_support::store::state_client::Backend;
use serde_json::json;
use tokio::process::Command;

use super::program;

const STATE: &str = include_str!("../../../core/src/state_backend/tfstates/contents/fixtures/version-3.json");

/// Runs commands in a new directory, after an `init`, and returns what the last one printed.
async fn run(terraform: &Path, backend: &Backend, lines: &[&str]) -> String {
    let directory = tempfile::tempdir().unwrap();
    let (address, token) =
        (format!("{}/api/v1/state/{}", backend.serve().await, backend.workspace), &backend.token);
    // Terraform 0.11 reads none of this from the environment.
    let module = format!(
        r#"terraform {{
          backend "http" {{
            address        = "{address}"
            lock_address   = "{address}"
            unlock_address = "{address}"
            username       = "terraform"
            password       = "{token}"
          }}
        }}
        variable "value" {{ default = "one" }}
        output "value" {{ value = "${{var.value}}" }}"#
    );
    std::fs::write(directory.path().join("main.tf"), module).unwrap();
    std::fs::write(directory.path().join("old.json"), STATE).unwrap();
    let mut printed = String::new();
    for line in ["init"].iter().chain(lines) {
        let mut command = Command::new(terraform);
        command.args(line.split(' ')).current_dir(directory.path()).env_clear();
        let output =
            command.env("HOME", directory.path()).env("CHECKPOINT_DISABLE", "1").output().await.unwrap();
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        printed = String::from_utf8(output.stdout).unwrap();
    }
    printed
}

fn legacy_terraform() -> Option<std::path::PathBuf> {
    let found = std::env::var_os("PLUMBLINE_TEST_LEGACY_TERRAFORM");
    if found.is_none() {
        eprintln!("SKIP: Terraform 0.11 could not be had from conda-forge");
    }
    found.map(Into::into)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_terraform_0_11_pushes_and_removes_is_what_a_search_finds() {
    let Some(legacy) = legacy_terraform() else { return };
    let backend = Backend::start().await;
    run(&legacy, &backend, &["state push old.json", "state rm aws_instance.web[1]"]).await;
    bring_up_to_date(&backend).await;
    for (query, address) in [
        ("q=front&provider=aws", json!("aws_instance.web[0]")),
        ("q=vpc-1", json!("module.net.module.inner.aws_vpc.main")),
        ("q=i-1&type=aws_instance", json!(null)),
    ] {
        let (status, page) = backend.api("GET", &format!("resources?{query}")).await;
        assert_eq!((status.as_u16(), &page["items"][0]["address"]), (200, &address), "{query}: {page}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn todays_terraform_goes_on_where_terraform_0_11_has_applied() {
    let (Some(legacy), Some(todays)) = (legacy_terraform(), program("terraform").await) else { return };
    let backend = Backend::start().await;
    let two = "apply -auto-approve -var value=two";
    let pulled = run(&legacy, &backend, &["apply -auto-approve", two, two, "state pull"]).await;
    assert!(pulled.contains(r#""version": 3"#), "{pulled}");
    assert_eq!(run(&todays.path, &backend, &["output -raw value"]).await, "two");
    assert_eq!(run(&todays.path, &backend, &[two, "apply -auto-approve", "output -raw value"]).await, "one");
}
