//! The self-test behind `plumb doctor --deep`: a real executor, launched like any other, checks what every run needs.
//!
//! Invariants: an installation has at most one self-test. It consists of a hidden workspace, whose state lock is
//! checked, and a task that no list shows (ADR 29). A check without a result is never reported as passed.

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
