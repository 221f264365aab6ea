//! The scan in whole runs: its variables, its cache, and findings about resources that the plan deletes.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plumbline_core::delivery::gates::{GateKind, GateMode, GateReport, Verdict};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::{AcceptedFindings, RunCommand, StepStatus, Variable, Waiver};
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use serde_json::json;
use uuid::Uuid;

const COUNTED: &str =
    "variable \"n\" { default = 2 }\nresource \"terraform_data\" \"one\" { count = var.n }\n";

/// A fake Checkov, laid out as pip installs it. It reports `terraform_data.one` and records its calls and input.
struct FakeScanner(tempfile::TempDir);

impl FakeScanner {
    fn install(world: &mut ExecutorFixture) -> Self {
        let scanner = Self(open_directory());
        let prefix = scanner.0.path();
        let script = format!(
            "#!/bin/sh\ncd {}\necho >> calls\ncat \"${{1#*=}}\"/*.* >> seen\ncat errors >&2\ncat \"${{2#*=}}\"\n",
            prefix.display()
        );
        scanner.report("terraform", "terraform_data.one");
        let hash = URL_SAFE_NO_PAD.encode(Sha256Digest::of(script.as_bytes()).0);
        scanner.write("bin/checkov", &script);
        scanner.write("errors", "");
        scanner.write(
            "lib/python3/site-packages/checkov-3.dist-info/RECORD",
            &format!("../../../bin/checkov,sha256={hash},1\n"),
        );
        enforce(world, &prefix.join("bin"));
        scanner
    }

    fn report(&self, framework: &str, resource: &str) {
        let failed = json!({ "check_id": "CKV_1", "check_result": {}, "file_abs_path": "main.tf",
                             "resource": resource });
        let report = json!({ "results": { "passed_checks": [], "failed_checks": [failed], "skipped_checks": [],
                                          "parsing_errors": [] } });
        self.write(framework, &report.to_string());
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    fn calls(&self) -> usize {
        std::fs::read(self.0.path().join("calls")).unwrap().len()
    }
}

fn enforce(world: &mut ExecutorFixture, tools: &Path) {
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.display().to_string()));
    world.bundle.gates.modes.scan = GateMode::Enforce;
}

fn variable(key: &str, value: &str) -> Variable {
    Variable { key: key.into(), value: value.into(), is_secret: false, is_hcl: false, warn_if_unused: false }
}

/// The scan's report and the last status of its step.
fn scan_of(finished: &Finished) -> (GateReport, StepStatus) {
    let logs = finished.fake.all_logs();
    let steps = finished.fake.bundle.lock().unwrap().steps.clone();
    let position = steps.iter().find(|step| step.name == names::SCAN).unwrap().position;
    let told = finished.fake.told();
    let bytes = told.artifacts.get("gate_results").unwrap_or_else(|| panic!("no results: {logs}"));
    let reports: Vec<GateReport> = serde_json::from_slice(bytes).unwrap();
    let status = told.steps.iter().rfind(|(at, _)| *at == position).unwrap().1.status;
    (reports.into_iter().find(|report| report.result.gate == GateKind::Scan).unwrap(), status)
}

#[tokio::test]
async fn checkov_sees_stored_variables_with_terraforms_precedence_and_no_secret() {
    let Ok(checkov) = std::env::var("PLUMBLINE_TEST_CHECKOV") else {
        eprintln!("SKIP: PLUMBLINE_TEST_CHECKOV does not name a checkov");
        return;
    };
    let volume = |(name, default): (&str, bool)| {
        format!(
            "variable \"{name}\" {{ default = {default} }}\n\
             resource \"aws_ebs_volume\" \"{name}\" {{ encrypted = var.{name} }}\n"
        )
    };
    let defaults =
        [("off", true), ("on", false), ("hcl", true), ("env", true), ("file", true), ("secret", false)];
    let call = "module \"m\" {\n source = \"./m\"\n beside = false\n secret = var.secret\n}\n";
    let main = defaults.map(volume).concat() + call;
    let mut world =
        ExecutorFixture::with(&[("main.tf", &main), ("terraform.tfvars", "off = true\nfile = true\n")]);
    world.commit(&[("m/main.tf", &[("beside", true), ("secret", false)].map(volume).concat())]);
    enforce(&mut world, Path::new(&checkov).parent().unwrap());
    let expression = Variable { is_hcl: true, ..variable("hcl", "false") };
    world.bundle.variables = vec![variable("off", "false"), variable("on", "true"), expression];
    world.bundle.environment_variables =
        vec![variable("TF_VAR_env", "false"), variable("TF_VAR_file", "false")];
    world.secret("secret", "hunter2-hunter2");
    world.bundle.gates.scan_results = Some(Vec::new());

    let finished = world.run().await;

    let (report, _) = scan_of(&finished);
    let unencrypted = report.findings.iter().filter(|finding| finding.rule == "CKV_AWS_3");
    let resources: Vec<&str> = unencrypted.filter_map(|finding| finding.resource.as_deref()).collect();
    assert_eq!(
        resources,
        ["aws_ebs_volume.env", "aws_ebs_volume.hcl", "aws_ebs_volume.off", "module.m.aws_ebs_volume.beside"]
    );
    assert!(finished.fake.told().scan_result.is_some(), "a real installation is recognized");
}

