//! Leaving Plumbline with `plumb state export`.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use plumbline_test_support::git::git;

use super::{Estate, PLAIN};

const CODE: &str = r#"
variable "size" { default = "small" }
resource "terraform_data" "it" { triggers_replace = [terraform.workspace, var.size] }
"#;

#[tokio::test(flavor = "multi_thread")]
async fn terraform_continues_from_an_export_without_the_server() {
    let paths = Vec::from_iter((0..6).map(|at| format!("stack-{at}/main.tf")));
    let with_backend = format!("terraform {{\n  backend \"s3\" {{ bucket = \"gone\" }}\n}}\n{PLAIN}");
    let mut files = Vec::from_iter(paths.iter().map(|path| (path.as_str(), PLAIN)));
    files.extend([
        ("app/main.tf", CODE),
        ("app/a b.tfvars", "size = \"large\""),
        ("old/main.tf", &with_backend),
        ("new/main.tf", PLAIN),
    ]);
    let estate = Estate::with(&files).await;
    let mut names = Vec::from_iter((0..6).map(|at| format!("stack-{at}")));
    for name in names.iter().map(String::as_str).chain(["old", "new"]) {
        estate.create(name, "").await;
    }
    estate.plumb("workspace adopt --start-empty old", 0).await;
    for (name, options) in
        [("team/app", ""), ("team_app", "--var-file 'a b.tfvars'"), ("blue", "--terraform-workspace blue")]
    {
        estate.create_in(name, "app", options).await;
        names.push(name.into());
    }
    for name in names.iter().map(String::as_str).chain(["old"]) {
        estate.apply(name).await;
    }
    let scratch = tempfile::tempdir().expect("created");
    let (export, code) = (scratch.path().join("it's out"), scratch.path().join("code"));
    let command = format!("state export \"{}\"", export.display());
    let reads = async || {
        estate.json("audit list --action state.read --limit 100").await["items"]
            .as_array()
            .expect("a page")
            .len()
    };
    let before = reads().await;

    estate.expect(&command, 0, &["checksums: 10", "no state:\n- new (dev)"]).await;
    std::fs::remove_file(export.join("dev/stack-1/terraform.tfstate")).expect("removed");
    let items = estate.json(&command).await["items"].take();
    assert_eq!(reads().await - before, 11, "the second export downloads only what is missing");

    let edited = export.join("dev/stack-0/terraform.tfstate");
    let original = std::fs::read(&edited).expect("read");
    std::fs::write(&edited, "applied since").expect("written");
    estate.expect(&command, 1, &["checksums: 9", "stack-0 (dev)", "was changed after its export"]).await;
    std::fs::write(&edited, original).expect("written");
    estate.expect("workspace update stack-2 --name renamed", 0, &[]).await;
    estate.expect(&command, 0, &["checksums: 10", "are outdated:", "dev/stack-2"]).await;
    estate.expect("workspace update renamed --name stack-2", 0, &[]).await;
    estate.expect(&command, 0, &["checksums: 10", "dev/renamed"]).await;
    git(scratch.path(), &["clone", &estate.work_tree().to_string_lossy(), "code"]);
    estate.stop().await;

    let exported =
        Vec::from_iter(items.as_array().expect("items").iter().filter(|item| item["status"] == "exported"));
    assert_eq!(exported.len(), 10);
    for item in exported {
        let file = std::path::Path::new(item["file"].as_str().expect("a file"));
        assert_eq!(file.metadata().expect("it exists").permissions().mode() & 0o077, 0);
        let readme = file
            .ancestors()
            .find_map(|above| std::fs::read_to_string(above.join("README.md")).ok())
            .expect("steps");
        let script = readme.split("```").nth(1).and_then(|block| block.strip_prefix("sh")).expect("commands");
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(code.join(item["directory"].as_str().expect("a directory")));
        let output =
            shell.envs([("CHECKPOINT_DISABLE", "1"), ("TF_WORKSPACE", "earlier")]).output().expect("a shell");
        assert!(String::from_utf8_lossy(&output.stdout).contains("No changes"), "{script}: {output:?}");
    }
}
