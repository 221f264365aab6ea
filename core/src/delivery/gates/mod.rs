//! Gates: what a plan must pass before people are asked: a scan of its code, policies, a budget.
//!
//! Executors evaluate; the control plane decides. Invariants: what cannot be evaluated has not passed. A run is judged by the
//! modes that its attempt was given, and once more by those of its unit when it is approved and when its apply begins. The
//! digest of all results is part of what an approval binds to.

#[cfg(feature = "store")]
pub mod baselines;
#[cfg(feature = "store")]
pub(crate) mod charts;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub(crate) mod terms;
#[cfg(feature = "store")]
pub mod waivers;

pub use crate::formats::gates::*;
#[cfg(feature = "store")]
pub use error::GateError;
