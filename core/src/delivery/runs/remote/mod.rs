//! Runs as clients of the HCP Terraform API see them. The use cases are in `service::remote`.
//!
//! Terraform derives its exit code from the run's status once the log has ended. So a log ends only after that status has
//! committed, and a run that did not do its work is never reported with a status that exits 0. A byte that was served
//! keeps its offset, also when an attempt is retried.

mod model;
mod rules;
pub mod summaries;
#[cfg(test)]
mod tests;
pub mod transcripts;

pub use model::{PhaseStatus, RemoteOptions, RemoteRequest, RemoteRun, RemoteStatus};
pub(crate) use rules::offers_confirmation;
pub use rules::{has_changes, is_confirmable, is_unconfirmed, phase_status, status};
