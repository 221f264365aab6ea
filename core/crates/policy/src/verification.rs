//! Runs a policy's unit tests with `conftest verify`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use serde::Deserialize;

use crate::process::{Failure, INTERRUPTED};
use crate::program::Program;
use crate::sandbox::Sandbox;
use crate::syntax::Module;
use crate::{Engine, EngineError, RuleName, TestOutcome, TestResult, evaluation, rewriting};

/// conftest's result for one definition of a test. It names only those that fail.
#[derive(Deserialize)]
struct Verdict {
    successes: usize,
    #[serde(default)]
    failures: Vec<Message>,
}

#[derive(Deserialize)]
struct Message {
    msg: String,
}

pub(crate) fn run(
    engine: &Engine,
    program: &Program<'_>,
) -> Result<Result<Vec<TestResult>, String>, EngineError> {
    let timeout = Duration::from_secs(engine.limits.seconds.into());
    let deadline = Instant::now() + timeout;
    let named = |module| tests_of(module).map(move |at| name(module, at));
    let tests: BTreeSet<RuleName> = program.modules.iter().flat_map(named).collect();
    if tests.is_empty() {
        return Ok(Err("the policy has no unit tests; add rules whose names start with test_".into()));
    }
    let failed = match attempt(engine, program, None, deadline)? {
        Ok(failed) => Some(failed),
        Err((Failure::Complained(complaint), _)) if complaint.contains("run test: ") => None,
        Err((_, reason)) => {
            if reason != INTERRUPTED {
                evaluation::require_working(engine, timeout)?;
            }
            return Ok(Err(reason));
        }
    };
    let full_name = |test: &RuleName| format!("{}.{}", test.package, test.name);
    // conftest stops at the first error, so each test then runs by itself. So it does if a failure has an unexpected name.
    let failed =
        failed.filter(|failed| failed.iter().all(|one| tests.iter().any(|test| full_name(test) == *one)));
    let mut results = Vec::new();
    for test in tests {
        let has_failed = match &failed {
            Some(failed) => Ok(failed.contains(&full_name(&test))),
            None => attempt(engine, program, Some(&test), deadline)?.map(|failed| !failed.is_empty()),
        };
        let outcome = match has_failed {
            Ok(true) => TestOutcome::Failed,
            Ok(false) => TestOutcome::Passed,
            Err((_, reason)) => TestOutcome::Error(reason),
        };
        results.push(TestResult { test, outcome });
    }
    Ok(Ok(results))
}

/// The names of the failed tests, or conftest's failure with an explanation.
type Attempt = Result<Vec<String>, (Failure, String)>;

fn attempt(
    engine: &Engine,
    program: &Program<'_>,
    only: Option<&RuleName>,
    deadline: Instant,
) -> Result<Attempt, EngineError> {
    let skip_others = |module: &Module<'_>| {
        let others = tests_of(module).filter(|at| only.is_some_and(|only| name(module, *at) != *only));
        others.map(|at| rewriting::replace(module, at..at + 1, format!("todo_{}", module.text(at)))).collect()
    };
    let mut sandbox = Sandbox::new()?;
    sandbox.add_modules(program, program.modules.iter().map(skip_others).enumerate().collect())?;
    let timeout = deadline.saturating_duration_since(Instant::now());
    let output = match sandbox.add_data(program)? {
        // As in a run, a built-in error leaves its expression undefined.
        Ok(()) => sandbox.run(engine, &["verify", "--show-builtin-errors=false"], None, timeout)?,
        Err(failure) => Err(failure),
    };
    Ok(output.and_then(|output| failed_tests(&output)).map_err(|failure| {
        let reason = sandbox.explain(&failure);
        (failure, reason)
    }))
}

fn failed_tests(output: &[u8]) -> Result<Vec<String>, Failure> {
    let verdicts: Vec<Verdict> = serde_json::from_slice(output).unwrap_or_default();
    if verdicts.iter().all(|verdict| verdict.successes == 0 && verdict.failures.is_empty()) {
        return Err(Failure::Complained("conftest ran no test".into()));
    }
    // The second definition of a test is `data.main.test_x#01`.
    let name = |failure: &Message| {
        failure
            .msg
            .strip_prefix("data.")
            .and_then(|name| name.split('#').next())
            .unwrap_or_default()
            .to_owned()
    };
    Ok(verdicts.iter().flat_map(|verdict| &verdict.failures).map(name).collect())
}

fn tests_of(module: &Module<'_>) -> impl Iterator<Item = usize> {
    module.heads().filter(|at| module.text(*at).starts_with("test_"))
}

fn name(module: &Module<'_>, at: usize) -> RuleName {
    RuleName { package: module.package.join("."), name: module.text(at).to_owned() }
}
