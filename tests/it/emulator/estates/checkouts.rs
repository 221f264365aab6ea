//! A checkout is complete, or the run names what is missing.

use plumbline_test_support::git::git;

use super::{Estate, PLAIN};

const STATE: &str = r#"{"version": 4, "serial": 3, "lineage": "old", "terraform_version": "1.5.7", "resources": [{
  "mode": "managed", "type": "terraform_data", "name": "it", "provider": "provider[\"terraform.io/builtin/terraform\"]",
  "instances": [{"schema_version": 0, "attributes": {"id": "1", "input": null, "output": null, "triggers_replace": null}}]
}]}"#;
const POINTER: &str = "version https://git-lfs.github.com/spec/v1\n\
    oid sha256:0000000000000000000000000000000000000000000000000000000000000001\nsize 2048\n";

#[tokio::test(flavor = "multi_thread")]
async fn submodules_are_checked_out_at_their_commit_or_the_run_names_them() {
    let estate = Estate::with(&[("app/main.tf", "module \"m\" { source = \"./vendor\" }\n")]).await;
    let pinned = estate.terminal.commit("module", &[("main.tf", PLAIN)]);
    estate.terminal.commit("module", &[("more.tf", "resource \"terraform_data\" \"later\" {}\n")]);
    std::fs::create_dir(estate.work_tree().join("app/vendor")).expect("created");
    git(
        &estate.work_tree(),
        &["update-index", "--add", "--cacheinfo", &format!("160000,{pinned},app/vendor")],
    );
    let declare = |settings: &str| {
        estate.commit(&[(".gitmodules", &format!("[submodule \"v.1\"]\npath = app/vendor\n{settings}\n"))]);
    };
    declare("url = ../module.git");
    estate.create("app", "").await;
    assert!(estate.apply("app").await.contains("Plan: 1 to add"));

    declare("url = ../module.git\nupdate = none");
    estate.expect("run plan app", 1, &["the module m is the empty directory app/vendor"]).await;
    declare("url = ../missing.git");
    estate
        .expect("run plan app", 1, &["the submodule app/vendor cannot be checked out", ".gitmodules"])
        .await;
    declare(&format!("url = {}", estate.repository.root.join("module.git").display()));
    estate.expect("run plan app", 1, &["the submodule app/vendor", "local repositories are disabled"]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_file_that_cannot_be_fetched_and_a_link_out_of_the_repository_are_named() {
    let attributes = (".gitattributes", "*.zip filter=lfs diff=lfs merge=lfs -text\n");
    let estate = Estate::with(&[("app/main.tf", PLAIN), ("app/outside.txt", "->../../outside")]).await;
    estate.create("app", "").await;
    estate.expect("run apply app", 1, &["app/outside.txt links to a path outside the repository"]).await;

    estate.commit(&[attributes, ("app/site.zip", POINTER)]);
    estate.expect("run plan app", 1, &["app/site.zip cannot be fetched from Git LFS"]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stack_whose_state_is_elsewhere_does_not_reach_approval() {
    let backend = |block: &str| format!("terraform {{\n  {block}\n}}\n{PLAIN}");
    let reader = "data \"terraform_remote_state\" \"a\" {\n  backend = \"local\"\n  \
                  config = { path = \"../in-git/terraform.tfstate\" }\n}\n";
    let estate = Estate::with(&[
        ("s3/main.tf", &backend("backend \"s3\" { bucket = \"states\" }")),
        ("cloud/main.tf", &backend("cloud { organization = \"acme\" }")),
        ("in-git/main.tf", PLAIN),
        ("in-git/terraform.tfstate", STATE),
        ("reader/main.tf", reader),
    ])
    .await;
    for (name, found) in [
        ("s3", "the backend s3 (bucket=states)"),
        ("cloud", "the backend cloud (organization=acme)"),
        ("in-git", "contains terraform.tfstate"),
    ] {
        estate.create(name, "").await;
        estate
            .expect(&format!("run apply {name}"), 1, &[found, "plumb workspace adopt", "--start-empty"])
            .await;
    }
    estate.expect("run drift s3", 1, &["plumb workspace adopt"]).await;
    estate
        .expect("run plan in-git", 0, &["Warning: the repository contains terraform.tfstate", "adopt in-git"])
        .await;

    estate.plumb("workspace adopt --start-empty cloud", 0).await;
    assert!(estate.apply("cloud").await.contains("1 to add"));
    estate.plumb("workspace adopt in-git", 0).await;
    estate.expect("run plan in-git", 0, &["No changes"]).await;
    estate.create("reader", "").await;
    estate.expect("run plan reader", 0, &["Warning: data.terraform_remote_state.a reads local"]).await;
    estate.stop().await;
}
