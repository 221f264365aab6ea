//! Previews as plain data.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Shape;
use crate::formats::ids::{InstanceId, PreviewId};

/// A preview of how a catalog file would change existing instances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = PreviewRecord)]
pub struct Preview {
    /// Preview ID.
    pub id: PreviewId,
    /// Number of instances still to be previewed. The preview is complete at 0.
    pub pending: i64,
    /// Results so far, sorted by service and then by group size, largest first.
    pub groups: Vec<PreviewGroup>,
}

/// Instances of a service that would change in the same way, or whose preview failed with the same error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PreviewGroup {
    /// Name of the catalog service.
    pub service_type: String,
    /// The changes that each instance in the group would receive.
    pub shape: Option<Shape>,
    /// Why the preview failed for these instances.
    pub error: Option<String>,
    /// Number of instances in the group.
    pub instances: i64,
    /// IDs of up to five of the oldest instances in the group.
    pub examples: Vec<InstanceId>,
}

/// A preview with the findings of the scan and policy gates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = Preview)]
pub struct PreviewDetail {
    /// The preview.
    #[serde(flatten)]
    pub preview: Preview,
    /// Gate findings so far, by service. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<PreviewFinding>,
    /// The rules by service and resource that `accepted_findings` lacks for the scan to pass. Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unaccepted: BTreeMap<String, BTreeMap<String, BTreeSet<String>>>,
}

/// A gate finding in the previewed upgrades of a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PreviewFinding {
    /// Name of the catalog service.
    pub service_type: String,
    /// The finding's severity, gate, rule, resource and description.
    pub message: String,
    /// Number of instances with this finding.
    pub instances: i64,
}

/// What an update of an instance would do.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstancePreview {
    /// Preview ID.
    pub id: PreviewId,
    /// Whether the result is still being computed.
    pub is_pending: bool,
    /// The chart or module version that would be installed.
    pub version: String,
    /// The resulting inputs.
    #[schema(value_type = Object)]
    pub inputs: serde_json::Value,
    /// The objects and fields that would change, without their values.
    pub changes: Vec<String>,
    /// Why the update would be refused, or why the preview failed.
    pub error: Option<String>,
    /// Findings of the scan and policy gates.
    pub findings: Vec<String>,
}
