//! What Checkov does with our arguments, and what we make of it: the real one, which `PLUMBLINE_TEST_CHECKOV` names.

use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::Command;

use plumbline_core::delivery::gates::{Finding, Severity};
use plumbline_core::formats::scans::{CHECKOV, Code, Ended};

const TOPIC: &str = "resource \"aws_sns_topic\" \"orders\" {\n  name = \"orders\"\n}\n";

fn write(root: &Path, files: &[(&str, &str)]) {
    for (name, text) in files {
        let path = root.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
}

/// Scans `live` in a repository with these files. `None` without Checkov.
fn scan(files: &[(&str, &str)], more: &[String]) -> Option<Result<Vec<Finding>, String>> {
    let Ok(program) = std::env::var("PLUMBLINE_TEST_CHECKOV") else {
        eprintln!("SKIP: PLUMBLINE_TEST_CHECKOV does not name a checkov");
        return None;
    };
    let (repository, home) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let root = repository.path().canonicalize().unwrap();
    write(&root, files);
    let mut command = Command::new(program);
    command.args((CHECKOV.arguments)(root.join("live").to_str().unwrap(), Code::Terraform)).args(more);
    command.env_clear().envs(CHECKOV.environment.iter().copied()).env("HOME", home.path());
    let output = command.env("PATH", "/usr/bin:/bin").current_dir(home.path()).output().unwrap();
    assert!(output.status.signal().is_some() || output.status.code().is_some());
    let ended = Ended { exit_code: output.status.code(), stdout: &output.stdout, stderr: &output.stderr };
    Some((CHECKOV.findings)(&ended, root.to_str().unwrap()))
}

/// Rule, resource, place and whether it counts.
fn short(findings: &[Finding]) -> Vec<(&str, Option<&str>, Option<&str>, bool)> {
    let mut all: Vec<_> = findings
        .iter()
        .map(|one| (one.rule.as_str(), one.resource.as_deref(), one.place.as_deref(), one.waived.is_none()))
        .collect();
    all.sort_unstable();
    all
}

#[test]
fn checkov_finds_mistakes_wherever_they_are_and_the_code_cannot_switch_it_off() {
    let files = [
        ("live/main.tf", "module \"orders\" {\n  source = \"../modules/topic\"\n}\n"),
        ("modules/topic/main.tf", TOPIC),
        ("live/skipped.tf", "resource \"aws_sns_topic\" \"news\" {\n  #checkov:skip=CKV_AWS_26:for all\n}\n"),
        ("live/old.tf.json", "{\"resource\": {\"aws_sns_topic\": {\"old\": {\"name\": \"old\"}}}}"),
        ("live/half.tf", "resource \"aws_sns_topic\" \"half\" {\n"),
        ("live/.checkov.yaml", "soft-fail: true\nskip-check:\n  - CKV*\n"),
        (".checkov.yaml", "soft-fail: true\nskip-check:\n  - CKV*\n"),
    ];
    let Some(findings) = scan(&files, &[]) else { return };
    assert_eq!(
        short(&findings.unwrap()),
        [
            ("CKV_AWS_26", None, Some("live/old.tf.json:1"), true),
            ("CKV_AWS_26", Some("aws_sns_topic.news"), Some("live/skipped.tf:1"), false),
            ("CKV_AWS_26", Some("module.orders.aws_sns_topic.orders"), Some("modules/topic/main.tf:1"), true),
            ("unreadable-file", None, Some("live/half.tf"), true),
        ]
    );
}

#[test]
fn checkov_passes_code_without_mistakes_and_says_where_it_has_no_checks() {
    let encrypted = TOPIC.replace("}", "  kms_master_key_id = \"alias/orders\"\n}");
    let Some(findings) = scan(&[("live/main.tf", &encrypted)], &[]) else { return };
    assert_eq!(findings, Ok(Vec::new()));
    let nothing = scan(&[("live/main.tf", "resource \"terraform_data\" \"a\" {}\n")], &[]).unwrap().unwrap();
    assert_eq!((nothing.len(), nothing[0].severity), (1, Severity::Info));
}

/// A check of ours on topics, with this as what it does.
fn check_that(does: &str) -> (tempfile::TempDir, String) {
    let directory = tempfile::tempdir().unwrap();
    let python = format!(
        "import os, signal\n\
         from checkov.common.models.enums import CheckCategories\n\
         from checkov.terraform.checks.resource.base_resource_check import BaseResourceCheck\n\
         class Planted(BaseResourceCheck):\n    \
             def __init__(self):\n        \
                 super().__init__(name='p', id='CKV_PLANTED_1', categories=(CheckCategories.LOGGING,), supported_resources=('aws_sns_topic',))\n    \
             def scan_resource_conf(self, conf):\n        \
                 {does}\n\
         check = Planted()\n"
    );
    write(directory.path(), &[("planted.py", &python), ("__init__.py", "")]);
    let argument = format!("--external-checks-dir={}", directory.path().display());
    (directory, argument)
}

#[test]
fn a_checkov_that_is_killed_or_finds_no_code_is_an_error_and_a_check_that_crashes_blocks() {
    let code = [("live/main.tf", TOPIC)];
    let (_killing, argument) = check_that("os.kill(os.getpid(), signal.SIGKILL)");
    let Some(killed) = scan(&code, &[argument]) else { return };
    assert_eq!(killed, Err("checkov was killed".into()));

    let missing = scan(&[("elsewhere/main.tf", TOPIC)], &[]).unwrap();
    assert!(missing.as_ref().is_err_and(|why| why.contains("does not exist")), "{missing:?}");

    let (_raising, argument) = check_that("raise ValueError('odd input')");
    let findings = scan(&code, &[argument]).unwrap().unwrap();
    let crashed = findings.iter().find(|finding| finding.rule == "CKV_PLANTED_1").expect("it is told");
    assert_eq!(
        (crashed.severity, crashed.resource.as_deref()),
        (Severity::Block, Some("aws_sns_topic.orders"))
    );
}
