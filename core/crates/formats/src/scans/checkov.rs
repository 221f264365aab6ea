//! Checkov, as version 3 behaves.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::model::{Code, Ended, OUTPUT_BYTES_MAX, Scanner};
use crate::gates::{Finding, Severity, Waived};
use crate::text::truncate;

/// Checkov.
pub const CHECKOV: Scanner = Scanner {
    program: "checkov",
    environment: &[
        // Else it works in processes of its own, and takes one that was killed for one that had nothing to check.
        ("CHECKOV_PARALLELIZATION_TYPE", "none"),
        // Else it asks PyPI for a newer version of itself.
        ("CKV_SKIP_PACKAGE_UPDATE_CHECK", "true"),
        ("LOG_LEVEL", "ERROR"),
        // It finds downloaded modules in `.terraform/modules/modules.json`, and evaluates them with their arguments.
        ("CHECKOV_EXPERIMENTAL_TERRAFORM_MANAGED_MODULES", "true"),
        // It is given planned code only, so a module whose call it cannot follow must be scanned wherever it is.
        ("CKV_IGNORE_HIDDEN_DIRECTORIES", "false"),
        ("CKV_IGNORED_DIRECTORIES", ""),
    ],
    arguments,
    findings,
};

/// Longest error text that is shown, in characters.
const ERROR_CHARS_MAX: usize = 200;
/// The rule of the finding that no check applied.
pub const NOTHING_CHECKED: &str = "nothing-checked";
/// The rule of a finding about a file that was not read.
pub const UNREADABLE_FILE: &str = "unreadable-file";
/// Marks an internal error in Checkov's log.
const ERROR_MARK: &str = "[ERROR]";

/// Whether Checkov read every file and ran every check. Otherwise another try may have a different result.
pub fn is_complete(ended: &Ended<'_>, findings: &[Finding]) -> bool {
    !String::from_utf8_lossy(ended.stderr).contains(ERROR_MARK)
        && findings.iter().all(|finding| finding.rule != UNREADABLE_FILE)
}

/// The files, relative to `root`, on which at least one check ran. Empty if there is no report.
pub fn checked_files(ended: &Ended<'_>, root: &str) -> BTreeSet<String> {
    let results = reports(ended.stdout).into_iter().flatten().filter_map(|report| report.results);
    let files = results.flat_map(|results| {
        let others = results.failed_checks.into_iter().chain(results.skipped_checks);
        let passed = results.passed_checks.into_iter().filter_map(|check| check.file_abs_path);
        passed.chain(others.map(|check| check.file_abs_path))
    });
    files.map(|file| from_root(&file, root)).collect()
}

/// The rule and resource of each passed check that follows references between resources.
pub fn passed_connections(ended: &Ended<'_>) -> Vec<(String, String)> {
    let results = reports(ended.stdout).into_iter().flatten().filter_map(|report| report.results);
    let connections = results.flat_map(|results| results.passed_checks).filter_map(|check| {
        // Such a check selects one end of the connection by its type.
        let keys = check.check_result?.evaluated_keys;
        let is_connection = keys.as_array()?.iter().any(|key| key == "resource_type");
        check.check_id.zip(check.resource).filter(|_| is_connection)
    });
    connections.collect()
}

/// The arguments for a directory that contains a plan as JSON.
pub fn plan_arguments(directory: &str) -> Vec<String> {
    framework_arguments(directory, &["terraform_plan"])
}

fn arguments(directory: &str, code: Code) -> Vec<String> {
    let frameworks: &[&str] = match code {
        // The first does not read `.tf.json`.
        Code::Terraform => &["terraform", "terraform_json"],
        Code::Manifests => &["kubernetes"],
    };
    framework_arguments(directory, frameworks)
}

fn framework_arguments(directory: &str, frameworks: &[&str]) -> Vec<String> {
    // One word, not two: after `--directory DIR` Checkov takes settings from a file in there, which could switch off every
    // check and name Python to run.
    let mut arguments = vec![format!("--directory={directory}")];
    arguments.extend(frameworks.iter().map(|framework| format!("--framework={framework}")));
    // Not `--quiet`: it leaves out what the code skips, and which files could not be read.
    let others = ["--output=json", "--compact", "--skip-download", "--download-external-modules=false"];
    arguments.extend(others.map(str::to_owned));
    arguments
}

