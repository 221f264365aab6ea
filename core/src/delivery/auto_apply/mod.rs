//! Auto-apply rules: an admin's standing approval of plans that stay within limits.
//!
//! `runs::decision` evaluates them, for runs and for dry runs. The rules that exist when a plan is stored decide about it.
//! The rule that approved it is asked again before the apply begins, which can be hours later if the rule has a time window.
//!
//! A waived or baselined finding counts as passed, because it is a standing decision. A plan that lists drift needs a user,
//! or a rule would revert changes without the limits of drift repair. The head of the branch is the newest commit that a
//! sync has seen, because no transaction waits for Git.

pub(crate) mod allowances;
#[cfg(feature = "store")]
mod error;
mod model;
pub mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

#[cfg(feature = "store")]
pub use error::AutoApplyError;
pub use model::{
    AutoApplyDryRun, AutoApplyOutcome, AutoApplyRule, AutoApplyRuleChange, AutoApplyVerdict,
    AutomaticApproval, AutomaticKind, AutomaticRefusal, NewAutoApplyRule,
};
