//! The programs, credentials and paths that a repository's commands find.

use plumbline_core::delivery::runs::pipeline::names;
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished};
use serde_json::{Value, json};

const STACK: &str = "resource \"terraform_data\" \"one\" { input = basename(abspath(path.root)) }\n";

async fn run_with(world: &ExecutorFixture, settings: Value) -> Finished {
    let fake = FakeCallback::start(world.bundle.clone()).await;
    fake.told().settings = Some(settings);
    world.start_against(fake).finish().await
}

#[tokio::test]
async fn a_hook_gets_the_runs_terraform_in_a_checkout_with_the_repositorys_name() {
    let hooks = "hooks: { pre_plan: ['test -L $(command -v terraform)', 'terraform version'] }";
    let world = ExecutorFixture::with(&[("main.tf", STACK), ("plumbline.yaml", hooks)]);

    let planned = run_with(&world, json!({ "checkout_name": "infrastructure" })).await;

    let logs = planned.fake.all_logs();
    assert!(planned.fake.log_of(names::BEFORE_PLAN).contains("Terraform v"), "{logs}");
    assert!(logs.contains("= \"infrastructure\""), "{logs}");
    let applied = world.apply(&planned).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
}

#[tokio::test]
async fn the_build_command_gets_credentials_only_if_the_workspace_allows_it() {
    let mut world = ExecutorFixture::with(&[("main.tf", STACK)]);
    world.bundle.environment.insert("AWS_SECRET_ACCESS_KEY".into(), "planted-planted".into());
    for is_allowed in [false, true] {
        let settings =
            json!({ "build_command": "test -n \"$AWS_SECRET_ACCESS_KEY\"", "build_credentials": is_allowed });
        let planned = run_with(&world, settings).await;
        assert_eq!(planned.fake.told().plan_done.is_some(), is_allowed, "{}", planned.fake.all_logs());
    }
}

#[tokio::test]
async fn a_missing_program_is_named() {
    let world = ExecutorFixture::with(&[
        ("main.tf", STACK),
        ("plumbline.yaml", "hooks: { pre_plan: [PATH=/usr/bin absent-linter] }"),
    ]);
    let planned = world.run().await;
    let notices = format!("{:?}", planned.fake.told().notices);
    assert!(
        notices.contains("does not have the program absent-linter"),
        "{notices}\n{}",
        planned.fake.all_logs()
    );
}
