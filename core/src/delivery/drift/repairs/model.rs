//! Drift repairs and their rules as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::delivery::runs::RunStatus;
use crate::formats::ids::{RunId, UserId};
use crate::platform::selectors::Selector;

/// Allows drift in some attributes to be reverted without approval.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDriftRepairRule {
    /// Name, unique in the business unit.
    pub name: String,
    /// The workspaces that the rule applies to. Helm workspaces are never repaired automatically.
    pub selector: Selector,
    /// Resource types, such as `aws_sqs_queue`. `*` matches any characters.
    pub resource_types: Vec<String>,
    /// Attribute paths as a drift report shows them, such as `tags` or `tags["example.com/team"]`. A path includes
    /// everything below it, `[*]` matches any list position, and `tags` includes `tags_all`.
    pub attributes: Vec<String>,
}

/// A rule that allows drift in some attributes to be reverted without approval.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftRepairRule {
    /// Rule ID.
    pub id: Uuid,
    /// Rule name.
    pub name: String,
    /// The workspaces that the rule applies to.
    pub selector: Selector,
    /// Resource types. `*` matches any characters.
    pub resource_types: Vec<String>,
    /// Attribute paths. A path includes everything below it.
    pub attributes: Vec<String>,
    /// ID of the admin who created the rule.
    pub created_by: Option<UserId>,
    /// When the rule was created.
    pub created_at: DateTime<Utc>,
}

/// How a workspace's drift can be reverted.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftRepair {
    /// The last applied commit, which a repair plans. Null if none is known, or if uploaded code was applied last.
    pub commit_sha: Option<String>,
    /// The SHA-256 checksum of the uploaded code that a repair plans instead of a commit.
    pub upload_sha256: Option<String>,
    /// Why no repair can be started now. Null if one can.
    pub unavailable_reason: Option<String>,
    /// Why a repair may revert more than drift.
    pub warning: Option<String>,
    /// Names of the repair rules that apply to the workspace.
    pub rules: Vec<String>,
    /// Why these rules do not repair the reported drift without a user.
    pub reasons: Vec<String>,
    /// Set while automatic repair is stopped because the same drift kept returning.
    pub stopped: Option<DriftRepairStop>,
    /// Whether automatic repair is stopped, or waits after a repair that did not succeed.
    pub can_resume: bool,
    /// The latest repair.
    pub last_run: Option<DriftRepairRun>,
}

/// Why automatic repair is stopped in a workspace.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftRepairStop {
    /// When it stopped.
    pub at: DateTime<Utc>,
    /// The attribute that kept drifting, as text.
    pub reason: String,
}

/// A run that reverts drift.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftRepairRun {
    /// Run ID.
    pub id: RunId,
    /// Current status.
    pub status: RunStatus,
    /// Whether it ended as `applied` only because its plan had no changes. It then reverted nothing.
    pub is_empty: bool,
    /// Names of the rules that started the run. Null if a user started it.
    pub rule: Option<String>,
    /// When the run was created.
    pub created_at: DateTime<Utc>,
    /// When the run ended.
    pub completed_at: Option<DateTime<Utc>>,
}
