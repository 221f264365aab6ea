//! The plan without a refresh that precedes the full plan, with the real Terraform.

use plumbline_core::formats::plans::{PlanChange, REASON_REFRESH};
use plumbline_core::formats::runs::step_names as names;
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::providers::local_provider_mirror;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use serde_json::json;

async fn plan(world: &mut ExecutorFixture, applied: Option<&Finished>) -> FakeCallback {
    applied.inspect(|applied| world.on_state_of(applied));
    // The early plan gets a tenth of it, also on a busy machine.
    world.bundle.lease.wall_clock_seconds = 600;
    let fake = FakeCallback::start(world.bundle.clone()).await;
    fake.told().states = applied.map(|applied| applied.fake.told().states.clone()).unwrap_or_default();
    fake.told().settings = Some(json!({ "early_diff": true }));
    let fake = world.start_against(fake).finish().await.fake;
    assert!(fake.told().plan_done.is_some(), "{}", fake.all_logs());
    fake
}

/// The addresses that the full plan attributes to the refresh.
fn marked(fake: &FakeCallback) -> Vec<String> {
    let views = fake.told().artifacts["plan_views"].clone();
    let changes = views.split(|byte| *byte == b'\n').filter_map(|line| serde_json::from_slice(line).ok());
    let is_marked = |change: &PlanChange| change.reason.as_deref() == Some(REASON_REFRESH);
    changes.filter(is_marked).map(|change| change.address).collect()
}

#[tokio::test]
async fn the_authors_change_comes_first_without_secrets_and_the_full_plan_marks_the_rest() {
    let (Some(mirror), outside) = (local_provider_mirror(), open_directory()) else { return };
    let (file, hooks) = (outside.path().join("file"), outside.path().join("hooks"));
    let code = format!("resource \"local_file\" \"a\" {{\n  filename = {file:?}\n  content = \"a\"\n}}\n");
    let mut world = ExecutorFixture::with(&[("main.tf", &code)]);
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror.path().display().to_string()));
    let applied = world.apply(&world.run().await).await;
    std::fs::remove_file(file).unwrap();

    let unchanged = plan(&mut world, Some(&applied)).await;
    assert_eq!(unchanged.told().early_diff, None);
    assert!(!unchanged.all_logs().contains("No changes"), "{}", unchanged.all_logs());
    assert_eq!(marked(&unchanged), ["local_file.a"]);

    world.secret("token", "hunter2-hunter2");
    let new = "variable \"token\" {}\nresource \"terraform_data\" \"new\" { input = [\"shown\", var.token, sensitive(upper(\"hidden\"))] }";
    let hook = format!("hooks: {{ pre_plan: ['echo ran >> {}'] }}", hooks.display());
    world.commit(&[("new.tf", new), ("plumbline.yaml", &hook)]);
    let changed = plan(&mut world, Some(&applied)).await;

    let early = changed.told().early_diff.clone().unwrap();
    assert_eq!(Vec::from_iter(early.changes.iter().map(|change| &change.address)), ["terraform_data.new"]);
    let text = json!(early).to_string();
    assert!(text.contains("shown") && !text.contains("hunter2") && !text.contains("HIDDEN"), "{text}");
    assert_eq!(marked(&changed), ["local_file.a"]);
    assert_eq!(std::fs::read_to_string(hooks).unwrap(), "ran\n");
}

#[tokio::test]
async fn a_failure_of_the_early_plan_leaves_no_trace_in_the_full_plan() {
    let (Some(mirror), outside) = (local_provider_mirror(), open_directory()) else { return };
    let file = outside.path().join("file");
    let code = format!("resource \"local_file\" \"a\" {{\n  filename = {file:?}\n  content = \"a\"\n}}\n");
    let mut world = ExecutorFixture::with(&[("main.tf", &code)]);
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror.path().display().to_string()));
    let applied = world.apply(&world.run().await).await;
    std::fs::remove_file(file).unwrap();
    // Only without a refresh does the file still exist, so that its new content would destroy it.
    world.commit(&[(
        "main.tf",
        &code.replace("\"a\"\n}", "\"b\"\n  lifecycle { prevent_destroy = true }\n}"),
    )]);

    let fake = plan(&mut world, Some(&applied)).await;

    assert!(fake.log_of(names::PLAN).contains("No early diff: terraform plan failed"), "{}", fake.all_logs());
    assert!(marked(&fake).is_empty());
    let told = fake.told();
    assert!(told.early_diff.is_none() && told.notices.notices.iter().all(|notice| !notice.is_error()));
}

#[tokio::test]
async fn the_full_plan_does_not_read_the_files_that_the_early_plan_wrote() {
    let Ok(mirror) = std::env::var("PLUMBLINE_TEST_ARCHIVE_PROVIDER") else {
        return eprintln!("SKIP: PLUMBLINE_TEST_ARCHIVE_PROVIDER is not set; `make test-e2e` sets it");
    };
    let code = r#"
        data "archive_file" "all" {
          type        = "zip"
          source_dir  = "src"
          output_path = "all.zip"
        }
        data "archive_file" "inner" {
          type        = "zip"
          source_file = "src/main.py"
          output_path = "src/inner.zip"
          depends_on  = [data.archive_file.all]
        }
        resource "terraform_data" "function" { input = data.archive_file.all.output_base64sha256 }"#;
    let mut world = ExecutorFixture::with(&[("main.tf", code), ("src/main.py", "pass")]);
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror));
    let applied = world.apply(&world.run().await).await;

    let log = plan(&mut world, Some(&applied)).await.log_of(names::PLAN);

    assert!(log.contains("Planning with a refresh") && log.contains("No changes."), "{log}");
}

#[tokio::test]
async fn a_module_whose_data_source_runs_a_program_is_planned_once() {
    let world = ExecutorFixture::with(&[
        ("main.tf", "module \"m\" { source = \"./m\" }\nresource \"terraform_data\" \"a\" {}"),
        ("m/main.tf", "data \"external\" \"a\" { provider = terraform }"),
    ]);
    let fake = FakeCallback::start(world.bundle.clone()).await;
    fake.told().settings = Some(json!({ "early_diff": true }));

    // The full plan fails, because this provider has no such data source.
    let log = world.start_against(fake).finish().await.fake.log_of(names::PLAN);

    assert!(log.starts_with("No early diff: the data source external runs a program\n"), "{log}");
}
