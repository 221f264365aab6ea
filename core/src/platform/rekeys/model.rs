//! What people see of a job.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::formats::ids::UserId;
use crate::formats::text::words;

words! {
    /// Status of a rekey job.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum RekeyStatus {
        /// Values are being re-encrypted.
        Running => "running",
        /// All values use the current root key. Previous root keys can be removed.
        Done => "done",
        /// Some values could not be decrypted and must be replaced or deleted. All others were re-encrypted.
        Failed => "failed",
        /// The root key was rotated again since the job started. Keep the previous keys and start a new job.
        Superseded => "superseded",
    } with parse
}

/// Job that re-encrypts all stored secrets with the current root key.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct Rekey {
    /// Job ID.
    pub id: Uuid,
    /// ID of the root key that values are re-encrypted with.
    pub key_id: String,
    /// Job status.
    pub status: RekeyStatus,
    /// User who started the job.
    pub requested_by: Option<UserId>,
    /// Reason that the job is not progressing, if any.
    pub note: Option<String>,
    /// Start time.
    pub created_at: DateTime<Utc>,
    /// Completion time.
    pub finished_at: Option<DateTime<Utc>>,
    /// Progress for each encrypted database column.
    pub columns: Vec<ColumnProgress>,
}

/// Values of one column under a root key that nobody was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stranger {
    /// The table.
    pub table: String,
    /// The column.
    pub column: String,
    /// Names the root key.
    pub key_id: String,
    /// How many.
    pub values: i64,
}

impl std::fmt::Display for Stranger {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { table, column, key_id, values } = self;
        write!(f, "{values} in {table}.{column} with key {key_id}")
    }
}

/// Re-encryption progress of a database column.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct ColumnProgress {
    /// Table name.
    pub table: String,
    /// Column name.
    pub column: String,
    /// Number of values re-encrypted.
    pub resealed: i64,
    /// Number of values still encrypted with other root keys at the last count; absent before the first count.
    pub remaining: Option<i64>,
    /// Number of values that no configured key can decrypt.
    pub unreadable: i64,
    /// IDs of the first 20 rows that cannot be decrypted.
    pub unreadable_rows: Vec<Uuid>,
}
