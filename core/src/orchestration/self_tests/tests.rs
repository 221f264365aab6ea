use super::rules::{CLAIM_WITHIN, Facts, TIME_LIMIT, evaluate};
use super::{CheckStatus, SelfTest};
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::self_tests::{Probe, SelfTestReport};

fn of(facts: &Facts) -> SelfTest {
    evaluate(WorkspaceId(uuid::Uuid::nil()), facts)
}

fn launched(launcher: &str) -> Facts {
    Facts { is_claimed: true, launcher: Some(launcher.into()), ..Facts::default() }
}

#[test]
fn without_a_report_the_executor_check_explains_why_and_nothing_else_is_checked() {
    let text = |text: &str| Some(text.to_owned());
    let no_capacity = Facts { stop_reason: text("no capacity for the executor: zone a"), ..launched("ecs") };
    let busy = Facts { age: CLAIM_WITHIN, executors_running: 20, ..Facts::default() };
    for waiting in [&Facts::default(), &launched("ecs"), &no_capacity, &busy] {
        assert!(!of(waiting).is_finished, "{waiting:?}");
    }
    for (facts, detail, remedy) in [
        (Facts { pause_reason: text("upgrade"), ..Facts::default() }, "paused: upgrade", "admin resume"),
        (Facts { age: CLAIM_WITHIN, ..Facts::default() }, "no worker claimed", "`worker` function"),
        (Facts { age: TIME_LIMIT, ..busy }, "executors running: 20", "admin status"),
        (Facts { age: TIME_LIMIT, ..no_capacity }, "10 minutes: no capacity", "ECS console"),
        (Facts { stop_reason: text("ErrImagePull"), ..launched("kubernetes") }, ": ErrImagePull", "kubectl"),
        (
            Facts { has_ended: true, task_error: text("too old"), ..launched("docker") },
            ": too old",
            "compose",
        ),
    ] {
        let test = of(&facts);
        let (executor, others) = test.checks.split_first().unwrap();
        assert!(test.is_finished && executor.status == CheckStatus::Failed, "{test:?}");
        assert!(
            executor.detail.contains(detail) && executor.remedy.unwrap().contains(remedy),
            "{executor:?}"
        );
        assert!(others.iter().all(|check| check.status == CheckStatus::NotChecked), "{test:?}");
    }
}

#[test]
fn only_a_passed_probe_is_ok_and_a_failed_one_has_the_remedy_of_its_deployment() {
    use CheckStatus::{Failed, NotChecked, Ok, Warning};
    let report = Some(SelfTestReport {
        tmp: Some(Probe::Failed("read-only".into())),
        isolation: Some(Probe::Failed("no capabilities".into())),
        downloads: Some(Probe::Off("turned off".into())),
        state_lock: Some(Probe::Passed("works".into())),
        object_store: None,
        gates: Some(Probe::Failed("checkov is not installed".into())),
    });
    for (launcher, remedy) in
        [("ecs", "make deploy"), ("docker", "`launcher` service"), ("kubernetes", "chart"), ("local", "1777")]
    {
        let test = of(&Facts { has_ended: true, report: report.clone(), ..launched(launcher) });
        let statuses: Vec<_> = test.checks.iter().map(|check| check.status).collect();
        assert_eq!(statuses, [Ok, Failed, Failed, Warning, Ok, NotChecked, Failed], "{launcher}");
        assert!(test.is_finished && test.checks[1].remedy.unwrap().contains(remedy), "{test:?}");
    }
}
