//! Approval rules: who must approve which plans. Without any, one user who may approve is enough, whoever started the run.
//!
//! Invariants: a user counts once, however often and with whichever key they approve. Every matching rule must be met.
//! Votes are counted against the current rules, teams, roles and grants. A team without members never means "any user".
//! Only `selectors::Restriction` decides which workspaces a rule covers. A plan that provably changes nothing needs no approval.

#[cfg(feature = "store")]
mod approvers;
mod demands;
mod hours;
mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;
mod view;
#[cfg(feature = "store")]
mod votes;
#[cfg(feature = "store")]
mod waiting;
pub(crate) mod windows;

pub use hours::{Hours, OtherHours, TimedRule};
pub use model::{ApprovalRule, NewApprovalRule, RuleState, Vote, Weekday, Window};
pub use rules::{Moment, applies};
pub use view::{ApprovalRuleChange, ApprovalRuleView, RuleStanding};
