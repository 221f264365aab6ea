//! The code and the variables that a remote run gets.

use super::*;

const VARIABLES: &str = r#"
variable "names" {}
variable "marked" { sensitive = true }
variable "fleeting" { ephemeral = true }
variable "overridden" {}
variable "api_token" {}
variable "database" {}
variable "stored" {}
"#;

/// The root module `app` links to its declarations, and has this override file.
fn code(overrides: &str) -> Vec<u8> {
    let root = tempfile::tempdir().unwrap();
    let at = |path: &str| root.path().join(path);
    std::fs::create_dir(at("app")).unwrap();
    std::fs::write(at("shared.tf"), VARIABLES).unwrap();
    std::fs::write(at("other.tf"), "variable \"elsewhere\" {}").unwrap();
    std::fs::write(at("app/override.tf.json"), overrides).unwrap();
    std::os::unix::fs::symlink("../shared.tf", at("app/variables.tf")).unwrap();
    std::process::Command::new("tar").args(["-czf", "-", "."]).current_dir(&root).output().unwrap().stdout
}

#[tokio::test]
async fn a_run_variable_is_plain_unless_something_marks_it_as_secret() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    world.run_sql("UPDATE workspaces SET tf_working_dir = 'app'").await;
    let stored = json!({ "key": "stored", "value": "hunter2-hunter2", "is_secret": true });
    world.post(&format!("workspaces/{}/variables", world.workspace), stored).await;
    let keys = ["names", "marked", "fleeting", "overridden", "api_token", "stored", "elsewhere"];
    let mut variables = Vec::from(keys.map(|key| json!({ "key": key, "value": "[\"orders\"]" })));
    variables.push(json!({ "key": "database", "value": "{\n  password = \"x\"\n}" }));

    for (overrides, expected) in
        [(r#"{"variable": {"overridden": {"sensitive": "true"}}}"#, vec!["names"]), ("{", Vec::new())]
    {
        let (version, _) = terraform.upload(true, code(overrides)).await;
        let (status, _, run) = terraform.create(Some(&version), json!({ "variables": variables })).await;
        assert_eq!(status, StatusCode::CREATED, "{run}");

        let executor = FakeExecutor::start(&world.plane).await;
        let plain = executor.bundle.variables.iter().filter(|one| !one.is_secret);
        assert_eq!(Vec::from_iter(plain.map(|one| one.key.as_str())), expected);
        assert!(executor.bundle.environment_variables.is_empty(), "it has a repository and was not migrated");
    }
}

#[tokio::test]
async fn a_run_without_a_version_uses_the_newest_upload_that_is_not_only_for_a_plan() {
    let world = WorkspaceFixture::new().await;
    let mut terraform = Terraform::of(&world).await;
    let workspace = world.add_workspace(json!({ "repo_url": "" })).await;
    terraform.workspace = format!("ws-{}", workspace.replace('-', ""));
    let mut versions = Vec::new();
    for is_speculative in [false, false, true, false] {
        versions.push(terraform.upload(is_speculative, archive("main.tf")).await.0);
    }
    let plan =
        json!({ "workspace_id": workspace, "command": "plan", "upload_id": versions[3].strip_prefix("cv-") });
    assert_eq!(world.post("runs", plan).await.0, StatusCode::CREATED);

    let run = terraform.create(None, json!({})).await.2;
    assert_eq!(run["data"]["relationships"]["configuration-version"]["data"]["id"], versions[1], "{run}");

    terraform.upload(false, b"not an archive".to_vec()).await;
    assert_eq!(refusal(&terraform.create(None, json!({})).await), (422, "invalid-field"));
}
