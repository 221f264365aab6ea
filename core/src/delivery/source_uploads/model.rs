//! Uploads as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{SourceUploadId, UserId, WorkspaceId};
use crate::formats::text::words;

words! {
    /// Status of an upload.
    UploadStatus {
        /// The archive has not been received or checked yet.
        Pending => "pending",
        /// Runs can use the archive.
        Uploaded => "uploaded",
        /// The archive is invalid, and was deleted.
        Refused => "refused",
        /// The archive was deleted after its retention period, or never arrived.
        Expired => "expired",
    }
}

/// An archive of uncommitted code.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SourceUpload {
    /// Upload ID.
    pub id: SourceUploadId,
    /// The only workspace that can run it.
    pub workspace_id: WorkspaceId,
    /// Current status.
    pub status: UploadStatus,
    /// Why the archive was refused.
    pub error: Option<String>,
    /// SHA-256 checksum of the archive. Set once it is accepted.
    pub sha256: Option<Sha256Digest>,
    /// Size of the archive. Set once it is accepted.
    pub size_bytes: Option<i64>,
    /// ID of the user who uploaded it. Null for the key of a CI trust rule.
    pub uploaded_by: Option<UserId>,
    /// When the upload was created.
    pub created_at: DateTime<Utc>,
}

/// The key of the checked archive.
pub(super) fn key(id: SourceUploadId) -> String {
    format!("uploads/{id}.tar.gz")
}

/// The key that the client writes to.
pub(super) fn staging_key(id: SourceUploadId) -> String {
    format!("staging/uploads/{id}")
}
