//! Runs: one pass of a command over a workspace.
//!
//! Invariants: a status changes only along [`RunStatus::next`], by one guarded statement. At most one run that can
//! change a workspace is active in it. What is applied is what was approved: approval stores a digest of everything
//! that was shown, and applying checks it. A begun apply is never tried again. Anything unreadable is *not* "no
//! changes".

mod model;
pub mod pipeline;
mod rules;

#[cfg(feature = "store")]
pub mod approvals;
#[cfg(feature = "store")]
pub mod artifacts;
#[cfg(feature = "store")]
pub mod chart_logins;
#[cfg(feature = "store")]
pub mod comments;
#[cfg(feature = "store")]
mod comments_store;
#[cfg(feature = "store")]
pub mod downloads;
#[cfg(feature = "store")]
mod drift;
#[cfg(feature = "store")]
mod ending;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod gates;
#[cfg(feature = "store")]
mod insertion;
#[cfg(feature = "store")]
pub mod locks;
#[cfg(feature = "store")]
pub mod logs;
#[cfg(feature = "store")]
pub(crate) mod ordered;
#[cfg(feature = "store")]
mod ordered_store;
#[cfg(feature = "store")]
pub mod plans;
#[cfg(feature = "store")]
mod reading;
#[cfg(feature = "store")]
pub mod reports;
#[cfg(feature = "store")]
pub mod retention;
#[cfg(feature = "store")]
mod revisions;
#[cfg(feature = "store")]
pub mod scheduled;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub mod steps;
#[cfg(feature = "store")]
mod steps_store;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod sweeps;
#[cfg(feature = "store")]
mod sweeps_store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;
#[cfg(feature = "store")]
pub mod touched;
#[cfg(feature = "store")]
pub mod variables;
#[cfg(feature = "store")]
mod waiting;

pub use crate::formats::plans::{PlanSummary, summarise};
pub use crate::formats::runs::{RunOptions, RunStatus, lifecycle};
pub use crate::targets::variables::RunVariable;
#[cfg(feature = "store")]
pub use error::RunError;
pub use model::{
    ArtifactName, ArtifactView, BreakGlass, EndReason, LogPage, NewRun, Run, RunFilter, Step, StepPhase,
    Waiting,
};
pub use pipeline::steps_of;
pub use rules::{ApprovalFacts, approval_digest, has_changes};
