//! Remote runs as plain data.

use serde::{Deserialize, Serialize};

use crate::delivery::runs::{CostChange, Run, RunOptions, RunVariable};
use crate::formats::ids::{SourceUploadId, WorkspaceId};
use crate::formats::text::words;

/// A client's request for a run.
#[derive(Clone, Debug)]
pub struct RemoteRequest {
    pub workspace_id: WorkspaceId,
    /// `None` runs the tracked branch or, without a repository, the current upload.
    pub upload: Option<SourceUploadId>,
    pub message: Option<String>,
    pub variables: Vec<RunVariable>,
    pub options: RunOptions,
    pub is_destroy: bool,
    pub is_plan_only: bool,
    /// `plan -out`.
    pub is_saved: bool,
    /// `-auto-approve`.
    pub is_auto_approved: bool,
    /// The upload's arrival starts the run. A repeated transfer starts no second one.
    pub is_auto_queued: bool,
}

/// What a run stores of a [`RemoteRequest`] beyond its usual columns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RemoteOptions {
    /// The run takes its workspace only when its plan is confirmed. With the command `plan`, it cannot be confirmed.
    pub is_saved: bool,
    /// The API key that created the run votes for its plan.
    pub is_auto_approved: bool,
    /// The command is `plan`, and the plan destroys everything.
    pub plans_destroy: bool,
    /// The workspace's version when the run was created.
    pub workspace_version: i32,
}

/// Any run, with the facts that clients need.
#[derive(Clone, Debug)]
pub struct RemoteRun {
    pub run: Run,
    /// `None` if the run was not created through this API.
    pub remote: Option<RemoteOptions>,
    pub upload: Option<SourceUploadId>,
    pub cost_change: Option<CostChange>,
    /// Whether the client is to ask for "yes" or "no".
    pub is_confirmable: bool,
    /// Whether the caller has permission to approve in the workspace.
    pub may_approve: bool,
    /// Whether the caller has permission to cancel the run.
    pub may_cancel: bool,
}

words! {
    /// The reported status of a run.
    RemoteStatus {
        /// Unlike `pending`, it does not make clients read the organization's queue.
        PlanQueued => "plan_queued",
        /// An executor is working on the plan.
        Planning => "planning",
        /// The plan awaits approval.
        Planned => "planned",
        /// A plan-only run, or an apply without changes.
        PlannedAndFinished => "planned_and_finished",
        /// A saved plan that was not confirmed yet.
        PlannedAndSaved => "planned_and_saved",
        /// The plan was approved.
        Applying => "applying",
        /// The apply succeeded.
        Applied => "applied",
        /// Also for a rejected or expired plan: with `discarded`, Terraform would exit 0.
        Errored => "errored",
        /// A user or a newer run cancelled it.
        Canceled => "canceled",
    }
}

words! {
    /// The reported status of a plan or an apply.
    PhaseStatus {
        /// It has not started.
        Pending => "pending",
        /// It is in progress.
        Running => "running",
        /// It succeeded.
        Finished => "finished",
        /// It failed.
        Errored => "errored",
        /// It was cancelled.
        Canceled => "canceled",
        /// The run ended without it.
        Unreachable => "unreachable",
    }
}

impl PhaseStatus {
    /// Whether the status is final.
    pub fn has_ended(self) -> bool {
        !matches!(self, Self::Pending | Self::Running)
    }
}
