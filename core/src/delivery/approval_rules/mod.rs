//! Approval rules: who must approve which plans. Without any, one person who may approve is enough, whoever asked for the run.
//!
//! Invariants: a person counts once, however often and by whichever key they approve. Every rule that fits a plan must be met.
//! A plan that provably changes nothing needs none of them.

mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

pub use model::{ApprovalRule, NewApprovalRule, RuleState, Vote, Weekday, Window};
#[expect(deprecated, reason = "a released path")]
pub use rules::standing;
pub use rules::{Moment, applies, turned_away};
