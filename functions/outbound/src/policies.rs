//! Tenants' Rego: a look at what was saved, tests over a plan, unit tests. It is evaluated in a process of its own.

use std::io::Write;

use plumbline_core::Deps;
use plumbline_core::delivery::gates::Severity;
use plumbline_core::delivery::policies::tasks::{record_check, to_check, to_test, to_verify};
use plumbline_core::delivery::policies::{Candidate, CheckStatus, PolicyCheck};
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_policy::{Finding, Limits, Policy, Request, TestOutcome, TestResult};
use serde_json::{Value, json};

/// Findings in the result of a task, which is a row.
const FINDINGS_MAX: usize = 200;

/// Shorter than the time that this function has, and room for it beside the worker.
fn limits() -> Limits {
    Limits { seconds: 60, ..Limits::default() }
}

/// Looks at a saved version. That it is refused is a result, too.
pub(crate) async fn check(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let policy = Policy::new("policy", plumbline_policy::Severity::Block, to_check(deps, task).await?);
    let check = match evaluated(move || plumbline_policy::check(&policy, &limits())).await? {
        Ok(checked) => PolicyCheck { status: CheckStatus::Passed, reason: None, warnings: checked.warnings },
        Err(reason) => {
            PolicyCheck { status: CheckStatus::Refused, reason: Some(reason), warnings: Vec::new() }
        }
    };
    record_check(deps, task, &check).await?;
    Ok(json!(check))
}

/// Evaluates policies over a plan: `ok`, what was found, and what could not be evaluated.
pub(crate) async fn test(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (asked, candidates) = to_test(deps, task).await?;
    let plan = match (&asked.plan_key, &asked.plan_json) {
        (Some(key), _) => {
            let plan = deps.blobs.get(key).await;
            plan.map_err(|error| FailedAttempt::Retry(format!("the plan could not be read: {error}")))?
        }
        (None, plan) => serde_json::to_vec(plan).unwrap_or_default().into(),
    };
    let mut policies: Vec<Policy> = candidates.into_iter().map(policy).collect();
    if asked.bundled {
        policies.extend(plumbline_policy::bundled(plumbline_policy::Severity::Block));
    }
    let facts = asked.facts;
    let evaluation = evaluated(move || {
        let mut file = tempfile::NamedTempFile::new()?;
        file.write_all(&plan)?;
        let request = Request { input: file.path(), facts: &facts, policies: &policies };
        Ok::<_, std::io::Error>(plumbline_policy::evaluate(&request, &limits()))
    });
    let evaluation = evaluation
        .await?
        .map_err(|error| FailedAttempt::Retry(format!("the plan could not be written: {error}")))?;
    let blocks = |finding: &Finding| finding.severity == plumbline_policy::Severity::Block;
    let errors: Vec<Value> = evaluation
        .errors
        .iter()
        .map(|error| json!({ "policy": error.policy, "reason": error.reason }))
        .collect();
    Ok(json!({
        "ok": errors.is_empty() && !evaluation.findings.iter().any(blocks),
        "rules_evaluated": evaluation.rules_evaluated,
        "findings_total": evaluation.findings.len(),
        "findings": evaluation.findings.iter().take(FINDINGS_MAX).collect::<Vec<_>>(),
        "errors": errors,
    }))
}

/// Runs the unit tests of a policy: `ok`, and how each of them ended.
pub(crate) async fn verify(task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let asked = to_verify(task)?;
    let policy =
        Policy::new("policy", plumbline_policy::Severity::Block, asked.rego).with_tests(asked.tests_rego);
    let verified = evaluated(move || plumbline_policy::verify(&policy, &limits())).await?;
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
    Policy::new(candidate.name, severity, candidate.rego)
}

/// Waits for a worker without keeping others from going on.
async fn evaluated<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, FailedAttempt> {
    let work = tokio::task::spawn_blocking(work).await;
    work.map_err(|_| FailedAttempt::Retry("the policy evaluation crashed".into()))
}