#[derive(Deserialize)]
struct ReportJson {
    #[serde(default)]
    check_type: String,
    results: Option<ResultsJson>,
    /// At the top only where there was nothing to check.
    checkov_version: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct ResultsJson {
    passed_checks: Vec<PassedJson>,
    failed_checks: Vec<CheckJson>,
    skipped_checks: Vec<CheckJson>,
    parsing_errors: Vec<String>,
}

#[derive(Deserialize)]
struct PassedJson {
    check_id: Option<String>,
    check_result: Option<CheckResultJson>,
    file_abs_path: Option<String>,
    resource: Option<String>,
}

#[derive(Deserialize)]
struct CheckJson {
    check_id: String,
    check_name: Option<String>,
    check_result: CheckResultJson,
    file_abs_path: String,
    file_line_range: Option<Vec<i64>>,
    resource: String,
    severity: Option<String>,
    guideline: Option<String>,
}

#[derive(Deserialize)]
struct CheckResultJson {
    suppress_comment: Option<String>,
    #[serde(default)]
    evaluated_keys: serde_json::Value,
}

fn findings(ended: &Ended<'_>, root: &str) -> Result<Vec<Finding>, String> {
    let said = || {
        let text = String::from_utf8_lossy(ended.stderr);
        let last = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no error output");
        truncate(last.trim(), ERROR_CHARS_MAX)
    };
    match ended.exit_code {
        Some(0 | 1) => {}
        Some(code) => return Err(format!("checkov exited with code {code}: {}", said())),
        None => return Err("checkov was killed".into()),
    }
    // Python ends with 1 after a crash, as Checkov does after a finding, and with 0 if there is no such directory.
    if ended.stdout.trim_ascii().is_empty() {
        return Err(format!("checkov crashed: {}", said()));
    }
    let reports = reports(ended.stdout)?;

    let mut findings = Vec::new();
    let mut checks = 0;
    for report in reports {
        let Some(results) = report.results else { continue };
        checks += results.passed_checks.len() + results.failed_checks.len() + results.skipped_checks.len();
        let is_json = report.check_type == "terraform_json";
        let found = results.failed_checks.into_iter().chain(results.skipped_checks);
        findings.extend(found.map(|check| check.finding(root, is_json)));
        findings.extend(results.parsing_errors.iter().map(|file| unreadable(file, root)));
    }
    if ended.exit_code == Some(1) && findings.iter().all(|finding| finding.waived.is_some()) {
        return Err(format!("checkov failed without reporting a finding: {}", said()));
    }
    findings.extend(String::from_utf8_lossy(ended.stderr).lines().filter_map(logged_error));
    if checks == 0 && findings.is_empty() {
        findings.push(finding(NOTHING_CHECKED, Severity::Info, "No Checkov checks apply to this code"));
    }
    Ok(findings)
}

/// One report, or a list if there are several. Lines before them, such as warnings of Python, are passed over.
fn reports(stdout: &[u8]) -> Result<Vec<ReportJson>, String> {
    if stdout.len() > OUTPUT_BYTES_MAX {
        return Err(format!("checkov wrote more than {} MiB", OUTPUT_BYTES_MAX >> 20));
    }
    let mut rest = stdout;
    while !matches!(rest, [b'{' | b'[', ..]) {
        let end = rest.iter().position(|byte| *byte == b'\n').ok_or("checkov wrote no report")?;
        rest = &rest[end + 1..];
    }
    let reports = if rest[0] == b'[' {
        serde_json::from_slice(rest)
    } else {
        serde_json::from_slice(rest).map(|one| vec![one])
    };
    // The parser's text may quote what it read.
    let reports: Vec<ReportJson> = reports.map_err(|error| {
        format!("cannot parse the checkov report at line {}, column {}", error.line(), error.column())
    })?;
    let is_report = |report: &ReportJson| report.results.is_some() || report.checkov_version.is_some();
    if reports.is_empty() || !reports.iter().all(is_report) {
        return Err("the checkov JSON output contains no report".into());
    }
    Ok(reports)
}

impl CheckJson {
    /// `is_json`: it is about a `.tf.json`, for which Checkov makes addresses up.
    fn finding(self, root: &str, is_json: bool) -> Finding {
        let severity = match self.severity.as_deref() {
            Some("LOW") => Severity::Warn,
            Some("INFO" | "NONE") => Severity::Info,
            // Without an account at its maker Checkov does not know how much a check weighs.
            _ => Severity::Block,
        };
        let line = self.file_line_range.and_then(|lines| lines.first().copied()).filter(|line| *line > 0);
        let file = from_root(&self.file_abs_path, root);
        Finding {
            message: self.check_name.unwrap_or_else(|| self.check_id.clone()),
            rule: self.check_id,
            severity,
            resource: (!is_json).then_some(self.resource),
            place: Some(line.map_or_else(|| file.clone(), |line| format!("{file}:{line}"))),
            guideline: self.guideline,
            waived: self.check_result.suppress_comment.map(|reason| Waived { reason, waiver_id: None }),
        }
    }
}

/// What could not be read may hold any mistake. A waiver lets a file through that only Checkov finds wrong.
fn unreadable(file: &str, root: &str) -> Finding {
    let file = from_root(file, root);
    Finding {
        place: Some(file.clone()),
        ..finding(UNREADABLE_FILE, Severity::Block, &format!("Checkov cannot read {file}"))
    }
}

/// What went wrong inside is in no report and in no exit code, only in a line such as
/// `… [ERROR]  Failed to run check CKV_AWS_27 on /main.tf:aws_sqs_queue.jobs`.
fn logged_error(line: &str) -> Option<Finding> {
    let text = line.split_once(ERROR_MARK)?.1.trim();
    let crashed = || {
        let (rule, place) = text.strip_prefix("Failed to run check ")?.split_once(" on ")?;
        let (file, resource) = place.rsplit_once(':')?;
        let message = format!("This check crashed on {}", file.trim_start_matches('/'));
        Some(Finding { resource: Some(resource.to_owned()), ..finding(rule, Severity::Block, &message) })
    };
    let other = || {
        let text = truncate(text, ERROR_CHARS_MAX);
        finding("scanner-error", Severity::Block, &format!("Checkov reports an error: {text}"))
    };
    Some(crashed().unwrap_or_else(other))
}

pub(super) fn finding(rule: &str, severity: Severity, message: &str) -> Finding {
    Finding {
        rule: rule.to_owned(),
        severity,
        message: message.to_owned(),
        resource: None,
        place: None,
        guideline: None,
        waived: None,
    }
}

fn from_root(file: &str, root: &str) -> String {
    let below = file.strip_prefix(root.trim_end_matches('/')).and_then(|rest| rest.strip_prefix('/'));
    below.unwrap_or(file).to_owned()
}
