//! Detects an object store that does not belong to the database, such as a new volume or a mistyped bucket.

use super::store;
use crate::Deps;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;

/// Why the store could not be compared with the database.
#[derive(Debug, thiserror::Error)]
pub enum SampleError {
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
    /// The object store failed.
    #[error(transparent)]
    Store(#[from] BlobError),
}

/// Whether the database refers to objects, and the installation's store has none of a sample of them. States decide if there
/// are any, because a plan writes its objects also to a store that has lost everything.
#[plumbline_macros::boxed]
pub async fn are_missing(deps: &Deps) -> Result<bool, SampleError> {
    let mut keys = store::sample_states(&deps.db.conn().await?).await?;
    if keys.is_empty() {
        keys = store::sample_blobs(&deps.db.conn().await?).await?;
    }
    Ok(has_none(deps, &keys).await?)
}

/// `false` without keys.
pub(super) async fn has_none(deps: &Deps, keys: &[String]) -> Result<bool, BlobError> {
    for key in keys {
        match deps.blobs.get_part(key, 0..1).await {
            Ok(_) => return Ok(false),
            Err(BlobError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(!keys.is_empty())
}
