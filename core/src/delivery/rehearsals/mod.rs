//! Rehearses a provider or tool upgrade: one background run per workspace plans it as it is and upgraded.
//!
//! Invariants: a rehearsal writes only its own rows and runs, which no status or default list reads. A workspace has no new
//! changes only if its executor reported so, and the server has no doubt about its run.

mod model;
mod rules;
pub mod runs;
pub mod service;
mod store;

pub use model::{
    NewRehearsal, Rehearsal, RehearsalPreview, RehearsalResult, RehearsalStatus, RehearsedWorkspace,
};
