//! Drift verdicts, and the API responses that add them to reports, summaries and scans.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{DriftCounts, DriftReport, FleetDriftScan, WorkspaceDrift};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::text::words;

words! {
    /// The outcome of a drift verdict.
    DriftOutcome {
        /// A recent check found no drift, and its inputs have not changed since.
        Confirmed => "confirmed",
        /// Drift was found and has not been resolved.
        Problem => "problem",
        /// Neither is known.
        NotChecked => "not_checked",
    }
}

words! {
    /// The kind of run that compared a workspace with its infrastructure.
    DriftBasis {
        /// A drift check.
        Check => "check",
        /// A full apply.
        Apply => "apply",
    }
}

/// What is known about a workspace's drift now.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftVerdict {
    /// The outcome.
    pub outcome: DriftOutcome,
    /// The reason for the outcome: `no_drift`, `partly_checked`, `drifted`, `matched_at_last_apply`, `never_checked`,
    /// `stale`, `skipped`, `inputs_changed` or `too_old`. Later releases can add codes.
    pub code: String,
    /// The verdict as text, including the age of the result.
    pub summary: String,
    /// The latest successful comparison. Null if there is none.
    pub examined: Option<DriftExamined>,
}

/// What a drift result is based on.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftExamined {
    /// The kind of run.
    pub by: DriftBasis,
    /// When its plan compared the code with the infrastructure.
    pub at: DateTime<Utc>,
    /// The run. Null if it was not recorded.
    pub run_id: Option<RunId>,
    /// The commit that it planned.
    pub commit_sha: Option<String>,
    /// The SHA-256 checksum of the uploaded code that it planned instead of a commit.
    pub upload_sha256: Option<String>,
    /// The serial of the state that it planned against.
    pub state_serial: Option<i64>,
}

/// The drift verdict for a set of workspaces.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct FleetDriftVerdict {
    /// `problem` if any workspace has drift; `confirmed` only if every workspace is confirmed.
    pub outcome: DriftOutcome,
    /// The verdict as text.
    pub summary: String,
    /// Workspaces with the outcome `confirmed`.
    pub confirmed: usize,
    /// Workspaces with the outcome `problem`.
    pub problem: usize,
    /// Workspaces with the outcome `not_checked`.
    pub not_checked: usize,
    /// Workspaces without scheduled checks.
    pub unscheduled: usize,
    /// Says that scheduled checks are off, and how to turn them on. Null if `unscheduled` is 0.
    pub schedule_notice: Option<String>,
}

/// How far a workspace's drift report can be relied on.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftAssessment {
    /// What is known now. Unlike `drift_status`, it considers the age of the result and changes to its inputs.
    pub verdict: DriftVerdict,
    /// Whether `counts.untracked` is complete. It is not if one of the workspace's regions is unscanned or its last scan
    /// failed, if assets there are undetermined, if an AWS workspace has no region and its state names none, or if the
    /// caller cannot read the inventory.
    pub is_untracked_known: bool,
    /// Rules and policies that were added outside Terraform and are not accepted. They make the workspace drifted.
    #[serde(default)]
    pub unmanaged_additions: i64,
}

/// The drift status of one workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = WorkspaceDrift)]
pub struct AssessedDrift {
    /// Status and counts.
    #[serde(flatten)]
    pub workspace: WorkspaceDrift,
    /// What the caller may do on this workspace, by role or by a grant.
    pub permissions: Vec<crate::platform::grants::Operation>,
    /// The verdict.
    #[serde(flatten)]
    pub assessment: DriftAssessment,
}

/// The latest drift report of a workspace.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = DriftReport)]
pub struct AssessedReport {
    /// Status, counts and resources.
    #[serde(flatten)]
    pub report: DriftReport,
    /// Access that was added outside Terraform.
    pub additions: super::additions::WorkspaceAdditions,
    /// How the drift can be reverted.
    pub repair: super::repairs::DriftRepair,
    /// The verdict.
    #[serde(flatten)]
    pub assessment: DriftAssessment,
}

/// Drift across workspaces.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = DriftSummary)]
pub struct AssessedSummary {
    /// The verdict for all workspaces.
    pub verdict: FleetDriftVerdict,
    /// Sums over all workspaces. Each untracked asset is counted once.
    pub totals: DriftCounts,
    /// Whether `totals.untracked` is a result: the cloud account of at least one workspace was scanned.
    pub is_untracked_known: bool,
    /// Number of workspaces.
    pub workspaces_total: i64,
    /// Workspaces whose latest successful check found drift.
    pub workspaces_drifted: i64,
    /// Workspaces without a successful check.
    pub workspaces_unknown: i64,
    /// Workspaces that have a `stale_reason`.
    pub workspaces_stale: i64,
    /// Workspaces whose check is requested or in progress.
    pub workspaces_checking: i64,
    /// One page of workspaces, newest first.
    pub by_workspace: Vec<AssessedDrift>,
    /// Pass as `cursor` to get the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<Uuid>,
}

/// The result of requesting a fleet-wide drift check.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = FleetDriftScan)]
pub struct RequestedScan {
    /// Counts, and the workspaces that will be checked.
    #[serde(flatten)]
    pub scan: FleetDriftScan,
    /// Time of the request. A workspace was checked if its verdict's `examined` is a check after this time.
    pub requested_at: DateTime<Utc>,
    /// The workspaces that `skipped` counts.
    pub skipped_workspaces: Vec<SkippedWorkspace>,
}

/// A workspace for which a fleet-wide scan started no check.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SkippedWorkspace {
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub workspace_name: String,
    /// `already_running`, `busy`, `state_locked`, `held`, `blocked`, `directory_missing`, `not_applied` or `no_code`.
    /// Later releases can add codes.
    pub code: String,
    /// The reason as text.
    pub reason: String,
}
