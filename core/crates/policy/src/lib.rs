//! Rego policies over the JSON of a plan, evaluated where they can do no harm.
//!
//! Policies are tenants' code. They are evaluated by a *worker*: this program again, without an environment, able to open
//! nothing, with limits on memory, computing time and output. It goes through the policies one by one and says where it
//! is, so that whatever ends it (endless recursion, a loop, a kill) is an error of one policy, and the others are
//! evaluated all the same. Invariants: a policy that could not be evaluated is in `errors`, never silently without
//! findings; the caller neither crashes nor waits longer than the worker may run.
//!
//! A program that calls [`evaluate`], [`verify`] or [`check`] must begin its `main` with [`worker_main_if_asked`].

mod bundled;
mod calls;
mod evaluation;
mod functions;
mod inspection;
mod limits;
mod model;
mod modules;
mod samples;
mod syntax;
#[cfg(test)]
mod tests;
mod worker;

pub use bundled::bundled;
pub use calls::{check, evaluate, verify};
pub use limits::Limits;
pub use model::{
    Checked, Evaluation, Finding, Policy, PolicyError, Request, RuleName, Severity, SourceFile, TestOutcome,
    TestResult,
};
pub use samples::plan_of;
pub use worker::worker_main_if_asked;
