//! Read-only summaries that combine several domains: a workspace with its latest run and its health, what needs
//! attention in a business unit, and the runs that await a user's approval.
//!
//! Invariants: the number of queries does not depend on the number of workspaces. A workspace-scoped API key learns
//! nothing about other workspaces.

pub mod approvals;
mod evidence;
pub mod health;
pub mod last_runs;
pub mod lists;
mod model;
mod rules;
pub mod service;
mod status;
mod store;

pub use model::{AssessedWorkspace, Assessment, FleetHealth, Health, HealthReason, HealthStatus};
pub use model::{HaltedRollout, LastRun, OverviewCounts, Sample, UnitOverview, WorkspaceView};
pub use status::{WorkspaceCondition, WorkspaceStatus, WorkspaceStatusCode};