#[tokio::test]
async fn a_complete_scan_is_reused_until_its_input_changes_and_waivers_and_the_baseline_still_apply() {
    let mut world = ExecutorFixture::with(&[("main.tf", COUNTED)]);
    let scanner = FakeScanner::install(&mut world);
    world.bundle.gates.scan_results = Some(Vec::new());
    let saved = world.run().await.fake.told().scan_result.clone().expect("the result is saved");
    world.bundle.gates.scan_results = Some(vec![saved]);

    world.commit(&[("examples/main.tf", COUNTED)]);
    world.bundle.variables = vec![variable("undeclared", "1")];
    world.bundle.gates.waivers = vec![Waiver {
        id: Uuid::now_v7().into(),
        gate: GateKind::Scan,
        rule: "CKV_1".into(),
        resource: None,
        reason: "known".into(),
    }];
    let reused = world.run().await;
    let result = scan_of(&reused).0.result;
    assert_eq!((scanner.calls(), result.verdict, result.counts.waived), (1, Verdict::Passed, 1));
    let log = reused.fake.log_of(names::SCAN);
    assert!(log.contains("Reusing an earlier Checkov result"), "{log}");
    assert!(log.contains("1 accepted or waived finding;") && !log.contains("CKV_1"), "{log}");

    world.bundle.gates.waivers.clear();
    let findings = vec![("CKV_1".into(), "terraform_data.one".into())];
    world.bundle.gates.baseline = vec![AcceptedFindings { reason: "legacy".into(), findings }];
    let waived = scan_of(&world.run().await).0.findings.remove(0).waived;
    assert_eq!((scanner.calls(), waived.expect("in the baseline").reason.as_str()), (1, "baseline: legacy"));

    world.bundle.gates.baseline.clear();
    world.bundle.variables = vec![variable("n", "1")];
    scanner.write("errors", "[ERROR] out of memory\n");
    let incomplete = world.run().await;
    assert_eq!(scanner.calls(), 2);
    assert_eq!(incomplete.fake.told().scan_result, None);
}

#[tokio::test]
async fn a_finding_blocks_its_resource_unless_the_plan_deletes_every_instance() {
    let mut world = ExecutorFixture::with(&[("main.tf", COUNTED)]);
    let applied = world.apply(&world.run().await).await;
    let _scanner = FakeScanner::install(&mut world);

    for (count, verdict, status) in
        [("1", Verdict::Violated, StepStatus::Failed), ("0", Verdict::Passed, StepStatus::Succeeded)]
    {
        world.bundle.variables = vec![variable("n", count)];
        let finished = world.run_on_state_of(&applied).await;
        let (report, step) = scan_of(&finished);
        assert_eq!((report.result.verdict, step), (verdict, status), "{}", finished.fake.all_logs());
        let reason = report.findings[0].waived.as_ref().map(|waived| waived.reason.as_str());
        assert_eq!(reason, (count == "0").then_some("the plan deletes this resource"));
        assert!(finished.fake.told().plan_done.as_ref().unwrap().gates.contains(&report.result));
    }

    // The reported resource is not in this state, so no plan can delete it.
    let mut other = ExecutorFixture::with(&[("main.tf", &COUNTED.replace("one", "other"))]);
    let applied = other.apply(&other.run().await).await;
    let _scanner = FakeScanner::install(&mut other);
    let stopped = other.run_on_state_of(&applied).await;
    assert!(stopped.fake.log_of(names::PLAN).is_empty());
    assert!(stopped.fake.told().plan_blocked.is_some());
}

