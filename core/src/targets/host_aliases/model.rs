//! Host aliases as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::formats::ids::BusinessUnitId;

/// A host and organization that mean this business unit in its runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct HostAlias {
    /// Alias ID.
    pub id: Uuid,
    /// The business unit.
    pub business_unit_id: BusinessUnitId,
    /// Host name in lower case, with its port unless that is 443.
    pub host: String,
    /// Organization name in lower case.
    pub organization: String,
    /// When it was added.
    pub created_at: DateTime<Utc>,
}

/// A host alias to add.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewHostAlias {
    /// Host name with an optional port, such as `app.terraform.io`.
    pub host: String,
    /// Organization name at that host.
    pub organization: String,
}
