//! The executor's own notices.

use plumbline_core::formats::notices::NoticeSeverity;
use plumbline_core::formats::protocol::RunCommand;
use plumbline_test_support::executor::world::ExecutorFixture;

fn unadopted() -> ExecutorFixture {
    let stack = "terraform {\n  backend \"s3\" { bucket = \"hunter2-hunter2\" }\n}\n";
    let mut world = ExecutorFixture::with(&[("main.tf", stack)]);
    world.bundle.terraform.may_have_state_elsewhere = true;
    world.secret("typo", "hunter2-hunter2");
    world.bundle.variables[0].warn_if_unused = true;
    world
}

#[tokio::test]
async fn unadopted_state_fails_an_apply_and_warns_in_a_plan_and_notices_are_redacted() {
    let mut world = unadopted();
    let failed = world.run().await.fake.told().notices.notices.remove(0);
    assert_eq!((failed.code.as_str(), failed.severity), ("unadopted_state", NoticeSeverity::Error));

    world.bundle.command = RunCommand::Plan;
    let planned = world.run().await;
    let told = planned.fake.told();
    assert!(told.plan_done.is_some(), "{:?}", told.failed);
    let codes = Vec::from_iter(told.notices.notices.iter().map(|notice| notice.code.as_str()));
    assert_eq!(codes, ["unadopted_state", "unused_variable"]);
    let text = format!("{:?}", told.notices);
    assert!(text.contains("backend s3 (bucket=") && !text.contains("hunter2"), "{text}");
}

#[tokio::test]
async fn a_generated_backend_fails_the_first_apply_and_a_plain_stack_starts() {
    // No search of the text finds this backend.
    let hook =
        "hooks:\n  pre_plan:\n    - printf 'terraform {\\n backend \\042s3\\042 {}\\n}\\n' > made.tf\n";
    for (file, text, evidence) in [
        ("terragrunt.hcl", "remote_state {}\n", Some("Terragrunt")),
        ("plumbline.yaml", hook, Some("uses the backend s3")),
        (".gitignore", "*.tfstate\n*_override.tf\n", None),
    ] {
        let mut world =
            ExecutorFixture::with(&[("main.tf", "resource \"terraform_data\" \"it\" {}\n"), (file, text)]);
        world.bundle.terraform.may_have_state_elsewhere = true;
        let ran = world.run().await;
        let told = ran.fake.told();
        assert_eq!(told.plan_done.is_some(), evidence.is_none(), "{file}: {:?}", told.failed);
        let failure = format!("{:?}", told.failed);
        assert!(
            evidence.is_none_or(|it| failure.contains(it) && failure.contains("--start-empty")),
            "{failure}"
        );
    }
}
