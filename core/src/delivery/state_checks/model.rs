//! The request and status of a state check.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::formats::ids::TaskId;

/// Request to check which candidates of a discovery have a state.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewStateCheck {
    /// A finished discovery. Its assignments or entries select the cloud accounts.
    pub discovery_task_id: TaskId,
    /// Name of the agent pool that reaches the backends.
    pub pool: Option<String>,
    /// Registered AWS accounts by profile name, for backends that set `profile`.
    #[serde(default)]
    pub aws_profiles: BTreeMap<String, String>,
    /// Settings for the partial `backend` blocks that lack them, such as `bucket`. Credentials are refused.
    #[serde(default)]
    pub backend_config: BTreeMap<String, String>,
}

/// A state check. It is kept for a day.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct StateCheckStatus {
    /// Pass it as `state_check_id` to a discovery or an import.
    pub id: Uuid,
    /// Whether every executor has reported or failed.
    pub is_finished: bool,
}
