//! The drift responses of the API.

use chrono::{DateTime, Utc};
use plumbline_core::delivery::drift::additions::WorkspaceAdditions;
use plumbline_core::delivery::drift::repairs::DriftRepair;
use plumbline_core::delivery::drift::{
    DriftBasis, DriftCounts, DriftFinding, DriftVerdict, FleetDriftScan, FleetDriftVerdict, SkippedWorkspace,
    WorkspaceDrift,
};
use plumbline_core::targets::workspaces::DriftStatus;
use serde::Deserialize;

/// The drift status of one workspace.
#[derive(Deserialize)]
pub(super) struct Row {
    #[serde(flatten)]
    pub(super) drift: WorkspaceDrift,
    pub(super) verdict: DriftVerdict,
    pub(super) is_untracked_known: bool,
}

impl Row {
    /// Whether a check has had a usable result, at or after `since` if that is set.
    pub(super) fn was_checked(&self, since: Option<DateTime<Utc>>) -> bool {
        let examined = self.verdict.examined.as_ref();
        let is_new = since.is_none_or(|since| {
            examined.is_some_and(|last| last.by == DriftBasis::Check && last.at >= since)
        });
        is_new && self.drift.drift_status != DriftStatus::Unknown && self.drift.stale_reason.is_none()
    }
}

/// The report of one workspace.
#[derive(Deserialize)]
pub(super) struct Report {
    #[serde(flatten)]
    pub(super) row: Row,
    pub(super) resources: Vec<DriftFinding>,
    pub(super) is_truncated: bool,
    #[serde(default)]
    pub(super) additions: WorkspaceAdditions,
    pub(super) repair: Option<DriftRepair>,
}

/// Totals, and one page of workspaces.
#[derive(Deserialize)]
pub(super) struct Summary {
    pub(super) verdict: FleetDriftVerdict,
    pub(super) totals: DriftCounts,
    pub(super) is_untracked_known: bool,
    pub(super) workspaces_total: i64,
    pub(super) workspaces_checking: i64,
    pub(super) by_workspace: Vec<Row>,
    pub(super) next_cursor: Option<String>,
}

/// The response to a fleet-wide scan.
#[derive(Deserialize)]
pub(super) struct Scan {
    #[serde(flatten)]
    pub(super) counts: FleetDriftScan,
    pub(super) requested_at: DateTime<Utc>,
    pub(super) skipped_workspaces: Vec<SkippedWorkspace>,
}
