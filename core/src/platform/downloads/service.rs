//! Presigned URLs for cached downloads, and the sweep that deletes unused ones.

use std::time::Duration;

use super::{DownloadError, store};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::{DOWNLOAD_BYTES_MAX, DownloadUpload, Presigned};
use crate::platform::ports::UploadTerms;

const UNUSED_AGE_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
const DELETES_PER_SWEEP: i64 = 100;

/// A URL to read the object, whether or not it exists. Only the object store knows that: its content can be older or newer
/// than the database.
pub async fn presign_get(
    deps: &Deps,
    unit: BusinessUnitId,
    sha256: Sha256Digest,
) -> Result<Presigned, DownloadError> {
    store::touch(&deps.db.conn().await?, unit, sha256).await?;
    Ok(deps.blobs.presign_get(&key(unit, sha256), deps.limits.download_url_age).await?)
}

/// A URL that accepts exactly the announced content.
pub async fn presign_put(
    deps: &Deps,
    unit: BusinessUnitId,
    upload: DownloadUpload,
) -> Result<Presigned, DownloadError> {
    let DownloadUpload { sha256, size_bytes, is_replacement } = upload;
    if size_bytes > DOWNLOAD_BYTES_MAX {
        return Err(DownloadError::TooLarge);
    }
    store::touch(&deps.db.conn().await?, unit, sha256).await?;
    let key = key(unit, sha256);
    if is_replacement {
        // If another run has just repaired the object, this costs at most a miss until the upload ends.
        deps.blobs.delete(&key).await?;
    }
    let terms = UploadTerms { size_bytes, sha256, content_type: "application/octet-stream".into() };
    Ok(deps.blobs.presign_put(&key, &terms, deps.limits.upload_url_age).await?)
}

/// Records objects that no run has used for 30 days for removal, and returns their number.
pub async fn sweep(deps: &Deps) -> Result<usize, DownloadError> {
    let deleted = store::delete_unused(&deps.db.conn().await?, UNUSED_AGE_MAX, DELETES_PER_SWEEP).await?;
    Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
}

/// The trigger `release_objects` derives the same key.
fn key(unit: BusinessUnitId, sha256: Sha256Digest) -> String {
    format!("downloads/{unit}/{sha256}")
}
