//! The provider cache, with real Terraform and OpenTofu and a signed registry.

use std::path::{Path, PathBuf};

use nix::sys::signal::Signal;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::executor::providers::{
    Published, STACK, assert_used_newer_terraform, newer_terraform_directory,
};
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::polling::eventually;
use plumbline_tests::registry::digest;
use serde_json::json;

use crate::clients::program;

/// Waits for the upload, which can end after the run, and returns the object's file.
async fn cached(home: &Path, sha256: Sha256Digest) -> PathBuf {
    let find = || {
        let unit = std::fs::read_dir(home.join("objects/plumbline/downloads")).ok()?.next()?.ok()?;
        Some(unit.path().join(sha256.to_string()))
            .filter(|file| digest(file).is_ok_and(|found| found == sha256))
    };
    eventually("the provider is cached", || find().is_some()).await;
    find().expect("the object stays")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_provider_is_downloaded_once_and_again_only_if_its_cached_copy_is_corrupt() {
    let Some(tofu) = program("tofu").await else { return };
    let Some(published) = Published::start().await else { return };
    let Published { registry, sha256, size_bytes, .. } = &published;
    let scratch = scratch();
    let (home, root) = (scratch.path().join("home"), scratch.path().join("git"));
    let mut up =
        command(&Vec::from_iter("up --fsync off --port 0 --store-port 0 --pg-port 0 --scan off".split(' ')));
    up.arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
    let tools = [newer_terraform_directory(), tofu.path.with_file_name("")];
    up.env("PLUMBLINE_TOOL_DIRS", std::env::join_paths(tools).unwrap());
    up.env("PLUMBLINE_TERRAFORM_REGISTRY", &registry.url).env("PLUMBLINE_TOFU_REGISTRY", &registry.url);
    let mut up = Up::spawn(up, &home).await;
    std::fs::create_dir(&root).unwrap();
    let (repository, work) = (serve(&root, None).await, root.join("work"));
    init_with_work_tree(&root, &repository.url);
    std::fs::write(work.join("main.tf"), STACK).unwrap();
    commit_and_push(&work).await;
    let session = Session::sign_in(&up.facts()).await;
    let workspace = json!({ "name": "net", "environment": "dev", "repo_url": repository.url });
    let workspace = session.post("workspaces", workspace).await["id"].take();
    let plan = async |status: &str| {
        let run = session.post("runs", json!({ "workspace_id": workspace, "command": "plan" })).await;
        session.run(run["id"].as_str().unwrap(), status).await
    };

    assert_used_newer_terraform(&plan("planned").await);
    let object = cached(&home, *sha256).await;
    session.apply(workspace.as_str().unwrap()).await;
    assert_eq!(registry.provider_bytes(), *size_bytes, "the second plan and its apply use the cache");

    let mut bytes = std::fs::read(&object).unwrap();
    bytes[1000] ^= 1;
    std::fs::write(&object, bytes).unwrap();
    plan("planned").await;
    cached(&home, *sha256).await;
    assert_eq!(registry.provider_bytes(), 2 * size_bytes);

    std::fs::write(work.join("plumbline.yaml"), "tool: tofu\n").unwrap();
    commit_and_push(&work).await;
    assert_eq!(plan("planned").await["tool"], "tofu");
    published.break_signature();
    plan("failed").await;
    assert_eq!(registry.provider_bytes(), 2 * size_bytes, "OpenTofu uses the repaired object");
    up.signal(Signal::SIGTERM);
    assert_eq!(up.ended().await, Some(0));
}
