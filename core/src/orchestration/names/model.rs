//! Names as plain data.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// The name of an object.
#[derive(Clone, Debug, Deserialize, Serialize, utoipa::ToSchema)]
pub struct ObjectName {
    /// The object's ID.
    pub id: Uuid,
    /// `workspace`, `run`, `instance`, `user`, `team`, `repository`, `cluster`, `git_credential`, `api_key` or
    /// `business_unit`. Later releases can add kinds.
    pub kind: String,
    /// For a workspace, `NAME`, or `NAME@ENVIRONMENT` if its name is ambiguous. For a run or instance, the last 8
    /// digits of its ID.
    pub name: String,
}

/// A run or instance whose ID ends with a short ID.
#[derive(Clone, Debug, Deserialize, Serialize, utoipa::ToSchema)]
pub struct ShortIdMatch {
    /// The full ID.
    pub id: Uuid,
    /// `run` or `instance`.
    pub kind: String,
    /// Text that distinguishes it from other matches.
    pub description: String,
}
