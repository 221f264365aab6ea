//! The apply gets the files that were planned and approved, at the same path.

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_test_support::executor::world::open_directory;

use super::{Estate, PLAIN, installed};

const SETUP: &str = r#"
resource "terraform_data" "setup" {
  provisioner "local-exec" { command = "sh ${path.module}/setup.sh" }
}
"#;
const FUNCTION: &str = r#"
data "archive_file" "code" {
  type        = "zip"
  source_dir  = "${path.module}/src"
  output_path = "${path.module}/build/code.zip"
}
resource "terraform_data" "function" {
  triggers_replace = data.archive_file.code.output_sha256
  provisioner "local-exec" {
    command = "echo '${data.archive_file.code.output_sha256}  ${data.archive_file.code.output_path}' | sha256sum -c"
  }
}
"#;
const STAMP: &str = r#"
resource "terraform_data" "upload" {
  input = abspath("${path.module}/hello.txt")
  provisioner "local-exec" { command = "cat ${self.input} && git rev-parse HEAD" }
}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn the_planned_commit_and_modules_are_applied_without_git_although_both_moved() {
    let estate = Estate::with(&[("README", "")]).await;
    estate.terminal.commit("module", &[("main.tf", SETUP), ("setup.sh", "echo was-reviewed")]);
    let call = format!("module \"m\" {{ source = \"git::{}?ref=master\" }}\n", estate.url_of("module"));
    let planned = estate.commit(&[("stack/main.tf", &call)]);
    estate.create("stack", "").await;
    estate.plumb("run plan stack", 0).await;

    estate.commit(&[("stack/more.tf", PLAIN)]);
    estate.expect("run promote RUN", 3, &["1 to add"]).await;
    assert_eq!(estate.newest().await["commit_sha"], planned);
    estate.expect("run artifacts RUN", 0, &["working_directory"]).await;
    estate.plumb("run download RUN working_directory", 1).await;

    estate.terminal.commit("module", &[("setup.sh", "echo not-reviewed")]);
    let root = &estate.repository.root;
    std::fs::rename(root, root.with_extension("gone")).expect("the Git server has nothing any more");
    let applied = estate.expect("approve RUN --yes", 0, &["was-reviewed", "Applied."]).await;
    assert!(!applied.contains("not-reviewed"), "{applied}");
    estate.expect("module usage --version master", 0, &["git::", "master", "stack ("]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn files_that_the_plan_wrote_are_applied_and_providers_follow_a_linked_lock_file() {
    let Some(mirror) = installed("PLUMBLINE_TEST_ARCHIVE_PROVIDER") else { return };
    let readable = open_directory();
    let copied =
        std::process::Command::new("cp").arg("-r").arg(mirror.join(".")).arg(readable.path()).status();
    assert!(copied.expect("cp runs").success());
    let files = [("app/main.tf", FUNCTION), ("app/src/index.py", "print('first')")];
    let estate =
        Estate::adjusted(&files, |options| options.provider_mirror = Some(readable.path().into())).await;
    estate.create("app", "").await;
    assert!(estate.apply("app").await.contains("code.zip: OK"));

    let lock =
        estate.terminal.ok(&format!("plumb run download {} lock_file", estate.newest().await["id"])).await;
    estate.commit(&[
        ("app/src/index.py", "print('second')"),
        ("app/build/code.zip", "an old build"),
        ("shared.lock.hcl", &lock.stdout),
        ("app/.terraform.lock.hcl", "->../shared.lock.hcl"),
    ]);
    assert!(estate.apply("app").await.contains("code.zip: OK"));

    let shared = open_directory();
    let outside = shared.path().join("function.zip");
    let in_tmp = FUNCTION.replace("${path.module}/build/code.zip", &outside.display().to_string());
    estate.commit(&[("app/main.tf", &in_tmp), ("app/src/index.py", "print('third')")]);
    estate.plumb("run apply app", 3).await;
    assert!(!outside.exists(), "as on another executor");
    estate.expect("approve RUN --yes", 0, &["function.zip: OK"]).await;
    estate.expect("run plan app", 0, &["No changes"]).await;

    let (head, tail) = lock.stdout.split_once("h1:").expect("a checksum");
    let other = &Sha256Digest::of(b"another platform").to_string()[..42];
    estate.commit(&[("shared.lock.hcl", &format!("{head}h1:{other}A{}", &tail[43..]))]);
    estate.expect("run plan app", 1, &["terraform providers lock -platform=linux_"]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn absolute_paths_are_stable_and_git_works_in_a_run() {
    let estate = Estate::with(&[("app/main.tf", STAMP)]).await;
    let commit = estate.commit(&[("app/hello.txt", "hello-from-the-file\n")]);
    estate.create("app", "").await;

    let applied = estate.apply("app").await;

    assert!(
        applied.contains("hello-from-the-file") && applied.contains(&format!("): {commit}")),
        "{applied}"
    );
    estate.expect("run plan app", 0, &["No changes"]).await;
    estate.expect("run drift app", 0, &["No drift."]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_destroy_uses_the_last_applied_commit_unless_it_names_another() {
    let estate = Estate::with(&[("README", "")]).await;
    let applied = estate.commit(&[("app/main.tf", PLAIN)]);
    estate.create("app", "").await;
    estate.apply("app").await;
    std::fs::remove_dir_all(estate.work_tree().join("app")).expect("removed");
    estate.commit(&[]);

    let missing = ["does not exist in the repository at commit", "uses the last applied commit unless"];
    estate.expect("run destroy app --branch master", 1, &missing).await;
    estate.expect(&format!("run destroy app --branch {applied}"), 3, &["1 to destroy"]).await;
    estate.plumb("reject RUN", 0).await;
    estate.expect("run destroy app", 3, &["1 to destroy"]).await;
    estate.expect("approve RUN --yes", 0, &["Applied."]).await;
    assert_eq!(estate.newest().await["commit_sha"], applied);
    estate.stop().await;
}
