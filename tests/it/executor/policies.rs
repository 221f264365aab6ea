//! The policy gate in real runs: unredacted input, scrubbed output, policy repositories and partial failures.

use plumbline_core::delivery::gates::{GateKind, GateMode, GateReport, Severity, Verdict};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::protocol::{PolicyRepository, PolicyText, Waiver};
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use plumbline_test_support::git::git;
use serde_json::{Value, json};

use super::gates::{own, told};

macro_rules! case {
    ($name:literal) => {
        include_str!(concat!("../../fixtures/cases/files/policies/", $name))
    };
}

/// Commits the files to a new repository and makes it the policy repository.
pub(super) fn use_repository(world: &mut ExecutorFixture, files: &[(&str, &str)]) {
    let repository = world.repo().with_file_name("policies");
    for (name, text) in files {
        let path = repository.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    git(&repository, &["init", "--quiet"]);
    git(&repository, &["add", "-A"]);
    git(&repository, &["commit", "--quiet", "-m", "policies"]);
    let mut source = world.bundle.source.clone();
    source.repo_url = repository.display().to_string();
    world.bundle.gates.policies.repository = Some(PolicyRepository { source, severity: Severity::Block });
}

/// Runs with the policy gate enforced.
pub(super) async fn enforce(world: &mut ExecutorFixture) -> (GateReport, Finished) {
    world.bundle.gates.modes.policy = GateMode::Enforce;
    let finished = world.run().await;
    let report = told(&finished, GateKind::Policy).unwrap_or_else(|| panic!("{}", finished.fake.all_logs()));
    (report, finished)
}

/// A Terraform that returns this plan, for resource types whose provider is not installed.
fn planning(plan: &str) -> (ExecutorFixture, tempfile::TempDir) {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let tools = open_directory();
    let script = fake_tool::script("1.99.0", "echo plan > \"$out\"").replace(fake_tool::PLAN_JSON, plan);
    fake_tool::install(tools.path(), "1.99.0", "terraform", &script);
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.path().display().to_string()));
    world.bundle.tool.version = Some("1.99.0".into());
    (world, tools)
}

#[tokio::test]
async fn policies_see_sensitive_attributes_provider_settings_and_the_data_of_their_repository() {
    let mut plan: Value = serde_json::from_str(case!("plan-sensitive-acl.json")).unwrap();
    let aws = json!({ "name": "aws", "expressions": { "region": { "constant_value": "us-west-1" } } });
    plan["configuration"] = json!({ "provider_config": { "aws": aws }, "root_module": {} });
    plan["resource_changes"].as_array_mut().unwrap().push(json!({
        "address": "aws_sqs_queue.jobs", "mode": "managed", "type": "aws_sqs_queue", "name": "jobs",
        "change": { "actions": ["create"], "before": null, "after": {}, "after_sensitive": {} },
    }));
    let (mut world, _tools) = planning(&plan.to_string());
    world.bundle.gates.policies.bundled = Some(Severity::Block);
    world.bundle.gates.policies.facts = json!({ "command": "apply", "required_tags": [] });
    world.bundle.gates.policies.own = vec![own(case!("region.rego"))];
    let files = [
        ("types.rego", case!("with-data/types.rego")),
        ("data.json", case!("with-data/data.json")),
        ("examples/invalid.yaml", "{{ not YAML"),
        (".github/workflows/ci.yml", "on: push"),
        ("conftest.toml", "namespace = \"other\""),
    ];
    use_repository(&mut world, &files);

    let (report, finished) = enforce(&mut world).await;
    assert_eq!(report.result.verdict, Verdict::Violated, "{report:?}");
    for (rule, message) in [
        ("bundled/buckets/plumbline.buckets.deny", "aws_s3_bucket_acl.one has a public ACL"),
        ("own/main.deny", "not in this region"),
        ("repository/main.deny", "this type is banned"),
    ] {
        assert!(report.findings.iter().any(|one| one.rule == rule && one.message == message), "{report:?}");
    }
    assert!(!format!("{report:?}{}", finished.fake.all_logs()).contains("public-read"));
}

/// `password` is so long that a finding is cut inside it. `name` equals the resource's name and the policy's name.
const SENSITIVE: &str = r#"
resource "terraform_data" "database" {
  input = { password = sensitive(join("-", [for n in range(600) : "hunter${n}"])), name = sensitive("database") }
}
"#;
const PRINTS: &str = r#"package main
import rego.v1
change := input.resource_changes[0]
password := change.change.after.input.password
deny contains {"msg": sprintf("weak: %s", [password]), "resource": change.address} if startswith(password, "hunter0-")
warn contains {"msg": base64.encode(password), "resource": password, "guideline": password} if true
"#;

#[tokio::test]
async fn findings_are_scrubbed_match_waivers_and_are_listed_beside_broken_policies() {
    let hook = "hooks:\n  post_plan:\n    - cat \"$PLUMBLINE_PLAN_JSON\"\n";
    let mut world = ExecutorFixture::with(&[("main.tf", SENSITIVE), ("plumbline.yaml", hook)]);
    world.bundle.gates.policies.own =
        vec![own("package main\ndeny[msg] {"), PolicyText { name: "database".into(), ..own(PRINTS) }];
    use_repository(&mut world, &[("README.md", "No policies yet.")]);
    world.bundle.gates.waivers = vec![Waiver {
        id: uuid::Uuid::now_v7().into(),
        gate: GateKind::Policy,
        rule: "database/main.deny".into(),
        resource: Some("terraform_data.database".into()),
        reason: "rotated next week".into(),
    }];

    let (report, finished) = enforce(&mut world).await;
    let result = &report.result;
    assert!(result.is_closed() && result.verdict == Verdict::Broken, "{report:?}");
    assert_eq!((result.counts.waived, result.counts.warn), (1, 1), "{report:?}");
    assert_eq!(report.findings[1].message, "weak: (sensitive value)");
    let log = finished.fake.log_of(names::POLICY);
    assert!(log.contains("Error: policy own: ") && log.contains("has no .rego files"), "{log}");
    let shown = format!("{report:?}{}", finished.fake.all_logs());
    assert!(finished.fake.log_of(names::AFTER_PLAN).contains("(sensitive value)"), "{shown}");
    assert!(!shown.contains("hunter1") && !shown.contains("aHVudGVy"), "{shown}");
}

