//! Each gate with its real tool: what must block, what must pass, and a tool that is gone or answers garbage.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use plumbline_core::delivery::gates::{GateKind, GateMode, GateReport, Severity, Verdict};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::protocol::{PolicyRepository, PolicyText};
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use plumbline_test_support::git::git;
use serde_json::json;

/// Nothing that a provider is needed for.
const PLAIN: &str = "resource \"terraform_data\" \"one\" { input = \"public\" }\n";
/// A mistake that Checkov knows. It is found before anybody asks for the provider.
const TOPIC: &str = "resource \"aws_sns_topic\" \"orders\" {\n  name = \"orders\"\n}\n";
const NO_PUBLIC: &str = "package main
import rego.v1
deny contains msg if {
  some change in input.resource_changes
  change.change.after.input == \"public\"
  msg := sprintf(\"%s is public\", [change.address])
}
";

const ALL_MODES: [GateMode; 3] = [GateMode::Off, GateMode::Warn, GateMode::Enforce];

fn set(world: &mut ExecutorFixture, gate: GateKind, mode: GateMode) {
    let modes = &mut world.bundle.gates.modes;
    match gate {
        GateKind::Scan => modes.scan = mode,
        GateKind::Policy => modes.policy = mode,
        GateKind::Budget => modes.budget = mode,
    }
}

/// What the run told of a gate. Findings are there unless it was off.
pub(super) fn told(finished: &Finished, gate: GateKind) -> Option<GateReport> {
    let told = finished.fake.told();
    let bytes = told.artifacts.get("gate_results")?;
    let reports: Vec<GateReport> = serde_json::from_slice(bytes).unwrap();
    let results = match (&told.plan_done, &told.plan_blocked) {
        (Some(done), None) => &done.gates,
        (None, Some(blocked)) => &blocked.gates,
        other => panic!("a run ends once: {other:?}"),
    };
    assert!(reports.iter().map(|report| &report.result).eq(results));
    reports.into_iter().find(|report| report.result.gate == gate)
}

/// Runs in each mode. The gate looks in two of them, says the same in both, and closes in one.
async fn in_every_mode(world: &mut ExecutorFixture, gate: GateKind, verdict: Verdict) {
    for mode in ALL_MODES {
        set(world, gate, mode);
        let finished = world.run().await;
        let report = told(&finished, gate);
        let logs = finished.fake.all_logs();
        if mode == GateMode::Off {
            assert!(report.is_none(), "{report:?}");
            assert!(finished.fake.told().plan_done.is_some() || gate == GateKind::Scan, "{logs}");
            continue;
        }
        let result = report.expect("it was asked").result;
        assert_eq!(result.verdict, verdict, "{mode} {result:?} {logs}");
        let is_closed = mode == GateMode::Enforce && matches!(verdict, Verdict::Violated | Verdict::Broken);
        assert_eq!(result.is_closed(), is_closed, "{result:?}");
        // A closed scan ends the run before anything of the code has run.
        if gate == GateKind::Scan && is_closed {
            assert!(
                finished.fake.told().plan_blocked.is_some() && finished.fake.log_of(names::PLAN).is_empty()
            );
        }
    }
}

/// Puts Checkov where executors look for tools.
fn with_checkov(world: &mut ExecutorFixture) -> bool {
    let Ok(program) = std::env::var("PLUMBLINE_TEST_CHECKOV") else {
        eprintln!("SKIP: PLUMBLINE_TEST_CHECKOV does not name a checkov");
        return false;
    };
    let directory = Path::new(&program).parent().unwrap().display().to_string();
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), directory));
    true
}

/// A program of this name that does something else.
fn impostor(name: &str, does: &str) -> tempfile::TempDir {
    let directory = open_directory();
    let path = directory.path().join(name);
    std::fs::write(&path, format!("#!/bin/sh\n{does}\n")).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    directory
}

