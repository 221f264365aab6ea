//! The estate's graph and trends as plain data.

use chrono::NaiveDate;
use serde::Serialize;

use crate::formats::ids::WorkspaceId;
use crate::orchestration::overviews::{Health, HealthStatus, WorkspaceStatus, WorkspaceStatusCode};

/// Which workspaces the graph shows. All conditions must hold.
#[derive(Clone, Debug, Default)]
pub struct GraphFilter {
    /// This workspace, whatever the other conditions, and those that are upstream or downstream of it.
    pub focus: Option<WorkspaceId>,
    /// The exact environment.
    pub environment: Option<String>,
    /// The health status.
    pub health: Option<HealthStatus>,
    /// The status.
    pub status: Option<WorkspaceStatusCode>,
}

/// Workspaces and the dependencies between them.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct EstateGraph {
    /// Up to 120 workspaces. The nearest to the focused workspace come first, or else those that need attention.
    pub nodes: Vec<EstateNode>,
    /// Up to 300 dependencies between these workspaces.
    pub edges: Vec<EstateEdge>,
    /// Number of workspaces that match the filters.
    pub matching: usize,
    /// Whether a limit left out matching workspaces or dependencies between them.
    pub truncated: bool,
}

/// A workspace in the graph.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct EstateNode {
    /// Workspace ID.
    pub id: WorkspaceId,
    /// Workspace name.
    pub name: String,
    /// Its environment.
    pub environment: String,
    /// Its status.
    pub status: WorkspaceStatus,
    /// Its health.
    pub health: Health,
    /// Number of its dependencies, in either direction, that a filter or a limit left out.
    pub omitted_edges: usize,
}

/// A dependency of one workspace on another.
#[derive(Clone, Copy, Debug, Serialize, utoipa::ToSchema)]
pub struct EstateEdge {
    /// The dependent workspace.
    pub from: WorkspaceId,
    /// The upstream workspace.
    pub to: WorkspaceId,
    /// Whether `depends_on` lists the upstream workspace. Otherwise, that workspace only shares its outputs.
    pub is_ordered: bool,
}

/// Daily figures for a period that ends today.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct EstateTrends {
    /// Every day of the period, oldest first.
    pub days: Vec<EstateDay>,
    /// The approvals of the whole period. Null if there were none.
    pub approvals: Option<ApprovalTimes>,
}

/// The figures of one day.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct EstateDay {
    /// The day, in UTC.
    pub date: NaiveDate,
    /// Null if no run succeeded or failed on this day.
    pub runs: Option<DailyRuns>,
    /// Null if no run was approved on this day.
    pub approvals: Option<ApprovalTimes>,
    /// The day's last sample, or the current figures for today. Null without a sample or without workspaces.
    pub drift: Option<DailyDrift>,
    /// Like `drift`. Null while the inventory has no codification percentage.
    pub coverage: Option<DailyCoverage>,
}

/// The runs that ended on a day, without cancelled, rejected, expired and superseded runs.
#[derive(Clone, Copy, Debug, Serialize, utoipa::ToSchema)]
pub struct DailyRuns {
    /// Runs that ended as `planned` or `applied`.
    pub succeeded: i64,
    /// Runs that failed before an apply began.
    pub failed_plans: i64,
    /// Runs that failed while applying.
    pub failed_applies: i64,
}

/// Approved runs, and the time from the end of a plan to its final approval.
#[derive(Clone, Copy, Debug, Serialize, utoipa::ToSchema)]
pub struct ApprovalTimes {
    /// Runs that a user approved.
    pub by_users: i64,
    /// Runs that Plumbline or a CI job approved, including carry-overs from pull requests. The times exclude them.
    pub automatic: i64,
    /// The median time. Null if no user approved a run.
    pub median_seconds: Option<i64>,
    /// The 90th percentile. Null if no user approved a run.
    pub p90_seconds: Option<i64>,
}

/// Workspaces by drift verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct DailyDrift {
    /// Workspaces with drift.
    pub drifted: i64,
    /// Workspaces in which a current check found no drift.
    pub no_drift: i64,
    /// Workspaces without a current check.
    pub not_checked: i64,
}

/// The terms of the inventory's codification percentage.
#[derive(Clone, Copy, Debug, Serialize, utoipa::ToSchema)]
pub struct DailyCoverage {
    /// Assets that are in a state.
    pub assets_in_state: i64,
    /// All assets, except ignored and service-managed ones. Never 0.
    pub assets: i64,
    /// Whether a scan was failing, overdue or missing, or a state was unreadable.
    pub is_stale: bool,
}

/// What is recorded for each day.
#[derive(Clone, Copy, Debug)]
pub(super) struct Measurement {
    pub(super) drift: DailyDrift,
    pub(super) coverage: Option<DailyCoverage>,
}
