//! Read-only summaries that combine several domains: a workspace with its latest run, and what needs attention in a
//! business unit.
//!
//! Invariants: the number of queries does not depend on the number of rows. A workspace-scoped API key learns nothing
//! about other workspaces.

mod model;
pub mod service;
mod store;

pub use model::{HaltedRollout, LastRun, OverviewCounts, Sample, UnitOverview, WorkspaceView};
