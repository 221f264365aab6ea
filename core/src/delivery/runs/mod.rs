//! Runs: one pass of a command over a workspace.
//!
//! Invariants: a status changes only along [`RunStatus::next`], by one guarded statement. At most one run that can
//! change a workspace is active in it. What is applied is what was approved: approval stores a digest of everything
//! that was shown, and applying checks it. A begun apply is never tried again. Anything unreadable is *not* "no
//! changes".

pub mod code;
pub(crate) mod decision;
mod model;
pub(crate) mod origin;
pub mod pipeline;
pub mod progress;
pub mod remote;
mod rules;
pub mod verdicts;
mod view;

#[cfg(feature = "store")]
mod comment;
#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;

pub use crate::formats::plans::{PlanSummary, summarise};
pub use crate::formats::runs::{RunOptions, RunStatus, lifecycle};
pub use crate::targets::variables::RunVariable;
#[cfg(feature = "store")]
pub use error::RunError;
pub use model::{
    ArtifactName, ArtifactView, BreakGlass, CarryOver, EndReason, LogPage, NewRun, Run, RunFilter, Step,
    StepPhase, Waiting,
};
pub use pipeline::steps_of;
pub use rules::{ApprovalFacts, approval_digest, has_changes};
#[cfg(feature = "store")]
pub use service::module_credentials;
#[cfg(feature = "store")]
pub use service::notices;
#[cfg(feature = "store")]
pub use service::records::compression;
#[cfg(feature = "store")]
pub use service::{
    approvals, artifacts, baselines, chart_logins, comments, costs, downloads, gates, locks, logs, plans,
    reports, retention, scan_results, scheduled, steps, sweeps, touched, variables, views,
};
#[cfg(feature = "store")]
pub(crate) use service::{automatic, bases, batches, carry_over, followers, ordered, repairs};
pub use view::{CostChange, RunAction, RunActions, RunPullRequest, RunView};
