//! What callers ask: starts workers, and makes one answer of what they say.

use std::fs::File;
use std::io::{self, BufWriter, Read, Seek};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::evaluation::Evaluated;
use crate::worker::{Line, MODE, Order, Work};
use crate::{Checked, Evaluation, Limits, Policy, PolicyError, Request, TestResult};

/// What a worker's complaint may be at most; it is looked at, not shown.
const COMPLAINT_BYTES_MAX: u64 = 4096;

/// Evaluates policies. Blocks until that is done, or until a limit is reached.
pub fn evaluate(request: &Request<'_>, limits: &Limits) -> Evaluation {
    let order = Order {
        work: Work::Evaluate,
        input: Some(request.input.to_owned()),
        facts: request.facts.clone(),
        policies: request.policies.to_vec(),
        first: 0,
        limits: limits.clone(),
    };
    let mut evaluation = Evaluation::default();
    let outcomes = match run::<Evaluated>(order) {
        Ok(outcomes) => outcomes,
        Err(reason) => {
            evaluation.errors.push(PolicyError { policy: None, reason });
            return evaluation;
        }
    };
    for (policy, outcome) in request.policies.iter().zip(outcomes) {
        match outcome {
            Ok(evaluated) => {
                evaluation.findings.extend(evaluated.findings);
                evaluation.rules_evaluated += evaluated.rules;
            }
            Err(reason) => {
                evaluation.errors.push(PolicyError { policy: Some(policy.name.clone()), reason });
            }
        }
    }
    evaluation
}

/// Runs the unit tests of a policy. Having none is an error.
pub fn verify(policy: &Policy, limits: &Limits) -> Result<Vec<TestResult>, String> {
    one(Work::Verify, policy, limits)
}

/// Looks at a policy before it is used. The error says why it cannot be.
pub fn check(policy: &Policy, limits: &Limits) -> Result<Checked, String> {
    one(Work::Check, policy, limits)
}

fn one<T: DeserializeOwned>(work: Work, policy: &Policy, limits: &Limits) -> Result<T, String> {
    let order = Order {
        work,
        input: None,
        facts: Value::Null,
        policies: vec![policy.clone()],
        first: 0,
        limits: limits.clone(),
    };
    run(order)?.pop().unwrap_or_else(|| Err("the policy was not evaluated".into()))
}

/// One outcome for each policy, or why there is none for any.
fn run<T: DeserializeOwned>(mut order: Order) -> Result<Vec<Result<T, String>>, String> {
    if order.policies.is_empty() {
        return Err("there are no policies to evaluate".into());
    }
    let deadline = Instant::now() + Duration::from_secs(order.limits.seconds.into());
    let mut outcomes = Vec::with_capacity(order.policies.len());
    while outcomes.len() < order.policies.len() {
        let left = deadline.saturating_duration_since(Instant::now()).as_secs_f64().ceil();
        if left == 0.0 {
            outcomes.push(Err("not evaluated: the total policy time limit was exceeded".into()));
            continue;
        }
        order.first = outcomes.len();
        order.limits.seconds = left as u32;
        let attempt = attempt::<T>(&order).map_err(|error| format!("failed to start a worker: {error}"))?;
        let is_in_policy = attempt.is_in_policy;
        outcomes.extend(attempt.outcomes);
        match attempt.death {
            None if outcomes.len() == order.policies.len() => {}
            None => return Err("the policy worker exited before it finished".into()),
            // The next worker goes on behind the policy that ended this one.
            Some(reason) if is_in_policy => outcomes.push(Err(reason)),
            Some(reason) => return Err(reason),
        }
    }
    Ok(outcomes)
}

struct Attempt<T> {
    outcomes: Vec<Result<T, String>>,
    /// Whether a policy was begun and not ended.
    is_in_policy: bool,
    /// Why the worker ended before it was done.
    death: Option<String>,
}

/// Starts one worker and reads what it said. It talks to files: no pipe can be full, and nobody needs to listen.
fn attempt<T: DeserializeOwned>(order: &Order) -> io::Result<Attempt<T>> {
    let mut request = BufWriter::new(tempfile::tempfile()?);
    serde_json::to_writer(&mut request, order)?;
    let mut request = request.into_inner().map_err(io::IntoInnerError::into_error)?;
    request.rewind()?;
    let (mut said, mut complaints) = (tempfile::tempfile()?, tempfile::tempfile()?);
    let status = Command::new(&order.limits.program)
        .arg(MODE)
        .env_clear()
        .process_group(0)
        .stdin(request)
        .stdout(said.try_clone()?)
        .stderr(complaints.try_clone()?)
        // It ends itself in time: see `crate::worker`.
        .status()?;
    let mut attempt = Attempt { outcomes: Vec::new(), is_in_policy: false, death: None };
    for line in read(&mut said, u64::MAX)?.lines() {
        // Whoever is killed while writing leaves half a line.
        let Ok(line) = serde_json::from_str(line) else { break };
        match line {
            Line::Refused(reason) => {
                attempt.death = Some(reason);
                return Ok(attempt);
            }
            Line::Began => attempt.is_in_policy = true,
            Line::Ended(outcome) => {
                attempt.is_in_policy = false;
                attempt.outcomes.push(outcome);
            }
        }
    }
    if !status.success() {
        let complaint = read(&mut complaints, COMPLAINT_BYTES_MAX)?;
        attempt.death = Some(cause(status, &complaint, &order.limits));
    }
    Ok(attempt)
}

fn read(file: &mut File, bytes_max: u64) -> io::Result<String> {
    file.rewind()?;
    let mut bytes = Vec::new();
    file.take(bytes_max).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// What ended a worker, in words for whoever wrote the policy.
fn cause(status: ExitStatus, complaint: &str, limits: &Limits) -> String {
    let signal = status.signal().and_then(|signal| Signal::try_from(signal).ok());
    match signal {
        Some(Signal::SIGXCPU) => format!("exceeded the CPU time limit of {} s", limits.policy_seconds),
        Some(Signal::SIGALRM) => "interrupted: the total policy time limit was exceeded".into(),
        Some(Signal::SIGXFSZ) => "exceeded the output size limit".into(),
        // The interpreter has no unsafe code: only a full stack faults.
        Some(Signal::SIGSEGV | Signal::SIGBUS) => TOO_DEEP.into(),
        Some(Signal::SIGABRT) if complaint.contains("overflowed its stack") => TOO_DEEP.into(),
        Some(Signal::SIGABRT) if complaint.contains("memory allocation") => {
            format!("exceeded the memory limit of {} MiB", limits.memory_bytes >> 20)
        }
        Some(signal) => format!("evaluation was terminated by {signal}"),
        None => "the Rego interpreter crashed".into(),
    }
}

const TOO_DEEP: &str = "stack overflow: infinite recursion or excessive nesting";
