//! Shortcuts that find the engine themselves. They report a missing engine like any other error; use [`Engine`] to tell
//! the two apart.

use crate::{Checked, Engine, Evaluation, Limits, Policy, PolicyError, Request, TestResult};

/// Evaluates policies. Blocks until that is done, or until a limit is reached.
pub fn evaluate(request: &Request<'_>, limits: &Limits) -> Evaluation {
    match Engine::find(limits.clone()).and_then(|engine| engine.evaluate(request)) {
        Ok(report) => report.evaluation,
        Err(error) => Evaluation {
            errors: vec![PolicyError { policy: None, reason: error.to_string() }],
            ..Evaluation::default()
        },
    }
}

/// Runs the unit tests of a policy. Having none is an error.
pub fn verify(policy: &Policy, limits: &Limits) -> Result<Vec<TestResult>, String> {
    Engine::find(limits.clone())
        .and_then(|engine| engine.verify(policy))
        .map_err(|error| error.to_string())?
}

/// Validates a policy before it is used. The error says why it cannot be used.
pub fn check(policy: &Policy, limits: &Limits) -> Result<Checked, String> {
    Engine::find(limits.clone()).and_then(|engine| engine.check(policy)).map_err(|error| error.to_string())?
}
