//! Rehearsals as the API takes and returns them, and the stored facts behind them.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::delivery::runs::RunStatus;
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::rehearsals::{RehearsalFinding, RehearsalKind, Upgrade};
use crate::formats::protocol::usage::Dependency;
use crate::formats::text::words;
use crate::platform::selectors::Selector;

/// Request to rehearse an upgrade.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRehearsal {
    /// The version to try.
    pub upgrade: Upgrade,
    /// Limits the workspaces. A guessed environment matches too.
    pub selector: Option<Selector>,
}

/// What a rehearsal would plan.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RehearsalPreview {
    /// Number of workspaces that would get a run.
    pub workspace_count: usize,
    /// How many of them have no linked AWS account with a separate plan role.
    pub without_plan_role: usize,
    /// The question to ask before starting it.
    pub confirmation: String,
}

words! {
    /// The status of a rehearsal.
    RehearsalStatus {
        /// Some workspaces have no result yet.
        Running => "running",
        /// Every workspace has a result.
        Finished => "finished",
        /// An admin stopped it.
        Cancelled => "cancelled",
        /// The version could not be installed.
        Refused => "refused",
    }
}

/// A rehearsal. It is kept for 90 days.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Rehearsal {
    /// Rehearsal ID.
    pub id: Uuid,
    /// The version that it tries.
    pub upgrade: Upgrade,
    /// Status.
    pub status: RehearsalStatus,
    /// Why it was refused.
    pub refusal: Option<String>,
    /// Number of selected workspaces.
    pub workspace_count: i64,
    /// How many of them have no result yet.
    pub pending_count: i64,
    /// When it started.
    pub created_at: DateTime<Utc>,
}

/// A rehearsal with its report so far.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RehearsalResult {
    /// The rehearsal.
    #[serde(flatten)]
    pub rehearsal: Rehearsal,
    /// Number of workspaces of each class.
    pub counts: RehearsalCounts,
    /// The counts as a sentence.
    pub headline: String,
    /// The findings, by kind and then most frequent first. A workspace can be in several groups.
    pub groups: Vec<RehearsalGroup>,
    /// What a plan cannot show.
    pub limits: String,
}

/// Number of workspaces of each class.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct RehearsalCounts {
    /// There is no proof of what the upgrade does.
    pub not_compared: usize,
    /// Only the upgraded plan fails.
    pub fails: usize,
    /// The upgrade adds a replacement or a deletion.
    pub replaces: usize,
    /// The plans differ otherwise.
    pub changes: usize,
    /// The plans have the same changes.
    pub no_new_changes: usize,
    /// The workspace does not use the provider, or already uses the version.
    pub unaffected: usize,
}

/// The workspaces that have one finding.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RehearsalGroup {
    /// The class or note.
    pub kind: RehearsalKind,
    /// Null for the rest of a kind that has more than 50 groups.
    pub summary: Option<String>,
    /// Number of workspaces.
    pub workspace_count: usize,
    /// Names of the first three.
    pub examples: Vec<String>,
}

/// One workspace of a rehearsal.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RehearsedWorkspace {
    /// Workspace ID.
    pub id: WorkspaceId,
    /// Its name, as `name@environment` if workspaces share the name.
    pub name: String,
    /// The run that has the logs.
    pub run_id: Option<RunId>,
    /// Null until it has a result.
    pub class: Option<RehearsalKind>,
    /// Sorted by kind.
    pub findings: Vec<RehearsalFinding>,
}

/// A workspace that a rehearsal may select.
pub(super) struct Candidate {
    pub id: WorkspaceId,
    /// `None` if unknown.
    pub usage: Option<Vec<Dependency>>,
    pub is_local: bool,
    pub has_repository: bool,
    /// Only a run can tell for a kept backend.
    pub may_have_state: bool,
    pub has_plan_role: bool,
}

/// A row of `rehearsal_workspaces`, and its run.
pub(super) struct Entry {
    pub id: WorkspaceId,
    pub name: String,
    pub run_id: Option<RunId>,
    pub findings: Option<Vec<RehearsalFinding>>,
    pub is_pending: bool,
    pub run_status: Option<RunStatus>,
    pub run_error: Option<String>,
}