#[tokio::test]
async fn a_missing_engine_fails_an_enforced_gate_and_blames_no_policy() {
    let (mut world, _tools) = planning(fake_tool::PLAN_JSON);
    world.environment.push(("PATH".into(), "/usr/bin:/bin".into()));
    world.bundle.gates.policies.own =
        vec![PolicyText { name: "regions".into(), ..own(case!("region.rego")) }];
    let result = enforce(&mut world).await.0.result;
    assert!(result.is_closed() && result.verdict == Verdict::Broken, "{result:?}");
    let reason = result.reason.unwrap();
    assert!(reason.contains("conftest") && !reason.contains("regions"), "{reason}");
}

#[tokio::test]
async fn a_policy_that_gets_none_of_its_input_is_a_notice_and_a_blocking_one_fails_the_gate() {
    let (mut world, _tools) = planning(fake_tool::PLAN_JSON);
    let typo = "package main\ndeny contains c.address if { some c in input.resource_changes; input.typo.x }";
    let unknown = "package terraform\ndeny contains input.tfrun.credentials.ec2";
    for (rego, severity, verdict, codes) in [
        (unknown, Severity::Block, Verdict::Broken, &["policy_not_applied"][..]),
        (unknown, Severity::Warn, Verdict::Passed, &["policy_not_applied"][..]),
        (typo, Severity::Block, Verdict::Passed, &["policy_partly_applied"][..]),
        (case!("kind.rego"), Severity::Block, Verdict::Passed, &[][..]),
        ("package no_valid_version\n", Severity::Block, Verdict::Broken, &[][..]),
    ] {
        world.bundle.gates.policies.own = vec![PolicyText { severity, ..own(rego) }];
        let (report, finished) = enforce(&mut world).await;
        assert_eq!(report.result.verdict, verdict, "{rego}: {report:?}");
        let notices = finished.fake.told().notices.notices.clone();
        assert_eq!(Vec::from_iter(notices.iter().map(|notice| notice.code.as_str())), codes, "{notices:?}");
    }
}

const SCALR_LIST: &str = r#"version = "v1"
policy "commit" { enforcement_level = "advisory" }
policy "cost" { enforcement_level = "hard-mandatory" }
"#;

#[tokio::test]
async fn policies_of_other_products_get_the_plan_the_commit_and_the_time_of_the_run() {
    let mut world = ExecutorFixture::with(&[("main.tf", case!("main.tf"))]);
    // 2020-12-15
    world.bundle.gates.policies.facts = json!({ "context": { "now_ns": 1_607_990_400_000_000_000_i64 } });
    world.bundle.gates.policies.own =
        [case!("wrapped-plan.rego"), case!("change-freeze.rego"), case!("team-label.rego")]
            .into_iter()
            .zip(["wrapped", "freeze", "labels"])
            .map(|(rego, name)| PolicyText { name: name.into(), ..own(rego) })
            .collect();
    let files = [
        ("scalr-policy.hcl", SCALR_LIST),
        (
            "commit.rego",
            "package terraform\ndeny contains \"by mail\" if contains(input.tfrun.vcs.commit.author.email, \"@\")",
        ),
        (
            "cost.rego",
            "package terraform\ndeny contains \"dear\" if input.tfrun.cost_estimate.delta_monthly_cost > 5",
        ),
    ];
    use_repository(&mut world, &files);

    let (report, finished) = enforce(&mut world).await;
    let mut found: Vec<_> = report.findings.iter().map(|one| (one.message.as_str(), one.severity)).collect();
    found.sort_by_key(|(message, _)| *message);
    let expected = [
        ("by mail", Severity::Warn),
        ("changes are frozen in 2020", Severity::Block),
        ("terraform_data.scratch is not allowed", Severity::Block),
    ];
    assert_eq!((found, report.result.verdict), (expected.to_vec(), Verdict::Broken), "{report:?}");
    let log = finished.fake.log_of(names::POLICY);
    assert!(
        log.contains("Error: policy repository/cost: rule terraform.deny reads input.tfrun.cost_estimate"),
        "{log}"
    );
    assert!(log.contains("Skipped policy labels: "), "{log}");
}

#[tokio::test]
async fn a_cost_estimate_that_fails_without_a_budget_is_a_notice() {
    let (mut world, _tools) = planning(fake_tool::PLAN_JSON);
    let missing = world.scratch("prices.json").display().to_string();
    world.environment.push(("PLUMBLINE_PRICE_CATALOGUE".into(), missing));
    let finished = world.run().await;
    let told = finished.fake.told();
    assert!(told.plan_done.is_some() && !told.artifacts.contains_key("costs"));
    assert_eq!(told.notices.notices[0].code, "no_cost_estimate");
}