#[tokio::test]
async fn a_scan_blocks_a_known_mistake_and_passes_what_has_none() {
    let mut bad = ExecutorFixture::with(&[("main.tf", TOPIC)]);
    if !with_checkov(&mut bad) {
        return;
    }
    set(&mut bad, GateKind::Scan, GateMode::Enforce);
    let finished = bad.run().await;
    let report = told(&finished, GateKind::Scan).expect("it was asked");
    assert_eq!(report.result.verdict, Verdict::Violated, "{}", finished.fake.all_logs());
    assert_eq!(
        (report.findings[0].rule.as_str(), report.findings[0].place.as_deref()),
        ("CKV_AWS_26", Some("main.tf:1"))
    );
    assert!(finished.fake.told().plan_blocked.is_some() && finished.fake.log_of(names::PLAN).is_empty());

    // Terraform ignores `.tofu` files.
    let mut good = ExecutorFixture::with(&[("main.tf", PLAIN), ("main.tofu", TOPIC)]);
    with_checkov(&mut good);
    in_every_mode(&mut good, GateKind::Scan, Verdict::Passed).await;
}

#[tokio::test]
async fn a_scan_uses_the_var_files_and_blocks_a_module_that_it_cannot_read() {
    let elsewhere = open_directory();
    std::fs::write(elsewhere.path().join("main.tf"), PLAIN).unwrap();
    let main = format!(
        "variable \"key\" {{ default = \"\" }}\n\
         resource \"aws_sns_topic\" \"it\" {{ kms_master_key_id = var.key }}\n\
         module \"outside\" {{ source = {:?} }}\n",
        elsewhere.path().display().to_string()
    );
    let files =
        [("main.tf", &*main), ("z.auto.tfvars", "key = \"\"\n"), ("env/prod.tfvars", "key = \"alias/a\"\n")];
    let mut world = ExecutorFixture::with(&files);
    if !with_checkov(&mut world) {
        return;
    }
    world.bundle.terraform.var_files = vec!["env/prod.tfvars".into()];
    set(&mut world, GateKind::Scan, GateMode::Enforce);
    let report = told(&world.run().await, GateKind::Scan).expect("it was asked");
    let of_resources = report.findings.iter().filter(|finding| !finding.rule.starts_with("CKV_TF_"));
    let found: Vec<_> =
        of_resources.map(|finding| (finding.rule.as_str(), finding.resource.as_deref())).collect();
    assert_eq!(found, [("module-not-scanned", Some("module.outside"))], "{report:?}");
}

#[tokio::test]
async fn a_scanner_that_is_gone_killed_or_answers_garbage_has_not_looked() {
    for does in ["kill -9 $$", "echo garbage", "exit 0", "echo '{}'", "exec cat /dev/zero"] {
        let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
        let tools = impostor("checkov", does);
        world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.path().display().to_string()));
        in_every_mode(&mut world, GateKind::Scan, Verdict::Broken).await;
    }
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
    // Where git and sh are, and nothing else.
    world.environment.push(("PATH".into(), "/usr/bin:/bin".into()));
    let tools = std::env::var("PATH").unwrap();
    let terraform =
        std::env::split_paths(&tools).find(|directory| directory.join("terraform").is_file()).unwrap();
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), terraform.display().to_string()));
    set(&mut world, GateKind::Scan, GateMode::Enforce);
    let finished = world.run().await;
    let reason = told(&finished, GateKind::Scan).expect("it was asked").result.reason.expect("a reason");
    assert!(reason.contains("checkov is not installed"), "{reason}");
}

pub(super) fn own(rego: &str) -> PolicyText {
    PolicyText { name: "own".into(), version: 1, severity: Severity::Block, rego: rego.into() }
}

#[tokio::test]
async fn policies_block_what_they_deny_and_pass_the_rest_in_each_mode() {
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
    world.bundle.gates.policies.own = vec![own(NO_PUBLIC)];
    in_every_mode(&mut world, GateKind::Policy, Verdict::Violated).await;
    world.commit(&[("main.tf", &PLAIN.replace("public", "private"))]);
    in_every_mode(&mut world, GateKind::Policy, Verdict::Passed).await;
}

#[tokio::test]
async fn policies_that_cannot_be_evaluated_or_are_none_have_not_looked() {
    for rego in
        ["package main\ndeny[msg] {", "package main\nallow = true", "package main\ndeny[x] { x := deny[_] }"]
    {
        let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
        world.bundle.gates.policies.own = vec![own(rego)];
        in_every_mode(&mut world, GateKind::Policy, Verdict::Broken).await;
    }
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
    in_every_mode(&mut world, GateKind::Policy, Verdict::Broken).await;
}