#[tokio::test]
async fn the_plan_scan_gets_no_secret_is_cached_and_fails_the_gate_unless_its_finding_is_accepted() {
    let Ok(mirror) = std::env::var("PLUMBLINE_TEST_ARCHIVE_PROVIDER") else {
        return eprintln!("SKIP: PLUMBLINE_TEST_ARCHIVE_PROVIDER is not set; `make test-e2e` sets it");
    };
    let main = "variable \"password\" {}\nresource \"archive_file\" \"one\" {\n type = \"zip\"\n \
                source_file = var.password\n output_path = file(\"name\")\n}\n";
    let mut world = ExecutorFixture::with(&[("main.tf", main), ("name", "first.zip")]);
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror));
    world.secret("password", "hunter2-hunter2");
    (world.bundle.command, world.bundle.gates.scan_results) = (RunCommand::Plan, Some(Vec::new()));
    let scanner = FakeScanner::install(&mut world);
    scanner.write("terraform", r#"{"checkov_version": "3"}"#);
    scanner.report("terraform_plan", "archive_file.one");

    let blocked = world.run().await;
    let (report, _) = scan_of(&blocked);
    assert_eq!((report.result.verdict, report.findings.len()), (Verdict::Violated, 1), "{report:?}");
    assert_eq!(report.findings[0].place.as_deref(), Some("main.tf:2"));
    assert!(blocked.fake.told().plan_done.as_ref().unwrap().gates.contains(&report.result));
    let seen = std::fs::read_to_string(scanner.0.path().join("seen")).unwrap();
    assert!(seen.contains("first.zip") && !seen.contains("hunter2"), "{seen}");

    world.bundle.gates.scan_results = Some(Vec::from_iter(blocked.fake.told().scan_result.clone()));
    let findings = vec![("CKV_1".into(), "archive_file.one".into())];
    world.bundle.gates.baseline = vec![AcceptedFindings { reason: "legacy".into(), findings }];
    let result = scan_of(&world.run().await).0.result;
    assert_eq!((scanner.calls(), result.verdict, result.counts.waived), (2, Verdict::Passed, 1));

    // Only the plan changes.
    world.commit(&[("name", "second.zip")]);
    scanner.write("terraform_plan", "garbage");
    let result = scan_of(&world.run().await).0.result;
    assert_eq!((scanner.calls(), result.verdict), (3, Verdict::Broken));
}

#[tokio::test]
async fn scan_options_turn_advisory_findings_into_warnings_and_plan_a_blocked_run() {
    let mut world = ExecutorFixture::with(&[("main.tf", COUNTED)]);
    let scanner = FakeScanner::install(&mut world);
    let failed = ["CKV_AWS_20", "CKV_AWS_144"].map(|rule| {
        json!({ "check_id": rule, "check_result": {}, "file_abs_path": "main.tf", "resource": "terraform_data.one" })
    });
    let results =
        json!({ "passed_checks": [], "failed_checks": failed, "skipped_checks": [], "parsing_errors": [] });
    scanner.write("terraform", &json!({ "results": results }).to_string());

    // The second plan fails, and keeps the findings.
    for (count, has_plan) in [("1", true), ("many", false)] {
        world.bundle.variables = vec![variable("n", count)];
        let fake = FakeCallback::start(world.bundle.clone()).await;
        fake.told().settings =
            Some(json!({ "scan": { "blocks_only_serious": true, "plans_when_blocked": true } }));

        let finished = world.start_against(fake).finish().await;

        let (result, logs) = (scan_of(&finished).0.result, finished.fake.all_logs());
        assert_eq!((result.verdict, result.counts.block, result.counts.warn), (Verdict::Violated, 1, 1));
        for line in ["BLOCKING CKV_AWS_20", "1 advisory finding;"] {
            assert_eq!(logs.matches(line).count(), 1, "{line}: {logs}");
        }
        let told = finished.fake.told();
        let is_reported = told.plan_done.as_ref().is_some_and(|done| done.gates.contains(&result));
        assert_eq!((is_reported, told.failed.is_none()), (has_plan, has_plan), "{logs}");
    }
}
