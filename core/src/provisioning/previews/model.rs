//! Previews as plain data.

use serde::{Deserialize, Serialize};

use super::Shape;
use crate::formats::ids::{InstanceId, PreviewId};

/// What is known so far of what a catalog would do to the fleet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Preview {
    /// Its id.
    pub id: PreviewId,
    /// Instances that were not looked at yet; it is complete at 0.
    pub pending: i64,
    /// By service; the largest group first.
    pub groups: Vec<PreviewGroup>,
}

/// Instances of one service that would change alike, or could not be looked at for the same reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PreviewGroup {
    /// The service.
    pub service_type: String,
    /// What would change.
    pub shape: Option<Shape>,
    /// Why that is not known.
    pub error: Option<String>,
    /// How many they are.
    pub instances: i64,
    /// The five oldest of them.
    pub examples: Vec<InstanceId>,
}
