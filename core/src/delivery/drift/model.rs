//! Drift reports as plain data. The API shows them with their verdicts; see `views`.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::plans::DriftType;
use crate::targets::workspaces::DriftStatus;

/// Which workspaces a summary lists. A workspace must meet every condition.
#[derive(Clone, Copy, Debug, Default)]
pub struct DriftFilter {
    /// Exactly this status.
    pub status: Option<DriftStatus>,
    /// Only workspaces whose status may be outdated, or only the others.
    pub stale: Option<bool>,
    /// At least one resource has this kind of drift.
    pub drift_type: Option<CountedDrift>,
}

/// The kinds of drift that make a workspace drifted.
#[derive(Clone, Copy, Debug, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the variants are fields of DriftCounts")]
pub enum CountedDrift {
    Modified,
    Deleted,
    Mismatch,
}

/// Number of resources by kind of drift.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftCounts {
    /// Resources that were changed outside Terraform, and that the next apply would change.
    pub modified: i64,
    /// Resources that were deleted outside Terraform.
    pub deleted: i64,
    /// Resources with other planned changes: the code and the state disagree.
    pub mismatch: i64,
    /// Unmanaged assets in the same account and region, or else in the regions of its state's resources. They do not make
    /// a workspace drifted.
    pub untracked: i64,
}

/// The drift status of one workspace.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = WorkspaceDriftRecord)]
pub struct WorkspaceDrift {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub workspace_name: String,
    /// Its environment.
    pub environment: String,
    /// Its region.
    pub region: String,
    /// Result of the latest successful check or full apply, whatever its age.
    pub drift_status: DriftStatus,
    /// What that check found.
    pub counts: DriftCounts,
    /// When that check ran.
    pub checked_at: Option<DateTime<Utc>>,
    /// The run that made the check.
    pub run_id: Option<RunId>,
    /// Why the result is missing or may be outdated.
    pub stale_reason: Option<String>,
    /// Whether a check is requested or in progress.
    pub is_checking: bool,
}

/// The latest drift report of a workspace.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = DriftReportRecord)]
pub struct DriftReport {
    /// Status and counts.
    #[serde(flatten)]
    pub workspace: WorkspaceDrift,
    /// Whether `drift_status` is `drifted`.
    pub has_drift: bool,
    /// The resources, by address.
    pub resources: Vec<DriftFinding>,
    /// Whether `resources` is incomplete. The counts are always exact.
    pub is_truncated: bool,
}

/// A resource in a drift report.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftFinding {
    /// Resource address.
    pub address: String,
    /// Resource type.
    #[serde(rename = "type")]
    pub kind: String,
    /// Provider source address.
    pub provider: String,
    /// Kind of drift.
    pub drift_type: DriftType,
    /// What the next apply would do, such as `update` or `create`.
    pub planned_action: String,
    /// Paths of the attributes that differ. Their values are in the run's plan.
    pub attributes: Vec<String>,
    /// When a check first found this drift.
    pub detected_at: DateTime<Utc>,
}

/// Drift across workspaces.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = DriftSummaryRecord)]
pub(crate) struct DriftSummary {
    /// Sums over all workspaces. Each untracked asset is counted once.
    pub totals: DriftCounts,
    /// Number of workspaces.
    pub workspaces_total: i64,
    /// Workspaces whose latest successful check found drift.
    pub workspaces_drifted: i64,
    /// Workspaces without a successful check.
    pub workspaces_unknown: i64,
    /// Workspaces whose result may be outdated.
    pub workspaces_stale: i64,
    /// Workspaces whose check is requested or in progress.
    pub workspaces_checking: i64,
    /// One page of workspaces, newest first.
    pub by_workspace: Vec<WorkspaceDrift>,
    /// Pass as `cursor` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<Uuid>,
}

/// The result of requesting a fleet-wide drift check.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = FleetDriftScanRecord)]
pub struct FleetDriftScan {
    /// Workspaces that will be checked.
    pub requested: i64,
    /// Workspaces for which no check starts now.
    pub skipped: i64,
    /// IDs of the workspaces that will be checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workspace_ids: Option<Vec<WorkspaceId>>,
}

/// Number of workspaces by drift status, in all active business units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DriftFleetCounts {
    /// Workspaces whose latest successful check found no drift.
    pub clean: i64,
    /// Workspaces whose latest successful check found drift.
    pub drifted: i64,
    /// Workspaces without a successful check.
    pub unknown: i64,
    /// Workspaces of any status whose result may be outdated.
    pub stale: i64,
}
