//! The self-test behind `plumb doctor --deep`: a real executor, launched like any other, checks what every run needs.
//!
//! Invariants: an installation has at most one self-test. It consists of a hidden workspace, whose state lock is
//! checked, and a task that no list shows. A check without a result is never reported as passed.
//!
//! It is not a run, because a run needs a repository, locks only during an apply, and appears in lists and notifications.
//! Verdicts are derived when they are read, so a missing worker or reconciler cannot keep the test from ending.

mod model;
mod remedies;
mod rules;
pub mod service;
mod store;
#[cfg(test)]
mod tests;

pub use model::{CheckStatus, CurrentSelfTest, NewSelfTest, SelfTest, SelfTestCheck, SelfTestError};
pub(crate) use rules::TIME_LIMIT;
pub(crate) use store::MARKER;
