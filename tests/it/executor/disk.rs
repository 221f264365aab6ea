//! An executor whose disk fills up.

use std::process::Command;

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::world::{ExecutorFixture, open_directory};

fn planning(script: &str) -> ExecutorFixture {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let tools = world.scratch("tools");
    fake_tool::write(&tools, "1.99.0", script);
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.display().to_string()));
    world.bundle.tool.version = Some("1.99.0".into());
    world
}

async fn failure(world: &ExecutorFixture) -> String {
    let finished = world.run().await;
    let failed = finished.fake.told().failed.clone();
    failed.unwrap_or_else(|| panic!("no failure was reported: {}", world.executor_log())).error
}

/// Runs with `TMPDIR` on a tmpfs that only the executor sees. `None` if no user namespace can mount one.
fn use_tmpfs(world: &mut ExecutorFixture, options: &str) -> Option<tempfile::TempDir> {
    let directory = open_directory();
    let path = directory.path().display().to_string();
    let script = format!("mount -t tmpfs -o {options} tmpfs '{path}' && exec \"$0\"");
    let wrapper = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c", script.as_str()];
    let probe = Command::new(wrapper[0]).args(&wrapper[1..]).arg("true").output();
    if !probe.is_ok_and(|probe| probe.status.success()) {
        eprintln!("SKIP: a tmpfs cannot be mounted in a user namespace here");
        return None;
    }
    world.wrapper = wrapper.map(str::to_owned).into();
    world.environment.push(("TMPDIR".into(), path));
    // The namespace has only one user.
    world.environment.push(("PLUMBLINE_ISOLATION".into(), "off".into()));
    Some(directory)
}

async fn failure_on_tmpfs(mut world: ExecutorFixture, options: &str) -> Option<String> {
    let _directory = use_tmpfs(&mut world, options)?;
    Some(failure(&world).await)
}

fn assert_names(error: &str, cause: &str, original: &str) {
    assert!(error.starts_with("The executor's disk") && error.contains(cause), "{error}");
    assert!(error.matches("more storage").count() == 1 && error.contains(original), "{error}");
}

#[tokio::test]
async fn a_repository_that_does_not_fit_names_the_disk() {
    let noise = Vec::from_iter((0..90_000_u32).map(|n| Sha256Digest::of(&n.to_be_bytes()).to_string()));
    let world = planning("exit 1");
    world.commit(&[("large.txt", noise.concat().as_str())]);
    let Some(error) = failure_on_tmpfs(world, "size=2m").await else { return };
    assert_names(&error, "disk", "git fetch");
}

#[tokio::test]
async fn a_tool_that_fails_silently_without_space_or_inodes_names_the_disk() {
    for (fill, cause) in [
        ("head -c 9000000 /dev/zero > \"$TMPDIR/large\"", "is full"),
        ("touch \"$TMPDIR\"/{1..600}", "no free inodes"),
    ] {
        let world = planning(&format!("{fill} 2> /dev/null; exit 1"));
        let Some(error) = failure_on_tmpfs(world, "size=8m,nr_inodes=500").await else { return };
        assert_names(&error, cause, "terraform plan");
    }
}

#[tokio::test]
async fn a_failed_write_before_the_first_step_names_the_disk() {
    let Some(error) = failure_on_tmpfs(planning("exit 1"), "nr_inodes=3").await else { return };
    assert_names(&error, "inodes", "failed to create the working directory");
}

#[tokio::test]
async fn a_refused_write_names_the_disk_although_space_is_free_and_another_failure_does_not() {
    let error = failure(&planning("LC_ALL=C head -c 1 /dev/zero > /dev/full; exit 1")).await;
    assert_names(&error, "most likely", "terraform plan");
    let other = failure(&planning("exit 1")).await;
    assert!(!other.contains("disk"), "{other}");
}

fn provisioning(command: &str, input_bytes: usize) -> ExecutorFixture {
    let stack = format!(
        r#"resource "terraform_data" "survivor" {{
  input = "{}"
  provisioner "local-exec" {{ command = "{command}" }}
}}"#,
        "x".repeat(input_bytes)
    );
    ExecutorFixture::with(&[("main.tf", stack.as_str())])
}

#[tokio::test]
async fn an_apply_that_fills_the_disk_stores_its_state() {
    for (fill, input_bytes) in [
        ("head -c 40000000 /dev/zero > $TMPDIR/large; true", 4_000),
        ("cd $TMPDIR && head -c 40000000 /dev/zero > large; truncate -s -600K large", 600_000),
        ("cd $TMPDIR && touch $(seq 600) 2> /dev/null; true", 4_000),
    ] {
        let mut world = provisioning(fill, input_bytes);
        let Some(_directory) = use_tmpfs(&mut world, "size=32m,nr_inodes=500") else { return };
        let planned = world.run().await;
        let applied = world.apply(&planned).await;
        let log = world.executor_log();
        assert!(log.contains("holding it in memory"), "{fill}: {log}");
        let told = applied.fake.told();
        let state: serde_json::Value = serde_json::from_slice(told.states.last().expect("a state")).unwrap();
        assert_eq!(state["resources"][0]["name"], "survivor", "{fill}");
        assert!(told.lock.is_none() && !told.artifacts.contains_key("errored_state"), "{fill}");
    }
}

#[tokio::test]
async fn an_incomplete_errored_state_is_not_reported_as_saved() {
    for content in ["", "{"] {
        let world = provisioning(&format!("printf '{content}' > errored.tfstate; exit 1"), 1);
        let planned = world.run().await;
        let applied = world.apply(&planned).await;
        let log = applied.fake.log_of("Terraform Apply");
        assert!(log.contains("it is incomplete") && !log.contains("is saved with the run"), "{log}");
        assert_eq!(applied.fake.told().artifacts.contains_key("errored_state"), !content.is_empty());
    }
}
