//! The repository's own commands around plan and apply.

use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::protocol::{FailureKind, StepStatus};
use plumbline_test_support::executor::world::{ExecutorFixture, Finished};

const STACK: &str = "variable \"made\" {}\nresource \"terraform_data\" \"one\" { input = var.made }\n";

fn status_of(finished: &Finished, name: &str) -> StepStatus {
    let position =
        finished.fake.bundle.lock().unwrap().steps.iter().find(|step| step.name == name).unwrap().position;
    let told = finished.fake.told();
    told.steps.iter().rfind(|(at, _)| *at == position).expect("the step was reported").1.status
}

#[tokio::test]
async fn commands_run_at_their_points_in_the_working_directory_without_credentials() {
    let hooks = "hooks:
  pre_plan:
    - printf 'made = \"by a hook\"\\n' > made.auto.tfvars
    - echo before; env
  post_plan: ['grep -o \"by a hook\" \"$PLUMBLINE_PLAN_JSON\" | head -n 1']
  pre_apply: ['printf \"made = \\\"by a hook\\\"\\n\" > made.auto.tfvars; echo ready']
  post_apply: [echo smoke test]
";
    let mut world = ExecutorFixture::with(&[("main.tf", STACK), ("plumbline.yaml", hooks)]);
    world.bundle.environment.insert("AWS_SECRET_ACCESS_KEY".into(), "planted-planted".into());
    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    let commands =
        planned.fake.told().plan_done.clone().and_then(|done| done.effects).expect("effects").commands;
    let sources = Vec::from_iter(commands.iter().map(|command| command.source.as_str()));
    assert_eq!(sources, ["pre_apply in plumbline.yaml", "post_apply in plumbline.yaml"]);
    assert_eq!(commands[1].text.as_deref(), Some("echo smoke test"));
    let before = planned.fake.log_of(names::BEFORE_PLAN);
    assert!(before.contains("\nbefore\n") && before.contains("TF_IN_AUTOMATION=1"), "{before}");
    assert!(!before.contains("AWS_") && !before.contains("PLUMBLINE_TICKET"), "{before}");
    assert!(planned.fake.log_of(names::AFTER_PLAN).contains("\nby a hook\n"));
    let applied = world.apply(&planned).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
    assert!(applied.fake.log_of(names::BEFORE_APPLY).contains("\nready\n"));
    assert!(applied.fake.log_of(names::AFTER_APPLY).contains("\nsmoke test\n"));
}

#[tokio::test]
async fn a_command_that_fails_or_takes_too_long_ends_the_run_before_anything_else() {
    for (hook, told) in [
        ("'echo no; exit 3'", "exit code 3"),
        ("{ run: 'sleep 600', timeout_seconds: 1 }", "timed out after 1 s"),
    ] {
        let hooks = format!("hooks:\n  pre_plan: [{hook}]\n");
        let world = ExecutorFixture::with(&[
            ("main.tf", "resource \"terraform_data\" \"one\" {}\n"),
            ("plumbline.yaml", &hooks),
        ]);
        let planned = world.run().await;
        let failed = planned.fake.told().failed.clone().expect("a report");
        assert_eq!(failed.kind, FailureKind::Permanent);
        assert!(failed.error.contains(told), "{}", failed.error);
        assert_eq!(planned.fake.log_of(names::INIT), "");
    }
}

#[tokio::test]
async fn what_fails_after_the_apply_is_seen_and_undoes_nothing() {
    let hooks = "hooks: { post_apply: ['exit 1'] }\n";
    let world = ExecutorFixture::with(&[
        ("main.tf", "resource \"terraform_data\" \"one\" {}\n"),
        ("plumbline.yaml", hooks),
    ]);
    let applied = world.apply(&world.run().await).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
    assert_eq!(status_of(&applied, names::AFTER_APPLY), StepStatus::Failed);
    assert_eq!(status_of(&applied, names::OUTPUT), StepStatus::Succeeded);
    let notice = applied.fake.told().notices.notices[0].clone();
    assert!(notice.code == "post_apply_failed" && notice.summary.contains("\"exit 1\""), "{notice:?}");
}
