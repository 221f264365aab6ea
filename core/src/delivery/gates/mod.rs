//! Gates: what a plan must pass before people are asked: a scan of its code, policies, a budget.
//!
//! Executors evaluate; the control plane decides. Invariants: what cannot be evaluated has not passed. A run is judged by the
//! modes that its attempt was given, and once more by those of its unit when it is approved and when its apply begins. The
//! digest of all results is part of what an approval binds to.

mod accepted;
#[cfg(feature = "store")]
pub mod baselines;
#[cfg(feature = "store")]
mod error;
mod partial;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(test)]
mod tests;
#[cfg(feature = "store")]
pub mod waivers;

pub use crate::formats::gates::{
    Finding, FindingCounts, GateKind, GateMode, GateModes, GateReport, GateResult, Severity, Verdict, Waived,
    Waiver,
};
pub use accepted::{Acceptable, BaselineChange, BaselineFinding, baseline_key, exempt, is_blocking};
#[cfg(feature = "store")]
pub use error::GateError;
pub use partial::conclude_partly;
pub use rules::{FINDINGS_MAX, Refused, conclude, missing, refused, refused_now, waive};
