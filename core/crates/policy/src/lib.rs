//! Rego policies over the JSON of a plan, evaluated by conftest.
//!
//! Policies are tenants' code. conftest runs them in a process with resource limits and without network, file or environment
//! functions, and with the run's fixed time. All policies normally share one process, each under its own root in `data`. If that process fails,
//! they are evaluated in smaller groups until the failure belongs to one package.
//!
//! Invariants: a policy that could not be evaluated is in `errors`, and one that did not get its input is reported
//! as such: neither is silently without findings. No policy sees or changes another; the caller waits no longer than
//! [`Limits::seconds`].
//!
//! The process is shared because each call costs about 2 seconds on a plan of 14 MB. An interpreter in Rust was faster than
//! conftest, but silently missed violations.

mod annotations;
mod applicability;
mod bundled;
mod calls;
mod collector;
mod detection;
mod engine;
mod evaluation;
mod findings;
mod functions;
mod gatekeeper;
mod input;
mod inspection;
mod limits;
mod model;
mod prepared;
mod process;
mod products;
mod program;
mod references;
mod required_data;
mod results;
mod rewriting;
mod samples;
mod sandbox;
mod syntax;
#[cfg(test)]
mod tests;
mod tokens;
mod verification;

pub use bundled::bundled;
pub use calls::{check, evaluate, verify};
pub use detection::{Detected, detect};
pub use engine::{Engine, EngineError};
pub use gatekeeper::is_gatekeeper_file;
pub use limits::Limits;
pub use model::{
    Checked, Evaluation, Finding, Policy, PolicyError, PolicyWarning, Report, Request, RuleName, Severity,
    SourceFile, TestOutcome, TestResult,
};
pub use model::{Unapplied, UnappliedEffect};
pub use products::policy_lists::is_policy_list;
pub use samples::plan_of;