#[tokio::test]
async fn policies_come_from_a_repository_at_a_branch_or_a_tag() {
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
    let policies = world.repo().parent().unwrap().join("policies");
    std::fs::create_dir_all(policies.join("rules")).unwrap();
    std::fs::write(policies.join("rules/public.rego"), NO_PUBLIC).unwrap();
    git(&policies, &["init", "--quiet"]);
    git(&policies, &["add", "-A"]);
    git(&policies, &["commit", "--quiet", "-m", "rules"]);
    git(&policies, &["tag", "v1"]);
    let mut source = world.bundle.source.clone();
    (source.repo_url, source.working_dir) = (policies.display().to_string(), "rules".into());
    for (branch, verdict) in [
        ("main", Verdict::Violated),
        ("v1", Verdict::Violated),
        ("v2", Verdict::Broken),
        ("--upload-pack=x", Verdict::Broken),
    ] {
        source.branch = branch.into();
        let repository = PolicyRepository { source: source.clone(), severity: Severity::Block };
        world.bundle.gates.policies.repository = Some(repository);
        set(&mut world, GateKind::Policy, GateMode::Warn);
        let finished = world.run().await;
        let result = told(&finished, GateKind::Policy).expect("it was asked").result;
        assert_eq!(result.verdict, verdict, "{branch}: {result:?}");
    }
}

#[tokio::test]
async fn a_budget_blocks_what_costs_more_and_what_nobody_has_a_price_for() {
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
    let catalogue = |price: &str| {
        json!({
            "format": 1, "currency": "USD", "taken_at": "2026-01-01", "region": "none",
            "resources": { "terraform_data": { "parts": [
                { "name": "all of it", "per": "month", "by": ["input"], "price": { "*": price } }
            ] } },
        })
    };
    let file = world.scratch("prices.json");
    world.environment.push(("PLUMBLINE_PRICE_CATALOGUE".into(), file.display().to_string()));
    world.bundle.gates.costs.currency = "USD".into();
    world.bundle.gates.costs.monthly_increase_max = Some(10);
    for (prices, verdict) in [
        (catalogue("9.50").to_string(), Verdict::Passed),
        (catalogue("10.01").to_string(), Verdict::Violated),
        ("garbage".to_owned(), Verdict::Broken),
    ] {
        std::fs::write(&file, &prices).unwrap();
        in_every_mode(&mut world, GateKind::Budget, verdict).await;
    }
    std::fs::remove_file(&file).unwrap();
    in_every_mode(&mut world, GateKind::Budget, Verdict::Broken).await;
}

#[tokio::test]
async fn a_price_catalog_in_the_checkout_is_refused() {
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN), ("prices.json", "{}")]);
    let checkouts = format!("plumbline.workspaces.{}", nix::unistd::geteuid());
    let file =
        std::env::temp_dir().join(checkouts).join(format!("{}/prices.json", world.bundle.workspace_id));
    world.environment.push(("PLUMBLINE_PRICE_CATALOGUE".into(), file.display().to_string()));
    set(&mut world, GateKind::Budget, GateMode::Enforce);

    let report = told(&world.run().await, GateKind::Budget).unwrap();

    assert!(report.result.is_closed() && format!("{report:?}").contains("its own price"), "{report:?}");
}

#[tokio::test]
async fn no_gate_repeats_a_secret_of_the_plan() {
    let code = "variable \"password\" { sensitive = true }\nresource \"terraform_data\" \"one\" { input = var.password }\n";
    let mut world = ExecutorFixture::with(&[("main.tf", code)]);
    world.secret("password", "hunter2-hunter2");
    let echo = "package main\nimport rego.v1\ndeny contains msg if { msg := json.marshal(input) }\n";
    world.bundle.gates.policies.own = vec![own(echo)];
    set(&mut world, GateKind::Policy, GateMode::Warn);
    let finished = world.run().await;
    let report = told(&finished, GateKind::Policy).expect("it was asked");
    assert_eq!(report.result.verdict, Verdict::Violated, "{report:?}");
    assert!(
        !serde_json::to_string(&report).unwrap().contains("hunter2")
            && !finished.fake.all_logs().contains("hunter2")
    );
}
