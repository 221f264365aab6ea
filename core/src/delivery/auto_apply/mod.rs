//! Auto-apply rules: an admin's standing approval of plans that stay within limits.
//!
//! `runs::decision` evaluates them, for runs and for dry runs. A run is decided once, when its plan is stored, by the rules
//! that exist at that moment.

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
