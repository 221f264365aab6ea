//! What a run asks terraform for beside its command, with the real one.

use plumbline_test_support::executor::world::ExecutorFixture;

const STACK: &str = "
resource \"terraform_data\" \"one\" { input = \"a\" }
resource \"terraform_data\" \"two\" { input = terraform_data.one.output }
resource \"terraform_data\" \"three\" {}
";

#[tokio::test]
async fn targets_and_replacements_are_those_that_were_asked_for() {
    let mut world = ExecutorFixture::with(&[("main.tf", STACK)]);
    world.bundle.options.targets = vec!["terraform_data.two".into()];
    world.bundle.options.parallelism = Some(1);
    world.bundle.options.lock_timeout_seconds = Some(5);
    let planned = world.run().await;
    let done = planned.fake.told().plan_done.clone().expect("a plan");
    assert_eq!(done.summary.map(|summary| summary.add), Some(2), "what it needs comes along");
    let applied = world.apply(&planned).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());

    world.bundle.options = Default::default();
    world.bundle.options.replace = vec!["terraform_data.one".into()];
    let replaced = world.run_on_state_of(&applied).await;
    let summary = replaced.fake.told().plan_done.clone().and_then(|done| done.summary).expect("a plan");
    assert_eq!((summary.add, summary.replace), (2, 1), "{summary:?}");
}

#[tokio::test]
async fn an_unmatched_replacement_fails_the_run_and_an_unmatched_target_doubts_the_plan() {
    let mut world = ExecutorFixture::with(&[("main.tf", STACK)]);
    world.bundle.options.targets = vec!["terraform_data.one".into(), "terraform_data.four".into()];
    world.bundle.options.replace = vec!["terraform_data . one".into(), "terraform_data.five".into()];
    let planned = world.run().await;
    let told = planned.fake.told();
    let error = &told.failed.as_ref().expect("a report").error;
    assert!(error.contains("cannot replace terraform_data.five:") && told.plan_done.is_none(), "{error}");
    let doubts = told.notices.notices.iter().filter(|notice| notice.doubts_plan());
    let doubts: Vec<&str> = doubts.map(|notice| notice.summary.as_str()).collect();
    assert_eq!(doubts, ["The target terraform_data.four matches no resource"]);
}

#[tokio::test]
async fn a_refresh_changes_the_state_alone() {
    let mut world = ExecutorFixture::with(&[("main.tf", "resource \"terraform_data\" \"one\" {}\n")]);
    let applied = world.apply(&world.run().await).await;
    world.commit(&[("main.tf", STACK)]);
    world.bundle.options.refresh_only = true;
    let refreshed = world.run_on_state_of(&applied).await;
    let summary = refreshed.fake.told().plan_done.clone().and_then(|done| done.summary).expect("a plan");
    assert_eq!((summary.add, summary.change, summary.destroy), (0, 0, 0), "{summary:?}");
}

#[tokio::test]
async fn an_address_is_an_address_and_never_another_option() {
    let mut world = ExecutorFixture::with(&[("main.tf", STACK)]);
    world.bundle.options.targets = vec!["terraform_data.one -destroy".into()];
    let planned = world.run().await;
    let failed = planned.fake.told().failed.clone().expect("a report");
    assert!(failed.error.contains("terraform plan"), "{}", failed.error);
}
