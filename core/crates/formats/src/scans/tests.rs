//! What the ends of a scanner mean. `recorded/` has what Checkov 3.4.5 wrote with our arguments, byte for byte; what it does
//! with real code today is in `tests/it/executor/scans.rs`.

use super::{CHECKOV, Ended};
use crate::gates::{Finding, Severity};

const FINDINGS: &[u8] = include_bytes!("recorded/findings.json");
const NONE: &[u8] = include_bytes!("recorded/none.json");
const NOTHING: &[u8] = include_bytes!("recorded/nothing.json");

fn read(exit_code: i32, stdout: &[u8], stderr: &str) -> Result<Vec<Finding>, String> {
    (CHECKOV.findings)(&Ended { exit_code: Some(exit_code), stdout, stderr: stderr.as_bytes() }, "/code")
}

/// Rule, severity, resource, place, and why it is waived.
type Short<'a> = (&'a str, Severity, Option<&'a str>, Option<&'a str>, Option<&'a str>);

fn short(finding: &Finding) -> Short<'_> {
    let waived = finding.waived.as_ref().map(|waived| waived.reason.as_str());
    (&finding.rule, finding.severity, finding.resource.as_deref(), finding.place.as_deref(), waived)
}

#[test]
fn a_scan_with_an_internal_error_or_an_unread_file_is_incomplete() {
    let is_complete = |unread: &str, stderr: &str| {
        let stdout = format!(
            r#"{{"results": {{"passed_checks": [], "failed_checks": [], "skipped_checks": [], "parsing_errors": [{unread}]}}}}"#
        );
        let ended = Ended { exit_code: Some(0), stdout: stdout.as_bytes(), stderr: stderr.as_bytes() };
        super::is_complete(&ended, &(CHECKOV.findings)(&ended, "/").unwrap())
    };
    assert!(is_complete("", "a warning"));
    assert!(!is_complete("\"/main.tf\"", ""));
    assert!(!is_complete("", "[ERROR] Failed to run check CKV_1 on /main.tf:a.b"));
}

#[test]
fn findings_have_rule_resource_and_line_and_those_that_the_code_skips_are_shown_as_waived() {
    let findings = read(1, FINDINGS, "").expect("a report");
    let found: Vec<Short<'_>> = findings.iter().map(short).collect();
    let in_module = Some("module.orders.aws_sns_topic.orders");
    let skipped = (Some("aws_sns_topic.news"), Some("live/main.tf:5"), Some("Everybody may read them"));
    assert_eq!(
        found,
        [
            ("CKV_AWS_26", Severity::Block, in_module, Some("modules/topic/main.tf:1"), None),
            ("CKV_AWS_26", Severity::Block, skipped.0, skipped.1, skipped.2),
            ("unreadable-file", Severity::Block, None, Some("live/half.tf"), None),
            ("CKV_AWS_26", Severity::Block, None, Some("live/old.tf.json:1"), None),
        ]
    );
    assert_eq!(findings[0].message, "Ensure all data stored in the SNS topic is encrypted");
}

#[test]
fn no_finding_is_not_the_same_as_nothing_to_check() {
    assert_eq!(read(0, NONE, ""), Ok(Vec::new()));
    let nothing = read(0, NOTHING, "").expect("a report");
    assert_eq!(
        nothing.iter().map(short).collect::<Vec<_>>(),
        [("nothing-checked", Severity::Info, None, None, None)]
    );
}

#[test]
fn a_scanner_that_has_not_looked_is_an_error_and_never_a_pass() {
    let traceback =
        "Traceback (most recent call last):\nModuleNotFoundError: No module named 'checkov.common'\n";
    let ends: [(Option<i32>, &[u8], &str, &str); 9] = [
        (None, FINDINGS, "", "killed"),
        (Some(2), NONE, "usage: checkov", "exited with code 2: usage: checkov"),
        (Some(1), b"", traceback, "crashed: ModuleNotFoundError: No module named 'checkov.common'"),
        (Some(0), b"\n", "Directory /code does not exist; skipping it", "does not exist"),
        (Some(1), NONE, "", "without reporting a finding"),
        (Some(0), b"all is well\n", "", "no report"),
        (Some(0), b"{}", "", "no report"),
        (Some(0), b"[]", "", "no report"),
        // As with `--quiet`: it does not say what was skipped.
        (Some(0), br#"{"results": {"failed_checks": []}, "summary": {}}"#, "", "cannot parse"),
    ];
    for (exit_code, stdout, stderr, expected) in ends {
        let said = (CHECKOV.findings)(&Ended { exit_code, stdout, stderr: stderr.as_bytes() }, "/code");
        assert!(said.as_ref().is_err_and(|reason| reason.contains(expected)), "{expected}: {said:?}");
    }
}

#[test]
fn a_report_that_was_cut_anywhere_is_an_error() {
    let end = FINDINGS.trim_ascii_end().len();
    for length in 0..end {
        assert!(read(1, &FINDINGS[..length], "").is_err(), "{length} of {end} bytes");
    }
}

#[test]
fn lines_before_the_report_are_passed_over() {
    let mut stdout = b"DeprecationWarning: ssl.wrap_socket() is deprecated\n\n".to_vec();
    stdout.extend(FINDINGS);
    assert_eq!(read(1, &stdout, ""), read(1, FINDINGS, ""));
}

#[test]
fn a_check_that_crashed_blocks_though_no_report_names_it() {
    let stderr = "2026-12-24 16:50:33,955 [MainThread  ] [ERROR]  Failed to run check CKV_AWS_27 on \
                  /child/main.tf:aws_sqs_queue.jobs\nTraceback (most recent call last):\nValueError: odd input\n\
                  2026-12-24 16:50:33,955 [MainThread  ] [ERROR]  Failed to create report for terraform framework\n";
    let findings = read(0, NONE, stderr).expect("a report");
    assert_eq!(
        findings.iter().map(short).collect::<Vec<_>>(),
        [
            ("CKV_AWS_27", Severity::Block, Some("aws_sqs_queue.jobs"), None, None),
            ("scanner-error", Severity::Block, None, None, None),
        ]
    );
    assert_eq!(findings[0].message, "This check crashed on child/main.tf");
}

#[test]
fn values_of_the_code_are_in_no_finding_and_in_no_error() {
    let report = String::from_utf8(FINDINGS.to_vec()).expect("UTF-8");
    let with_value = report
        .replace("\"evaluated_keys\": [", "\"entity\": {\"password\": \"hunter2\"}, \"evaluated_keys\": [");
    assert!(with_value.contains("hunter2"));
    assert!(!format!("{:?}", read(1, with_value.as_bytes(), "")).contains("hunter2"));
    let broken = report.replace("\"check_result\": {", "\"check_result\": \"hunter2\", \"was\": {");
    let said = read(1, broken.as_bytes(), "").expect_err("no report");
    assert!(!said.contains("hunter2"), "{said}");
}
