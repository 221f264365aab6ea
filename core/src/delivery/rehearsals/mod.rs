//! Rehearses a provider or tool upgrade: one background run per workspace plans it as it is and upgraded.
//!
//! Invariants: a rehearsal writes only its own rows and runs, which no status or default list reads. A workspace has no new
//! changes only if its executor reported so, and the server has no doubt about its run.
//!
//! The runs belong to the real workspaces, whose state and credentials they need. A new query for a workspace's latest run
//! must exclude the trigger `rehearsal`, as `branch_runs` does.
//!
//! The server does not ask a registry whether the version exists, because mirrors, tokens and networks belong to executors.
//! Instead, one run at a time starts in each pool until one has installed the version.

mod model;
mod rules;
pub mod runs;
pub mod service;
mod store;

pub use model::{
    NewRehearsal, Rehearsal, RehearsalPreview, RehearsalResult, RehearsalStatus, RehearsedWorkspace,
};
