//! Short tasks that evaluate tenants' Rego: validation of a saved version, tests against a plan, and unit tests.

use std::io::Write;

use plumbline_core::Deps;
use plumbline_core::delivery::gates::Severity;
use plumbline_core::delivery::policies::tasks::{
    load_input, postpone_check, record_check, to_check, to_test, to_verify,
};
use plumbline_core::delivery::policies::{Candidate, CheckStatus, PolicyCheck, TestInput};
use plumbline_core::formats::text::truncate;
use plumbline_core::formats::text_files::normalize;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_policy::{
    Engine, EngineError, Finding, Limits, Policy, Report, Request, TestOutcome, TestResult, UnappliedEffect,
};
use serde_json::{Value, json};

/// The most findings, and the most warnings, in a task's result, whose size is limited.
const ENTRIES_MAX: usize = 200;
const MESSAGE_CHARS_MAX: usize = 2_000;
/// The part of a Lambda function's memory that conftest cannot use.
const OWN_MEMORY_MIB: u64 = 128;

/// Shorter than the time that this function has, and room for it beside the worker.
fn limits() -> Limits {
    let mut limits = Limits { seconds: 60, ..Limits::default() };
    // Lambda kills the whole function at its memory size, and the task would be retried without a reason.
    let function_mib = std::env::var("AWS_LAMBDA_FUNCTION_MEMORY_SIZE").ok();
    if let Some(function_mib) = function_mib.and_then(|size| size.parse::<u64>().ok()) {
        limits.memory_bytes = limits.memory_bytes.min(function_mib.saturating_sub(OWN_MEMORY_MIB) << 20);
    }
    limits
}

/// Validates a saved version. An invalid policy is a result; an unavailable engine postpones the task.
pub(crate) async fn check(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let policy = unnamed(&to_check(deps, task).await?);
    let checked = match with_engine(move |engine| engine.check(&policy)).await? {
        Ok(checked) => checked,
        Err(cause) => return Err(postpone_check(deps, task, &cause).await),
    };
    let check = match checked {
        Ok(checked) => PolicyCheck { status: CheckStatus::Passed, reason: None, warnings: checked.warnings },
        Err(reason) => {
            PolicyCheck { status: CheckStatus::Refused, reason: Some(reason), warnings: Vec::new() }
        }
    };
    record_check(deps, task, &check).await?;
    Ok(json!(check))
}

/// Evaluates policies against a plan.
pub(crate) async fn test(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (asked, candidates) = to_test(deps, task).await?;
    let input = load_input(deps, task, &asked).await?;
    let mut policies: Vec<Policy> = candidates.into_iter().map(policy).collect();
    if asked.bundled {
        policies.extend(plumbline_policy::bundled(plumbline_policy::Severity::Block));
    }
    // Only its owner can read the file, and it is deleted when the evaluation ends.
    let file = tempfile::NamedTempFile::new()
        .and_then(|mut file| file.write_all(&input.json).map(|()| file))
        .map_err(|error| FailedAttempt::Retry(format!("the plan could not be written: {error}")))?;
    let facts = asked.facts;
    let report = with_engine(move |engine| {
        engine.evaluate(&Request { input: file.path(), facts: &facts, policies: &policies })
    });
    // A user is waiting, and a retry would not install the engine.
    let report = report.await?.map_err(|cause| FailedAttempt::Permanent(input.sensitive.scrub(&cause)))?;
    Ok(test_result(&report, &input))
}

