//! Cost estimates of real runs: Terraform and the AWS provider plan offline, and a fake Infracost prices what it receives.

use std::os::unix::fs::PermissionsExt as _;

use plumbline_core::delivery::gates::{GateKind, GateMode, Verdict};
use plumbline_core::formats::costs::CostReport;
use plumbline_core::formats::protocol::Variable;
use plumbline_test_support::executor::world::{ExecutorFixture, open_directory};

use super::gates::{own, told};

const INFRACOST: &str = include_str!("../../fixtures/costs/infracost.sh");
const MAIN: &str = include_str!("../../fixtures/costs/main.tf");

/// Enforces a budget, with a fake Infracost of this version.
fn with_infracost(world: &mut ExecutorFixture, version: &str) -> tempfile::TempDir {
    let tools = open_directory();
    let path = tools.path().join("infracost");
    std::fs::write(&path, INFRACOST.replace("v0.10.45", version)).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.path().display().to_string()));
    let gates = &mut world.bundle.gates;
    gates.modes.budget = GateMode::Enforce;
    gates.costs.infracost_key = Some("ico-0123456789".into());
    gates.costs.currency = "USD".into();
    gates.costs.monthly_increase_max = Some(100);
    tools
}

#[tokio::test]
async fn infracost_receives_the_region_of_each_provider_and_no_secret() {
    let Ok(mirror) = std::env::var("PLUMBLINE_TEST_AWS_PROVIDER") else {
        eprintln!("SKIP: PLUMBLINE_TEST_AWS_PROVIDER is not set; `make test-all` sets it");
        return;
    };
    let mut world = ExecutorFixture::with(&[("main.tf", MAIN)]);
    let _tools = with_infracost(&mut world, "v0.10.45");
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror));
    world.secret("owner", "hunter2-owner");
    world.bundle.environment_variables.push(Variable {
        key: "AWS_REGION".into(),
        value: "eu-central-1".into(),
        is_secret: false,
        is_hcl: false,
        warn_if_unused: false,
    });

    let finished = world.run().await;

    let logs = finished.fake.all_logs();
    let result = told(&finished, GateKind::Budget).expect(&logs).result;
    assert_eq!(result.verdict, Verdict::Passed, "{result:?} {logs}");
    let told = finished.fake.told();
    let report: CostReport = serde_json::from_slice(&told.artifacts["costs"]).unwrap();
    let costs = report.resources.iter();
    let costs: Vec<_> =
        costs.map(|one| (&*one.address, one.after.unwrap().to_string(), one.remarks.len())).collect();
    let expected = [
        ("aws_ebs_volume.computed", "30.00".to_owned(), 1),
        ("aws_ebs_volume.injected", "30.00".to_owned(), 0),
        ("aws_ebs_volume.literal", "20.00".to_owned(), 0),
    ];
    assert_eq!(costs, expected);
    let notice = told.notices.notices.iter().find(|notice| notice.code == "assumed_region");
    assert!(notice.expect(&logs).summary.contains("eu-central-1"));
    assert!(!String::from_utf8_lossy(&told.artifacts["plan_json_redacted"]).contains("hunter2"));
}

#[tokio::test]
async fn another_major_version_of_infracost_is_rejected_by_name() {
    let mut world = ExecutorFixture::with(&[("main.tf", "resource \"terraform_data\" \"one\" {}\n")]);
    let _tools = with_infracost(&mut world, "v2.1.0");

    let result = told(&world.run().await, GateKind::Budget).unwrap().result;

    assert_eq!(result.verdict, Verdict::Broken);
    let reason = result.reason.unwrap();
    assert!(reason.contains("requires Infracost 0.10") && reason.contains("v2.1.0"), "{reason}");
}

#[tokio::test]
async fn policies_and_the_budget_share_one_estimate() {
    let mut world = ExecutorFixture::with(&[("main.tf", "resource \"terraform_data\" \"one\" {}\n")]);
    let _tools = with_infracost(&mut world, "v0.10.45");
    let gates = &mut world.bundle.gates;
    gates.modes.policy = GateMode::Enforce;
    gates.policies.facts = serde_json::json!({ "context": {} });
    gates.policies.own =
        vec![own("package main\ndeny contains \"dear\" if input.plumbline.context.cost.delta > 5")];

    let finished = world.run().await;

    let logs = finished.fake.all_logs();
    for gate in [GateKind::Policy, GateKind::Budget] {
        assert_eq!(told(&finished, gate).expect(&logs).result.verdict, Verdict::Passed, "{logs}");
    }
    assert_eq!(logs.matches("Estimating costs with Infracost").count(), 1, "{logs}");
}
