//! Accepted notices, as the API shows and accepts them.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::formats::ids::{BusinessUnitId, RunId, UserId, WorkspaceId};

/// Request to accept the warnings of a run that have one code.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NoticeAcceptance {
    /// ID of a run that has the notices. They are accepted for its workspace.
    pub run_id: RunId,
    /// Notice code, such as `ignored_setting`.
    pub code: String,
}

/// A warning that does not stop automatic approvals in a workspace.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AcceptedNotice {
    /// ID of the acceptance.
    pub id: Uuid,
    /// ID of the business unit that owns the workspace.
    pub business_unit_id: BusinessUnitId,
    /// Workspace ID.
    pub workspace_id: WorkspaceId,
    /// Notice code.
    pub code: String,
    /// Notice summary. A notice with the same code and another summary is not accepted.
    pub summary: String,
    /// ID of the admin who accepted the notice. Null for an API key without an owner.
    pub accepted_by: Option<UserId>,
    /// When the notice was accepted.
    pub accepted_at: DateTime<Utc>,
}