/// The result of a policy test. Every text that a policy can influence is masked, because the result is stored.
fn test_result(report: &Report, input: &TestInput) -> Value {
    let (evaluation, sensitive) = (&report.evaluation, &input.sensitive);
    let blocks = |finding: &Finding| finding.severity == plumbline_policy::Severity::Block;
    let findings = evaluation.findings.iter().take(ENTRIES_MAX).map(|finding| scrubbed(finding, input));
    let errors = evaluation.errors.iter();
    let errors =
        errors.map(|error| json!({ "policy": error.policy, "reason": sensitive.scrub(&error.reason) }));
    let unapplied = |effect| report.unapplied.iter().filter(move |one| one.effect == effect);
    let blocking = unapplied(UnappliedEffect::Blocks).take(ENTRIES_MAX);
    let blocking =
        blocking.map(|one| json!({ "policy": one.policy, "reason": sensitive.scrub(&one.reason) }));
    let errors: Vec<Value> = errors.chain(blocking).collect();
    let warnings = report.warnings.iter().map(|one| (&one.policy, &one.text));
    let warnings = warnings
        .chain(unapplied(UnappliedEffect::OtherKindOfRun).map(|one| (&one.policy, &one.reason)))
        .take(ENTRIES_MAX)
        .map(|(policy, text)| json!({ "policy": policy, "text": sensitive.scrub(text) }));
    json!({
        "ok": errors.is_empty() && !evaluation.findings.iter().any(blocks),
        "rules_evaluated": evaluation.rules_evaluated,
        "findings_total": evaluation.findings.len(),
        "findings": findings.collect::<Vec<_>>(),
        "errors": errors,
        "warnings": warnings.collect::<Vec<_>>(),
        "plan_redacted": input.is_redacted,
    })
}

fn scrubbed(finding: &Finding, input: &TestInput) -> Value {
    let mut shown = json!(finding);
    for field in ["guideline", "metadata"] {
        input.sensitive.scrub_json(&mut shown[field]);
    }
    let message = input.sensitive.scrub(&finding.message);
    shown["message"] = json!(truncate(&message, MESSAGE_CHARS_MAX));
    shown["resource"] = json!(finding.resource.as_deref().map(|resource| input.scrub_resource(resource)));
    shown
}

/// Runs the unit tests of a policy: `ok`, and how each of them ended.
pub(crate) async fn verify(task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let asked = to_verify(task)?;
    let policy = unnamed(&asked.rego).with_tests(normalize(&asked.tests_rego));
    let verified =
        with_engine(move |engine| engine.verify(&policy)).await?.map_err(FailedAttempt::Permanent)?;
    Ok(match verified {
        Ok(tests) => json!({
            "ok": tests.iter().all(|test| test.outcome == TestOutcome::Passed),
            "tests": tests.iter().map(shown).collect::<Vec<_>>(),
        }),
        Err(reason) => json!({ "ok": false, "reason": reason, "tests": [] }),
    })
}

fn shown(result: &TestResult) -> Value {
    let (outcome, reason) = match &result.outcome {
        TestOutcome::Passed => ("passed", None),
        TestOutcome::Failed => ("failed", None),
        TestOutcome::Error(reason) => ("error", Some(reason)),
    };
    json!({ "package": result.test.package, "name": result.test.name, "outcome": outcome, "reason": reason })
}

fn policy(candidate: Candidate) -> Policy {
    let severity = match candidate.severity {
        Severity::Block => plumbline_policy::Severity::Block,
        Severity::Warn => plumbline_policy::Severity::Warn,
        Severity::Info => plumbline_policy::Severity::Info,
    };
    Policy::new(candidate.name, severity, normalize(&candidate.rego))
}

fn unnamed(rego: &str) -> Policy {
    Policy::new("policy", plumbline_policy::Severity::Block, normalize(rego))
}

/// Calls the engine on a blocking thread. The inner error says why the engine is unavailable.
async fn with_engine<T: Send + 'static>(
    work: impl FnOnce(&Engine) -> Result<T, EngineError> + Send + 'static,
) -> Result<Result<T, String>, FailedAttempt> {
    // conftest may use 1 GiB, and a server runs many tasks in one container.
    static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let turn = TURN.lock().await;
    let work = move || {
        let _turn = turn;
        Engine::find(limits()).and_then(|engine| work(&engine)).map_err(|error| error.to_string())
    };
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|_| FailedAttempt::Retry("the policy evaluation crashed".into()))
}
