//! The progress of an apply as plain data.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::formats::plans::{ChangeKind, PlanAction};
use crate::formats::progress::AppliedOutputs;
use crate::formats::text::words;

words! {
    /// How far an apply is with a planned change.
    ChangeStatus {
        /// It failed, or only one half of a replacement happened.
        Failed => "failed",
        /// The apply ended without reporting its result.
        Unknown => "unknown",
        /// It has started.
        Running => "running",
        /// The run ended before it started.
        NotStarted => "not_started",
        /// It has not started yet.
        Pending => "pending",
        /// It succeeded.
        Done => "done",
    }
}

/// The part of a plan's change that progress needs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(in crate::delivery::runs) struct PlannedChange {
    pub(super) address: String,
    pub(super) kind: ChangeKind,
    pub(super) action: PlanAction,
    pub(super) deposed: Option<String>,
    pub(super) previous_address: Option<String>,
    pub(super) import_id: Option<String>,
}

impl PlannedChange {
    /// The address, if the change creates an object.
    pub(in crate::delivery::runs) fn into_creation(self) -> Option<String> {
        let creates =
            matches!(self.action, PlanAction::Create | PlanAction::Replace | PlanAction::CreateAndForget);
        (creates && self.kind == ChangeKind::Resource).then_some(self.address)
    }
}

/// A planned resource change and its status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangeProgress {
    /// Resource address. With `deposed`, it identifies the change in the plan.
    pub address: String,
    /// Key of the deposed object, if the change destroys one.
    pub deposed: Option<String>,
    /// Planned action. It is `no_op` for a resource that is only imported or moved.
    pub action: PlanAction,
    /// Previous address, if the resource is moved.
    pub previous_address: Option<String>,
    /// Whether the resource is imported.
    pub is_import: bool,
    /// Status.
    pub status: ChangeStatus,
    /// The resource's ID, redacted like a log. Null if it is not known, and for callers who cannot read logs.
    pub resource_id: Option<String>,
    /// Which half of an unfinished replacement has happened.
    pub note: Option<String>,
    /// Summary of the error.
    pub error: Option<String>,
    /// Start of the error's full message. Null for callers who cannot read logs.
    pub error_detail: Option<String>,
}

/// Number of planned resource changes by status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProgressCounts {
    /// Changes that have not started yet.
    pub pending: usize,
    /// Changes that have started.
    pub running: usize,
    /// Changes that succeeded.
    pub done: usize,
    /// Changes that failed.
    pub failed: usize,
    /// Changes that had not started when the run ended.
    pub not_started: usize,
    /// Changes whose result was not reported.
    pub unknown: usize,
}

impl ProgressCounts {
    /// Counts these changes.
    pub fn of(changes: &[ChangeProgress]) -> Self {
        let mut counts = Self::default();
        for change in changes {
            *counts.count_mut(change.status) += 1;
        }
        counts
    }

    pub(super) fn count_mut(&mut self, status: ChangeStatus) -> &mut usize {
        match status {
            ChangeStatus::Pending => &mut self.pending,
            ChangeStatus::Running => &mut self.running,
            ChangeStatus::Done => &mut self.done,
            ChangeStatus::Failed => &mut self.failed,
            ChangeStatus::NotStarted => &mut self.not_started,
            ChangeStatus::Unknown => &mut self.unknown,
        }
    }
}

/// The progress or result of a run's apply.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RunProgress {
    /// Whether the apply has started to make changes.
    pub has_started: bool,
    /// Counts of all changes, regardless of the filter and the page.
    pub counts: ProgressCounts,
    /// A page of changes, in the order failed, unknown, running, not started, pending, done, and then as in the plan.
    pub items: Vec<ChangeProgress>,
    /// Pass as `cursor` to get the next page. Omitted on the last page. Changes move between pages while the apply runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
    /// The outputs after a successful Terraform apply. Null otherwise, or if its executor did not report them.
    pub outputs: Option<AppliedOutputs>,
}
